/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.PutRequest;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.tests.harness.CommandLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands for stopped members, with a simulated clock. */
class OfflineCommandsTest {
    @TempDir
    Path work;

    private Runnable onPause = () -> {};
    private final CommandLines lines = new CommandLines(() -> onPause.run());

    private Path data() {
        return work.resolve("data");
    }

    private EmbeddedMember start() {
        return EmbeddedMember.on(data()).storage("bbolt").start();
    }

    @BeforeEach
    void createMember() {
        try (EmbeddedMember member = start()) {
            member.kv().put(PutRequest.of(Bytes.utf8("k"), Bytes.utf8("v"))).join();
        }
        try (StoppedMember member = StoppedMember.open(data())) {
            member.setStorageVersion("3.7.0"); // the member may have stopped before it has decided on a version
        }
    }

    private String run(String line) {
        return lines.run(line, data());
    }

    private String storageVersion() {
        try (StoppedMember member = StoppedMember.open(data())) {
            return member.storageVersion();
        }
    }

    @Test
    @Tag("slow")
    void downgradesTheStorageVersion() {
        assertThat(run("etcdutl migrate --data-dir DIR --target-version 3.6")).startsWith("0 updated");
        assertThat(storageVersion()).isEqualTo("3.6.0");
        assertThat(run("etcdutl migrate --data-dir DIR --target-version 3.5")).startsWith("0 updated");
        assertThat(storageVersion()).isEmpty();
    }

    @Test
    void refusesADowngradeIfTheLogHasAnUnknownCommand() {
        Path folder = data().resolve("member/wal");
        WalContent log = Wal.read(folder).orElseThrow();
        Bytes command = new ProtoWriter().string(9900, "later").toBytes();
        WalOptions options = new WalOptions(
                folder,
                folder.resolveSibling("snap"),
                Wal.SEGMENT_BYTES,
                WalOptions.Retention.ALL,
                false,
                () -> Bytes.EMPTY,
                Wal.Observer.NONE);
        try (Wal wal = Wal.open(options, log)) {
            wal.append(
                    List.of(new Entry(log.state().term(), log.lastIndex() + 1, EntryType.NORMAL, command)),
                    log.state());
        }

        assertThat(run("etcdutl migrate --data-dir DIR --target-version 3.5"))
                .startsWith("1 ")
                .contains("newer entries");
        assertThat(storageVersion()).isEqualTo("3.7.0");
        assertThat(run("etcdutl migrate --data-dir DIR --target-version 3.5 --force"))
                .startsWith("0 forcefully");
        assertThat(storageVersion()).isEmpty();
    }

    @Test
    void waitsForAMemberThatStops() {
        try (EmbeddedMember member = start()) {
            assertThat(run("etcdutl defrag --data-dir DIR --timeout 3s"))
                    .startsWith("1 ")
                    .contains("in use");
            assertThat(TimeUnit.NANOSECONDS.toSeconds(lines.pausedNanos())).isEqualTo(3);
            onPause = member::close;
            assertThat(run("etcdutl defrag --data-dir DIR"))
                    .startsWith("0 waiting for the process")
                    .hasLineCount(2)
                    .contains("finished");
        }
    }

    @Test
    void changesNothingInADryRun() throws IOException {
        Path store = data().resolve("member/snap/db");
        byte[] before = Files.readAllBytes(store);
        String restore = "etcdutl snapshot restore DIR/member/snap/db --data-dir DIR/new";
        for (String line : List.of(
                "etcdutl defrag --data-dir DIR",
                "quoratectl file migrate --data-dir DIR --target-version 3.6",
                "quoratectl storage convert DIR --from bbolt --to h2",
                restore + " --skip-hash-check")) {
            assertThat(run(line + " --dry-run")).startsWith("0 ").contains("would ");
            assertThat(store).as(line).hasBinaryContent(before);
        }
        assertThat(data().resolve("new")).doesNotExist();
        assertThat(run(restore + " --dry-run")).startsWith("1 ").contains("missing hash");
        assertThat(run("quoratectl storage convert DIR --to nothing --dry-run")).startsWith("1 ");
    }

    @Test
    void checksTheArgumentsOfStorageCommands() {
        assertThat(run("quoratectl storage check DIR")).startsWith("0 no damage");
        assertThat(run("quoratectl storage check")).startsWith("128 ");
        assertThat(run("quoratectl storage check DIR --data-dir DIR")).startsWith("128 ");
        assertThat(run("quoratectl storage convert DIR --from h2 --to rocksdb")).contains("of bbolt, not of h2");
    }
}
