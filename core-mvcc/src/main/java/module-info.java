/* SPDX-License-Identifier: Apache-2.0 */
/** The key-value store with revisions, leases, watches and users. */
module dev.quorate.mvcc {
    requires dev.quorate.api;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.alarm to
            dev.quorate.server;
    exports dev.quorate.auth to
            dev.quorate.server;
    exports dev.quorate.lease to
            dev.quorate.server;
    exports dev.quorate.membership to
            dev.quorate.server;
    exports dev.quorate.mvcc to
            dev.quorate.server;
    exports dev.quorate.mvcc.index to
            dev.quorate.server;
    exports dev.quorate.quota to
            dev.quorate.server;
    exports dev.quorate.schema to
            dev.quorate.server;
    exports dev.quorate.txn to
            dev.quorate.server;
    exports dev.quorate.watch to
            dev.quorate.server;
}
