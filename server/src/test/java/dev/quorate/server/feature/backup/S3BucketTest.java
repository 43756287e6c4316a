/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bucket.S3Server;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.s3.S3Provider;
import dev.quorate.server.feature.backup.store.BackupBucket;
import dev.quorate.server.feature.backup.store.BackupStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** Encrypted backups in SeaweedFS, through the S3 adapter. */
@Tag("slow")
class S3BucketTest extends BackupStoreContract {
    @TempDir
    static Path folder;

    private static @Nullable S3Server server;

    private final Map<Long, BackupStore> stores = new HashMap<>();
    private String url = "";

    @BeforeEach
    void start(TestInfo test) throws IOException, InterruptedException {
        if (server == null) {
            String keygen = S3Server.toolOrSkip("age-keygen").toString();
            Conditions.killedAfterLimit(new ProcessBuilder(
                                    keygen, "-o", folder.resolve("key").toString())
                            .start())
                    .waitFor();
            server = S3Server.startOrSkip(folder);
        }
        url = server.url(test.getTestMethod().orElseThrow().getName());
    }

    @AfterEach
    void closeStores() {
        stores.values().forEach(BackupStore::close);
        stores.clear();
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    BackupStore store(long memberId) {
        Adapters adapters = Adapters.INSTALLED.with(ObjectStore.Provider.class, new S3Provider());
        return stores.computeIfAbsent(memberId, id -> BackupBucket.open(url, folder.resolve("key"), adapters));
    }

    @Override
    void disconnect() {
        closeStores();
        url = url.replace("s3://backups/", "s3://missing/");
    }
}
