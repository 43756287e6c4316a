/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Quorate;
import dev.quorate.server.embed.Snapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Saves this instance's copy of the store when the file {@code save-snapshot} appears. That needs no database. */
@Component
@EnableScheduling
class SnapshotOnRequest {
    private final Quorate store;
    private final Path folder;

    SnapshotOnRequest(Quorate store, @Value("${snapshot-folder:/tmp}") String folder) {
        this.store = store;
        this.folder = Path.of(folder);
    }

    @Scheduled(fixedDelayString = "5s")
    void save() throws IOException {
        if (Files.deleteIfExists(folder.resolve("save-snapshot"))) {
            Snapshots.save(store, folder.resolve("store-" + UUID.randomUUID() + ".db"));
        }
    }
}
