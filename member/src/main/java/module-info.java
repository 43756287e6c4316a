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
    exports dev.quorate.member.access to
            dev.quorate.server;
    exports dev.quorate.member.app to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.member.apply to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.member.corruption to
            dev.quorate.server;
    exports dev.quorate.member.digest to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.member.problem to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.member.problem.check to
            dev.quorate.server;
    exports dev.quorate.member.replication to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.member.runtime to
            dev.quorate.log.shared,
            dev.quorate.server;
    exports dev.quorate.member.service to
            dev.quorate.server;
    exports dev.quorate.member.service.lease to
            dev.quorate.log.shared;
    exports dev.quorate.member.transfer to
            dev.quorate.log.shared,
            dev.quorate.server;
}
