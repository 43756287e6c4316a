/* SPDX-License-Identifier: Apache-2.0 */
/** Raft and its log. */
module dev.quorate.raft {
    requires dev.quorate.api;
    requires dev.quorate.files;
    requires dev.quorate.raft.spi;
    requires jdk.unsupported;
    requires org.slf4j;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.raft.log to
            dev.quorate.migrate,
            dev.quorate.server;
    exports dev.quorate.raft.node to
            dev.quorate.server;
}
