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
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The new leader c has the writes that the archive lacks only as a snapshot. */
@Tag("extended")
class ArchiveGapIT extends AutopilotInstances {
    private static final List<String> PEERS = List.of("a", "b");

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void aNewLeaderReportsEachGapThatItLeaves(boolean laterBackupExists, boolean writesFollowIt) throws Exception {
        Path backups = work.resolve("backups");
        String unusable = "backup-dir=" + Files.createFile(work.resolve("file")).resolve("backups");
        common.putAll(Map.of("backup-dir", backups.toString(), "backup-log-interval", "1s", "backup-retention", "999"));
        Collection<EmbeddedMember> members = startAll(SEEDS).values();
        Conditions.await(
                "a backup", () -> Files.exists(backups) && !spans(backups).isEmpty());
        members.forEach(EmbeddedMember::close);

        writeWithoutArchive(unusable);
        if (laterBackupExists) {
            members = startAll(PEERS, "backup-log-interval=0s", "backup-interval=3s")
                    .values();
            Conditions.await("a later backup", () -> spans(backups).size() > 1);
            members.forEach(EmbeddedMember::close);
        }
        if (writesFollowIt) {
            writeWithoutArchive(unusable);
        }

        Collection<EmbeddedMember> peers = startAll(PEERS, unusable).values();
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

        Conditions.await("segments after the gap", () -> {
            confirm(() -> c.client().put("key", "value"));
            return spans(backups).stream().skip(1).anyMatch(span -> span.segments() > 0);
        });
        for (BackupTimelines.Span span : spans(backups).subList(0, writesFollowIt ? 2 : 1)) {
            long missing = span.last().index() + 1;
            assertThat(hasLogged("cannot be restored index=" + missing + "["))
                    .as("a warning of the gap after " + span)
                    .isTrue();
        }
    }

    private void writeWithoutArchive(String unusable) throws Exception {
        List<EmbeddedMember> writers =
                List.copyOf(startAll(PEERS, unusable, "snapshot-count=10", "snapshot-catchup-entries=1")
                        .values());
        for (int i = 0; i < 100; i++) {
            confirm(() -> writers.get(0).client().put("key", "value"));
        }
        start("c", unusable).get().close();
        writers.forEach(EmbeddedMember::close);
    }

    private static List<BackupTimelines.Span> spans(Path location) throws IOException {
        try (BackupStore store = BackupFetch.open(location.toString(), null)) {
            return new BackupTimelines(store).spans();
        }
    }
}
