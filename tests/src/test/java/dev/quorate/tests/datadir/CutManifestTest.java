/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.server.boot.DataDir;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.server.offline.StoreConversion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RocksDB takes a MANIFEST without its end for an earlier state, and would delete all later tables. */
@Tag("slow")
class CutManifestTest {
    @Test
    void noStartupOrCommandChangesAFile(@TempDir Path data) throws IOException {
        MemberConfig config = MemberConfig.DEFAULTS.withStorage(
                storage -> storage.withEngine("rocksdb").withDataDir(data));
        StoppedStates.start(config).close();
        WalContent log = Wal.read(data.resolve("member/wal")).orElseThrow();
        try (Wal wal = StoppedStates.openLog(data.resolve("member"))) {
            wal.snapshot(new SnapshotMark(
                    log.lastIndex(), log.lastTerm(), ConfState.of(List.of(log.memberId()), List.of())));
        }
        Path store = data.resolve("member/store-rocksdb");
        String manifest = Files.readString(store.resolve("CURRENT")).strip();
        while (DataDir.appliedIndex(data, "rocksdb") == log.lastIndex()) {
            new Damage(manifest, Damage.Kind.TRUNCATION, Files.size(store.resolve(manifest)) - 10).apply(store);
        }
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
}
