/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.config.Flags;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.feature.backup.BackupTimelines;
import dev.quorate.server.offline.BackupFetch;
import dev.quorate.server.offline.SnapshotRestore;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The retention of backups with real members and the real file format. */
@Timeout(120)
@Tag("slow")
class SharedBackupFolderTest {
    @TempDir
    Path folder;

    private final Logger pruner = (Logger) LoggerFactory.getLogger("dev.quorate.server.feature.backup.BackupPruner");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void listen() {
        log.start();
        pruner.setLevel(Level.INFO);
        pruner.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        pruner.detachAppender(log);
        pruner.setLevel(null);
    }

    private void assertLoggedOnce(Path backup, String... texts) {
        assertThat(log.list.stream()
                        .map(ILoggingEvent::getFormattedMessage)
                        .filter(line -> line.contains(backup.toString())))
                .singleElement()
                .asString()
                .contains(texts);
    }

    private EmbeddedMember start(String data, String token, Optional<Path> backups) {
        return EmbeddedMember.on(folder.resolve(data))
                .initialClusterToken(token)
                .configure(config -> config.with(Flags.BACKUP_DIR, backups)
                        .with(Flags.BACKUP_INTERVAL, Duration.ofHours(1))
                        .with(Flags.BACKUP_RETENTION, 1))
                .start();
    }

    /** Writes a file as earlier releases did: the stream of a snapshot under the name of a backup. */
    private Path save(EmbeddedMember member, String year) throws IOException {
        Path file = folder.resolve("backup-" + year + "-01-01T00-00-00Z.db");
        try (SnapshotStream stream = member.maintenance().snapshot().join();
                OutputStream out = Files.newOutputStream(file)) {
            for (SnapshotResponse chunk = stream.next(); chunk != null; chunk = stream.next()) {
                chunk.blob().writeTo(out);
            }
        }
        return file;
    }

    @Test
    void aMemberThatStartsEmptyDeletesOnlyTheBackupThatItSupersedes() throws Exception {
        Path foreign;
        Path superseded;
        Path future;
        Path good;
        try (EmbeddedMember other = start("other", "two", Optional.empty());
                EmbeddedMember lost = start("lost", "one", Optional.empty())) {
            foreign = save(other, "2001");
            superseded = save(lost, "2002");
            future = save(lost, "2999");
            lost.kv().put(PutRequest.of(Bytes.utf8("a"), Bytes.EMPTY)).join();
            good = save(lost, "2003");
        }
        Path text = Files.writeString(folder.resolve("backup-2004-01-01T00-00-00Z.db"), "text".repeat(5000));

        try (EmbeddedMember empty = start("empty", "one", Optional.of(folder))) {
            long cluster = empty.maintenance().status().join().header().clusterId();
            Path latest = folder.resolve(".latest-" + Long.toHexString(cluster));
            Conditions.await("the link to the new backup", () -> Files.exists(latest));

            assertThat(Files.readSymbolicLink(latest).toString()).matches("backup-[-0-9]{10}T[-0-9]{8}Z\\.db");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(latest)))
                    .isEqualTo("rw-------");
        }
        assertThat(superseded).doesNotExist();
        assertThat(new Path[] {foreign, future, good, text}).allMatch(Files::exists);
        assertLoggedOnce(superseded, "deleted a backup", "enough later backups");
        assertLoggedOnce(foreign, "outside the retention", "nothing shows that it belongs to this cluster");
        assertLoggedOnce(future, "outside the retention", "in the future");
        assertLoggedOnce(good, "outside the retention", "may lack some of its writes");
    }

    /** Runs a cluster of one, with a retention of one, until it has written a backup, and returns that. */
    private Path backUp(String data, String... settings) throws IOException {
        Map<String, String> all = new HashMap<>(Map.of(
                "backup-dir", folder.toString(),
                "backup-retention", "1",
                "heartbeat-interval", "20",
                "election-timeout", "200"));
        Stream.of(settings).map(setting -> setting.split("=", 2)).forEach(parts -> all.put(parts[0], parts[1]));
        List<Path> before = records();
        try (EmbeddedMember member =
                EmbeddedMember.on(folder.resolve(data)).settings(all).start()) {
            member.kv().put(PutRequest.of(Bytes.utf8(data), Bytes.EMPTY)).join();
            Conditions.await("a backup of " + data, () -> !before.containsAll(records()));
            Conditions.await(
                    "the retention",
                    () -> Thread.getAllStackTraces().keySet().stream()
                            .noneMatch(thread -> thread.getName().equals("quorate-backup")));
        }
        return records().stream()
                .filter(file -> !before.contains(file))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the backups that have a record. */
    private List<Path> records() {
        return Stream.of(folder.toFile().list())
                .filter(name -> name.endsWith(".record"))
                .map(name -> folder.resolve(name.substring(1, name.lastIndexOf('.'))))
                .toList();
    }

    @Test
    void aRestoreDrillNeitherCountsNorDeletesTheBackupsOfProduction() throws IOException {
        Path production = backUp("production", "autopilot=true");
        Path drill = backUp(
                "drill",
                "autopilot=true",
                "initial-snapshot=" + production,
                "initial-cluster-token=drill",
                "initial-advertise-peer-urls=http://localhost:2390");
        assertThat(records()).containsExactlyInAnyOrder(production, drill);

        // Production has written nothing since, so the drill could be a move, and has to be passed over.
        var spans = new BackupTimelines(BackupFetch.open(folder.toString(), null)).spans();
        String setting = folder + "#timelines=-" + spans.get(1).timeline();
        Path restored = backUp("restored", "autopilot=true", "initial-snapshot=" + setting);
        assertThat(records()).containsExactlyInAnyOrder(restored, drill);
    }

    @Test
    void eachRestoreAndEachForcedClusterBeginsAHistoryWithoutTheAutopilot() throws IOException {
        Path first = backUp("first");
        Path forced = backUp("first", "force-new-cluster=true");
        assertThat(records()).containsExactly(forced).doesNotContain(first);

        SnapshotRestore.of(forced, folder.resolve("restored")).run();
        Path restored = backUp("restored");
        assertThat(records()).containsExactly(restored);

        Path moved = backUp("restored", "initial-advertise-peer-urls=http://localhost:2390");
        assertThat(records()).containsExactlyInAnyOrder(restored, moved);
    }
}
