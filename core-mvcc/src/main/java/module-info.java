/* SPDX-License-Identifier: Apache-2.0 */
/** The key-value store with revisions, leases, watches and users. */
module dev.quorate.mvcc {
    requires dev.quorate.api;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.alarm to
            dev.quorate.log.shared,
            dev.quorate.member,
            dev.quorate.server;
    exports dev.quorate.auth to
            dev.quorate.log.shared,
            dev.quorate.member;
    exports dev.quorate.lease to
            dev.quorate.log.shared,
            dev.quorate.member;
    exports dev.quorate.membership to
            dev.quorate.log.shared,
            dev.quorate.member,
            dev.quorate.server;
    exports dev.quorate.mvcc to
            dev.quorate.log.shared,
            dev.quorate.member,
            dev.quorate.server;
    exports dev.quorate.mvcc.index to
            dev.quorate.member;
    exports dev.quorate.quota to
            dev.quorate.member;
    exports dev.quorate.schema to
            dev.quorate.log.shared,
            dev.quorate.member,
            dev.quorate.server;
    exports dev.quorate.txn to
            dev.quorate.member;
    exports dev.quorate.watch to
            dev.quorate.log.shared,
            dev.quorate.member;
}
