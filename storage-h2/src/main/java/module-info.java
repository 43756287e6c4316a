/* SPDX-License-Identifier: Apache-2.0 */
/** The storage engine on H2's MVStore. */
module dev.quorate.storage.h2 {
    requires transitive dev.quorate.api;
    requires dev.quorate.files;
    requires java.management; // for MVStore
    requires java.sql; // for MVStore
    requires static com.h2database.mvstore; // the jar contains a relocated copy
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    provides dev.quorate.api.storage.StorageEngineProvider with
            dev.quorate.storage.h2.H2EngineProvider,
            dev.quorate.storage.h2.MemoryEngineProvider;
}
