/* SPDX-License-Identifier: Apache-2.0 */
/** The storage engine and the snapshots in etcd's file format. */
module dev.quorate.storage.bbolt {
    requires transitive dev.quorate.api;
    requires dev.quorate.files;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    provides dev.quorate.api.snapshot.SnapshotFormat with
            dev.quorate.storage.bbolt.BboltFormat;
    provides dev.quorate.api.storage.StorageEngineProvider with
            dev.quorate.storage.bbolt.BboltEngineProvider;
}
