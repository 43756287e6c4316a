/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.storage.StorageException;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.server.offline.StoreConversion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An engine takes a damaged store for an earlier state of it, and a write would destroy the later data. */
@Tag("slow")
class EarlierStoreTest {
    @TempDir
    private Path data;

    /** Creates a member whose log has a snapshot of all entries, so that only the store has them. */
    private MemberConfig create(String engine) {
        MemberConfig config = MemberConfig.DEFAULTS.with(Flags.STORAGE, engine).with(Flags.DATA_DIR, data);
        StoppedStates.start(config).close();
        WalContent log = Wal.read(data.resolve("member/wal")).orElseThrow();
        try (Wal wal = StoppedStates.openLog(data.resolve("member"))) {
            wal.snapshot(new SnapshotMark(
                    log.lastIndex(), log.lastTerm(), ConfState.of(List.of(log.memberId()), List.of())));
        }
        return config;
    }

    private void cutManifest() throws IOException {
        Path store = data.resolve("member/store-rocksdb2");
        String manifest = Files.readString(store.resolve("CURRENT")).strip();
        long applied = DataDir.appliedIndex(data, "rocksdb");
        while (DataDir.appliedIndex(data, "rocksdb") == applied) {
            new Damage(manifest, Damage.Kind.TRUNCATION, Files.size(store.resolve(manifest)) - 10).apply(store);
        }
    }

    @Test
    void noStartupOrCommandChangesAFileAfterACutManifest() throws IOException {
        MemberConfig config = create("rocksdb");
        cutManifest();
        FileTree damaged = FileTree.read(data);

        for (ThrowingCallable use : List.<ThrowingCallable>of(
                () -> StoppedStates.start(config).close(),
                () -> StoppedMember.open(data).close(),
                () -> StoreConversion.run(data, null, "", "h2", bytes -> {}))) {
            Throwable refusal = catchThrowable(use);
            assertThat(FileTree.read(data)).isEqualTo(damaged);
            assertThat(refusal).hasMessageContaining("the store is corrupt");
        }
    }

    @Test
    void aStartupWithoutTheLogChangesNoFile() throws IOException {
        MemberConfig config = create("rocksdb");
        cutManifest();
        Files.delete(data.resolve("member/wal/0000000000000000-0000000000000000.wal"));
        FileTree damaged = FileTree.read(data);

        assertThatThrownBy(() -> StoppedStates.start(config).close()).hasMessageContaining("a store but no log");

        assertThat(FileTree.read(data)).isEqualTo(damaged);
    }

    @Test
    void noCommandDefragmentsThePreviousVersionOfBbolt() throws IOException {
        create("bbolt");
        int page = 4096;
        int transaction = 64;
        ByteBuffer file = ByteBuffer.wrap(Files.readAllBytes(data.resolve("member/snap/db")))
                .order(ByteOrder.LITTLE_ENDIAN);
        int newest = file.getLong(transaction) > file.getLong(page + transaction) ? 0 : page;
        Damage flip = new Damage("member/snap/db", Damage.Kind.FLIP, 8L * (newest + transaction));
        flip.apply(data);
        FileTree damaged = FileTree.read(data);

        assertThatThrownBy(() -> {
                    try (StoppedMember member = StoppedMember.open(data)) {
                        member.defragment();
                    }
                })
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("the store is corrupt");

        assertThat(FileTree.read(data)).isEqualTo(damaged);
        flip.apply(data);
        StoppedMember.open(data).close(); // the locks are released
    }
}
