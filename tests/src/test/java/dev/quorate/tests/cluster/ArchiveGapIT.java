/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.feature.backup.BackupTimelines;
import dev.quorate.server.feature.backup.BackupTimelines.Span;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.offline.BackupFetch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The archive lacks writes, and has full backups between them. */
@Tag("extended")
class ArchiveGapIT extends AutopilotInstances {
    private static final List<String> PEERS = List.of("a", "b");

    private Path backups;
    private String unusable;

    @BeforeEach
    void beginArchive() throws Exception {
        backups = work.resolve("backups");
        unusable = "backup-dir=" + Files.createFile(work.resolve("file")).resolve("backups");
        common.putAll(Map.of("backup-dir", backups.toString(), "backup-log-interval", "1s", "backup-retention", "999"));
        Collection<EmbeddedMember> members = startAll(SEEDS).values();
        Conditions.await("a backup", () -> Files.exists(backups) && !spans().isEmpty());
        members.forEach(EmbeddedMember::close);
    }

    /** The new leader c has the writes that the archive lacks only as a snapshot. */
    @ParameterizedTest
    @CsvSource({"0, true", "1, false", "2, true"})
    void aNewLeaderReportsEachGapThatItLeaves(int laterBackups, boolean writesFollow) throws Exception {
        for (int i = 0; i < laterBackups; i++) {
            writeWithoutArchive();
            saveTwoBackupsWithoutArchive();
        }
        if (writesFollow) {
            writeWithoutArchive();
        }

        Collection<EmbeddedMember> peers = startAll(PEERS, unusable).values();
        EmbeddedMember c = start("c").get();
        long id = c.maintenance().status().join().header().memberId();
        awaitWarningForEachGap(() -> {
            for (EmbeddedMember peer : peers) {
                peer.maintenance()
                        .moveLeader(id)
                        .exceptionally(notLeader -> null)
                        .join();
            }
            return c.client().put("key", "value");
        });
    }

    @Test
    void aNewLeaderFillsTheEarlierGapsFromItsWal() throws Exception {
        saveTwoBackupsWithoutArchive();
        saveTwoBackupsWithoutArchive(); // the restart has added entries
        Span first = spans().get(0);

        EmbeddedMember peer = startAll(PEERS).values().iterator().next();

        long revision = SecuredCluster.confirm(() -> peer.client().put("key", "value"));
        Conditions.await(
                "one span up to the write", () -> spans().getFirst().last().revision() >= revision);
        assertThat(spans()).singleElement().extracting(Span::first).isEqualTo(first.first());
        assertThat(hasLogged("cannot be restored")).isFalse();
    }

    private void awaitWarningForEachGap(Conditions.Attempt<Object> write) throws IOException {
        Conditions.await("segments after the gaps", () -> {
            confirm(write);
            return spans().stream().skip(1).anyMatch(span -> span.segments() > 0);
        });
        List<Span> spans = spans();
        for (int i = 0; i == 0 || spans.get(i).segments() == 0; i++) {
            long missing = spans.get(i).last().index() + 1;
            assertThat(hasLogged("cannot be restored index=" + missing + "["))
                    .as("a warning of the entry " + missing + " in " + spans)
                    .isTrue();
        }
    }

    private void writeWithoutArchive() throws Exception {
        List<EmbeddedMember> writers =
                List.copyOf(startAll(PEERS, unusable, "snapshot-count=10", "snapshot-catchup-entries=1")
                        .values());
        for (int i = 0; i < 100; i++) {
            confirm(() -> writers.get(0).client().put("key", "value"));
        }
        start("c", unusable).get().close();
        writers.forEach(EmbeddedMember::close);
    }

    /** The cluster is idle, so the two have the same index. */
    private void saveTwoBackupsWithoutArchive() throws Exception {
        int earlier = spans().size();
        Collection<EmbeddedMember> members =
                startAll(PEERS, "backup-log-interval=0s", "backup-interval=3s").values();
        Conditions.await("two backups", () -> spans().stream().skip(earlier).anyMatch(span -> span.backups() > 1));
        members.forEach(EmbeddedMember::close);
    }

    private List<Span> spans() throws IOException {
        try (BackupStore store = BackupFetch.open(backups.toString(), null)) {
            return new BackupTimelines(store).spans();
        }
    }
}
