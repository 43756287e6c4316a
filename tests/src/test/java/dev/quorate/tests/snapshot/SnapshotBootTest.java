/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Start of a member that crashed after its log recorded a received snapshot and before the snapshot was installed. */
@Tag("slow")
class SnapshotBootTest {
    @TempDir
    Path work;

    private Path data = Path.of("");
    private Path snapshotFile = Path.of("");
    private HashKvResponse expected = new HashKvResponse(dev.quorate.api.model.ResponseHeader.ofRevision(0), 0, 0, 0);

    private EmbeddedMember start(String storage) {
        return EmbeddedMember.on(data).storage(storage).start();
    }

    /** Creates a data directory whose log begins after a snapshot that is not installed yet, and the snapshot file. */
    private void prepare(String storage) throws IOException {
        data = work.resolve("data");
        try (EmbeddedMember member = start(storage)) {
            for (int i = 0; i < 50; i++) {
                member.kv()
                        .put(PutRequest.of(Bytes.utf8("old" + i), Bytes.EMPTY))
                        .join();
            }
        }
        Path wal = data.resolve("member").resolve("wal");
        Path snap = data.resolve("member").resolve("snap");
        WalContent content = Wal.read(wal).orElseThrow();
        CommittedLog history = new CommittedLog(1, 300, List.of(content.memberId()));
        history.addRandomChanges(500);
        try (StorageEngine engine = TestMember.open("memory", work);
                TestMember source = new TestMember(engine, ReceivedSnapshots.in(work, TestMember.FORMAT), 1)) {
            source.apply(history.from(1), 50);
            expected = source.hashKv();
            StateSnapshot sent = source.machine.takeSnapshot();
            snapshotFile = snap.resolve(
                    String.format(Locale.ROOT, "%016x.snap.db", sent.snapshot().index()));
            try (InputStream in = sent.state().open()) {
                Files.copy(in, snapshotFile);
            } finally {
                sent.state().close();
            }
            WalOptions options = WalOptions.of(wal, snap, Bytes.EMPTY);
            try (Wal log = Wal.open(options, content)) {
                log.install(sent.snapshot());
            }
        }
    }

    private void assertInstalled(String storage) throws IOException {
        for (int start = 0; start < 2; start++) {
            try (EmbeddedMember member = start(storage)) {
                HashKvResponse found = member.maintenance().hashKv(0).join();
                assertThat(found.hash()).isEqualTo(expected.hash());
                assertThat(found.hashRevision()).isEqualTo(expected.hashRevision());
            }
            try (Stream<Path> files = Files.list(snapshotFile.resolveSibling("."))) {
                assertThat(files).noneMatch(file -> file.toString().endsWith(".db"));
            }
        }
        try (EmbeddedMember member = start(storage)) {
            assertThat(member.kv()
                            .put(PutRequest.of(Bytes.utf8("more"), Bytes.EMPTY))
                            .join()
                            .header()
                            .revision())
                    .isEqualTo(expected.hashRevision() + 1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb"})
    void installsPendingSnapshotAtStart(String storage) throws IOException {
        prepare(storage);
        Files.write(
                snapshotFile.resolveSibling("tmp123.db"),
                new byte[100]); // incomplete file of a transfer that the crash interrupted
        Files.write(
                snapshotFile.resolveSibling("00000000000fffff.snap.db"),
                new byte[100]); // snapshot file that the log does not refer to
        assertInstalled(storage);
    }

    @Test
    void convertsAStoreWithAPendingSnapshotOnlyIfItsFileExists() throws IOException {
        prepare("h2");
        Path aside = Files.move(snapshotFile, work.resolve("aside"));
        assertThatThrownBy(() -> start("bbolt"))
                .hasMessageContainingAll("snapshot file doesn't exist", "set storage to h2");
        Files.move(aside, snapshotFile);
        assertInstalled("bbolt");
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb"})
    void refusesToStartIfSnapshotFileIsMissingOrDamaged(String storage) throws IOException {
        prepare(storage);
        Path aside = work.resolve("aside");
        Files.move(snapshotFile, aside);
        assertThatThrownBy(() -> start(storage))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("the log starts at the snapshot with index ")
                .hasMessageContaining("First check --wal-dir")
                .hasMessageContaining("snapshot file doesn't exist")
                .hasMessageContaining(String.valueOf(snapshotFile.getFileName()));
        byte[] damaged = Files.readAllBytes(aside);
        damaged[4096 * 5 + 8] ^= 0x40;
        Files.write(snapshotFile, damaged);
        assertThatThrownBy(() -> start(storage)).isInstanceOf(BootException.class);
        Files.delete(snapshotFile);
        Files.move(aside, snapshotFile);
        assertInstalled(storage);
    }
}
