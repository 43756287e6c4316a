/* SPDX-License-Identifier: Apache-2.0 */
/** Private files and directory syncs, for the other modules of Quorate. */
module dev.quorate.files {
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.files to
            dev.quorate.ctl,
            dev.quorate.log.postgres,
            dev.quorate.log.shared,
            dev.quorate.member,
            dev.quorate.raft,
            dev.quorate.security,
            dev.quorate.server,
            dev.quorate.storage.bbolt,
            dev.quorate.storage.h2,
            dev.quorate.storage.rocksdb;
}
