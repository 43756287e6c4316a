/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads logs for a conversion, which needs all of their entries. */
class WalContentTest {
    @TempDir
    Path folder;

    private Path wal;

    private WalOptions options() {
        return new WalOptions(
                wal, folder, 1 << 20, WalOptions.Retention.ALL, true, () -> Bytes.EMPTY, Wal.Observer.NONE);
    }

    private static Entry entry(long term, long index) {
        return new Entry(term, index, EntryType.NORMAL, Bytes.utf8("entry " + index));
    }

    @BeforeEach
    void write() throws IOException {
        wal = Files.createDirectory(folder.resolve("wal"));
        try (Wal log = Wal.create(options(), 1, 2)) {
            log.append(List.of(entry(1, 1), entry(1, 2), entry(2, 3)), new HardState(2, 1, 3));
            log.snapshot(new SnapshotMark(2, 1, ConfState.EMPTY));
            log.append(List.of(entry(2, 4)), new HardState(2, 1, 4));
            log.snapshot(new SnapshotMark(4, 2, ConfState.EMPTY));
        }
    }

    private static long snapshot(WalContent content) {
        return content.snapshot().index();
    }

    @Test
    void beginsWithTheLastUsableSnapshot() {
        assertThat(snapshot(Wal.read(wal).orElseThrow())).isEqualTo(4);
        WalContent older = Wal.read(wal, mark -> mark.index() < 4).orElseThrow();
        assertThat(snapshot(older)).isEqualTo(2);
        assertThat(older.entries()).containsExactly(entry(2, 3), entry(2, 4));
        WalContent all = Wal.read(wal, mark -> false).orElseThrow();
        assertThat(all.entries()).hasSize(4);
        assertThatCode(all::requireComplete).doesNotThrowAnyException();
    }

    @Test
    void reportsEntriesThatAreMissingAtTheEnd() {
        WalContent all = Wal.read(wal, mark -> false).orElseThrow();
        WalContent cut = new WalContent(1, 2, all.snapshot(), all.entries().subList(0, 3), all.state(), all.end());
        assertThatThrownBy(cut::requireComplete)
                .hasMessageMatching(".*\\.wal, offset \\d+: the log ends with entry 3 .*");
    }

    @Test
    void reportsEntriesOutOfOrder() {
        WalContent all = Wal.read(wal, mark -> false).orElseThrow();
        WalContent mixed = new WalContent(
                1, 2, all.snapshot(), List.of(entry(2, 1), entry(1, 2)), new HardState(2, 1, 2), all.end());
        assertThatThrownBy(mixed::requireComplete).hasMessageContaining("entry 2 has a lower term");
    }

    @Test
    void reportsAnIncompleteWrite() throws IOException {
        Path file = wal.resolve("0000000000000000-0000000000000000.wal");
        byte[] content = Files.readAllBytes(file);
        int end = (int) Wal.read(wal).orElseThrow().end().validEnd();
        content[end + 1] = 8; // the header of a record of 2048 bytes, which was never written
        Files.write(file, content);
        assertThatThrownBy(() -> Wal.read(wal).orElseThrow().requireComplete())
                .hasMessageContaining("offset " + end + ": the last write is incomplete");
    }
}
