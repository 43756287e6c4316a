/* SPDX-License-Identifier: Apache-2.0 */
/** Consensus on a log that all members share in one database. */
module dev.quorate.log.shared {
    requires dev.quorate.api;
    requires dev.quorate.files;
    requires dev.quorate.member;
    requires dev.quorate.mvcc;
    requires dev.quorate.raft.spi;
    requires org.slf4j;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.log.shared to
            dev.quorate.server;
    exports dev.quorate.log.shared.log to
            dev.quorate.server;
}
