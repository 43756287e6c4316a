/* SPDX-License-Identifier: Apache-2.0 */
/** A member that orders its writes in any log, and its settings. */
module dev.quorate.member {
    requires transitive dev.quorate.api;
    requires dev.quorate.files;
    requires dev.quorate.library;
    requires dev.quorate.mvcc;
    requires transitive dev.quorate.raft.spi;
    requires org.slf4j;
    requires static org.snakeyaml.engine;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.server.app;
    exports dev.quorate.server.config;
    exports dev.quorate.server.config.text;
    exports dev.quorate.server.access to
            dev.quorate.server;
    exports dev.quorate.server.apply to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.server.corruption to
            dev.quorate.server;
    exports dev.quorate.server.digest to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.server.problem to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.server.problem.check to
            dev.quorate.server;
    exports dev.quorate.server.replication to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.server.runtime to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.server.service to
            dev.quorate.server;
    exports dev.quorate.server.service.lease to
            dev.quorate.log.shared;
    exports dev.quorate.server.transfer to
            dev.quorate.log.shared,
            dev.quorate.server;
}
