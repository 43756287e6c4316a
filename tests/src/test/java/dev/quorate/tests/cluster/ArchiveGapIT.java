/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.backup.BackupTimelines;
import dev.quorate.server.backup.store.BackupStore;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.BackupFetch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ArchiveGapIT extends AutopilotInstances {
    @Test
    void aNewLeaderThatHasUnarchivedWritesOnlyAsASnapshotReportsTheGap() throws Exception {
        Path backups = work.resolve("backups");
        common.putAll(Map.of("backup-dir", backups.toString(), "backup-log-interval", "1s"));
        common.putAll(Map.of("snapshot-count", "10", "snapshot-catchup-entries", "1"));
        Map<String, EmbeddedMember> members = startAll(SEEDS);
        Conditions.await(
                "a backup", () -> Files.exists(backups) && !spans(backups).isEmpty());
        members.values().forEach(EmbeddedMember::close);

        // Only c can use the location, and it misses writes of which it then gets a snapshot.
        Path unusable = Files.createFile(work.resolve("file")).resolve("backups");
        List<EmbeddedMember> peers = List.copyOf(
                startAll(List.of("a", "b"), "backup-dir=" + unusable).values());
        for (int i = 0; i < 100; i++) {
            confirm(() -> peers.get(0).client().put("key", "value"));
        }
        EmbeddedMember c = start("c").get();
        long id = c.maintenance().status().join().header().memberId();
        Conditions.retry(
                "the leadership of c",
                () -> {
                    for (EmbeddedMember peer : peers) {
                        peer.maintenance()
                                .moveLeader(id)
                                .exceptionally(notLeader -> null)
                                .join();
                    }
                    return c.maintenance().status().join().leader();
                },
                leader -> leader == id);

        Conditions.await("a backup after the gap", () -> spans(backups).size() == 2);
        assertThat(hasLogged("cannot be restored")).isTrue();
    }

    private static List<BackupTimelines.Span> spans(Path location) throws IOException {
        try (BackupStore store = BackupFetch.open(location.toString(), null)) {
            return new BackupTimelines(store).spans();
        }
    }
}
