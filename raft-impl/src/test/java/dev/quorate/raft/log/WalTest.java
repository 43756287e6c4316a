/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the log with real files. */
class WalTest {
    private static final int SEGMENT_BYTES = 64 << 10;

    @TempDir
    Path folder;

    private Path files;

    @BeforeEach
    void createFolders() throws IOException {
        files = Files.createDirectory(folder.resolve("wal"));
        Files.createDirectory(folder.resolve("snap"));
    }

    private WalOptions options() {
        return options(SEGMENT_BYTES);
    }

    private WalOptions options(long segmentBytes) {
        return new WalOptions(
                files,
                folder.resolve("snap"),
                segmentBytes,
                new WalOptions.Retention(2, 2),
                true,
                () -> Bytes.EMPTY,
                Wal.Observer.NONE);
    }

    private Wal reopen() {
        return Wal.open(options(), Wal.read(files).orElseThrow());
    }

    private static List<Entry> entries(long first, int count) {
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            entries.add(new Entry(2, first + i, EntryType.NORMAL, Bytes.wrap(new byte[] {1, 2, (byte) i})));
        }
        return entries;
    }

    private List<Path> segments() throws IOException {
        try (Stream<Path> list = Files.list(files)) {
            return list.filter(file -> file.toString().endsWith(".wal"))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void restoresIdsEntriesAndState() {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 7, 9));
        }
        WalContent content = Wal.read(files).orElseThrow();
        assertThat(content.memberId()).isEqualTo(7);
        assertThat(content.clusterId()).isEqualTo(8);
        assertThat(content.entries()).isEqualTo(entries(1, 10));
        assertThat(content.state()).isEqualTo(new HardState(2, 7, 9));
        assertThat(content.snapshot()).isEqualTo(SnapshotMark.NONE);
    }

    @Test
    void restoresTheTypeOfEachEntry() {
        List<Entry> entries = Stream.of(EntryType.values())
                .map(type -> new Entry(2, type.ordinal() + 1, type, Bytes.utf8("data")))
                .toList();
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries, new HardState(2, 7, entries.size()));
        }
        assertThat(Wal.read(files).orElseThrow().entries()).isEqualTo(entries);
    }

    @Test
    void continuesInTheSameFileAfterARestart() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 7, 9));
        }
        try (Wal wal = reopen()) {
            wal.append(entries(11, 5), new HardState(3, 7, 15));
        }
        assertThat(segments()).hasSize(1);
        assertThat(Wal.read(files).orElseThrow().entries()).isEqualTo(entriesOf(15));
    }

    /** The first file has the full size if etcd or an earlier version has created it. */
    @ParameterizedTest
    @ValueSource(longs = {Wal.FIRST_SEGMENT_BYTES, Wal.FIRST_SEGMENT_BYTES + (2 << 20)})
    void fillsTheFirstFileAcrossRestartsAndContinuesInOneOfFullSize(long firstBytes) throws IOException {
        WalOptions options = options(Wal.FIRST_SEGMENT_BYTES + (2 << 20));
        Wal.create(options, 7, 8).close();
        Path first = segments().get(0);
        assertThat(first).hasSize(Wal.FIRST_SEGMENT_BYTES);
        Files.write(first, Arrays.copyOf(Files.readAllBytes(first), (int) firstBytes));

        Bytes value = Bytes.wrap(new byte[2 << 20]);
        long count = firstBytes / value.length();
        for (long index = 1; index <= count; index++) {
            assertThat(segments()).containsExactly(first);
            try (Wal wal = Wal.open(options, Wal.read(files).orElseThrow())) {
                wal.append(List.of(new Entry(2, index, EntryType.NORMAL, value)), new HardState(2, 7, index));
            }
        }

        assertThat(segments()).hasSize(2);
        assertThat(segments().get(1)).hasSize(options.segmentBytes());
        assertThat(Wal.read(files).orElseThrow().lastIndex()).isEqualTo(count);
    }

    private static List<Entry> entriesOf(int count) {
        List<Entry> all = new ArrayList<>(entries(1, 10));
        all.addAll(entries(11, count - 10));
        return all;
    }

    @Test
    void replacesUncommittedEntries() {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 7, 5));
            wal.append(List.of(new Entry(3, 6, EntryType.NORMAL, Bytes.utf8("new"))), new HardState(3, 7, 5));
        }
        WalContent content = Wal.read(files).orElseThrow();
        assertThat(content.lastIndex()).isEqualTo(6);
        assertThat(content.entries().get(5).data()).isEqualTo(Bytes.utf8("new"));
    }

    /**
     * Wherever a write is torn, a log that contains a configuration change has a commit index that covers the previous
     * one.
     */
    @Test
    void writesTheCommitIndexBeforeEachConfigurationChange() throws IOException {
        List<Entry> entries = new ArrayList<>();
        for (int index = 2; index <= 6; index++) {
            EntryType type = index % 2 == 0 ? EntryType.CONF_CHANGE : EntryType.NORMAL;
            entries.add(new Entry(2, index, type, Bytes.wrap(new byte[600])));
        }
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 1), new HardState(2, 7, 0));
            wal.append(entries, new HardState(2, 7, 4));
        }
        Path file = segments().get(0);
        byte[] whole = Files.readAllBytes(file);
        Set<Long> ends = new TreeSet<>();
        for (int kept = 2 * LogFiles.ALIGNMENT; kept < 4 * LogFiles.ALIGNMENT; kept += 512) {
            Files.write(file, Arrays.copyOf(Arrays.copyOf(whole, kept), whole.length));
            WalContent content = Wal.read(files).orElseThrow();
            ends.add(content.lastIndex());
            long lastChange = content.lastIndex() / 2 * 2;
            assertThat(content.state().commit())
                    .as("commit index in a log that ends at %d", content.lastIndex())
                    .isBetween(Math.min(4, lastChange - 1), content.lastIndex());
        }
        assertThat(ends).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
    }

    @Test
    void reportsFileAndOffsetOfDamage() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 3), new HardState(2, 7, 2));
            wal.append(entries(4, 3), new HardState(2, 7, 5));
        }
        Path file = segments().get(0);
        byte[] data = Files.readAllBytes(file);
        data[LogFiles.ALIGNMENT + 20] ^= 1; // in the first entry after the file header
        Files.write(file, data);
        assertThatThrownBy(this::reopen)
                .isInstanceOf(WalDamagedException.class)
                .hasMessageContaining(String.valueOf(file.getFileName()))
                .hasMessageContaining("offset 4096")
                .matches(ChecksumException::isIn)
                .matches(e -> FailureText.of(e).equals(e.getMessage()));
        assertThat(Files.readAllBytes(file)).isEqualTo(data);
    }

    @Test
    void reportsFlippedBitsAsChecksumFailures() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 3), new HardState(2, 7, 2));
            wal.append(entries(4, 3), new HardState(2, 7, 5));
        }
        Path file = segments().get(0);
        byte[] whole = Files.readAllBytes(file);
        for (int at : new int[] {5, 4096, 4096 + 5, 4096 + 12, 4096 + 20, 8192 + 20}) { // lengths, a CRC and data
            byte[] data = whole.clone();
            data[at] ^= 1;
            Files.write(file, data);
            assertThatThrownBy(this::reopen, "byte %d", at).matches(ChecksumException::isIn);
        }
    }

    @Test
    void reportsNoChecksumFailureForAnUnknownFormatOrAShortLog() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            fill(wal, 3);
        }
        WalContent content = Wal.read(files).orElseThrow();
        assertNoChecksumFailure(() -> content.requireEntry(content.lastIndex() + 1), "end of the log is missing");
        assertThatThrownBy(() -> content.requireEntry(content.lastIndex() + 1))
                .hasMessageFindingMatch("check --wal-dir.*Replace this member");
        Path file = segments().get(1);
        byte[] data = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(data, 4096 + 100));
        assertNoChecksumFailure(this::reopen, "offset 4192"); // within the length of a record
        Files.write(file, Arrays.copyOf(data, 4096 + 110));
        assertNoChecksumFailure(this::reopen, "exceeds the file");
        data[4096 + 9] = 9; // the type, which the CRC does not cover
        Files.write(file, data);
        assertNoChecksumFailure(this::reopen, "unknown record type 9");
        Files.writeString(file, "x".repeat(data.length));
        assertNoChecksumFailure(this::reopen, "offset 0");
    }

    private static void assertNoChecksumFailure(Runnable read, String message) {
        assertThatThrownBy(read::run)
                .isInstanceOf(WalDamagedException.class)
                .hasMessageContaining(message)
                .matches(e -> !ChecksumException.isIn(e));
    }

    @Test
    void rejectsZeroesInPlaceOfAnAcknowledgedBatch() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 3), new HardState(2, 7, 2));
            wal.append(entries(4, 3), new HardState(2, 7, 5));
        }
        Path file = segments().get(0);
        byte[] data = Files.readAllBytes(file);
        Arrays.fill(data, LogFiles.ALIGNMENT, 2 * LogFiles.ALIGNMENT, (byte) 0);
        Files.write(file, data);
        assertThatThrownBy(this::reopen).isInstanceOf(WalDamagedException.class).matches(ChecksumException::isIn);
    }

    @Test
    void deletesOldFilesOnlyAfterASnapshot() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            long next = 1;
            while (segments().size() < 6) {
                wal.append(entries(next, 20), new HardState(2, 7, next));
                next += 20;
            }
            wal.release(0);
            wal.awaitDeletions();
            assertThat(segments()).hasSize(6);
            wal.snapshot(new SnapshotMark(next - 5, 2, ConfState.of(List.of(7L), List.of())));
            wal.release(next - 5);
            wal.awaitDeletions();
            assertThat(segments()).hasSize(2);
            WalContent content = Wal.read(files).orElseThrow();
            assertThat(content.snapshot().index()).isEqualTo(next - 5);
            assertThat(content.snapshot().confState().voters()).containsExactly(7L);
            assertThat(content.lastIndex()).isEqualTo(next - 1);
        }
    }

    /** Only entries that storage has not applied are needed, and some earlier ones for followers. */
    @Test
    void omitsEntriesThatStorageHasApplied() throws IOException {
        long last;
        long snapshot;
        try (Wal wal = Wal.create(options(), 7, 8)) {
            last = fill(wal, 4);
            snapshot = last / 10;
            wal.snapshot(new SnapshotMark(snapshot, 2, THREE));
        }
        List<Entry> all = Wal.read(files).orElseThrow().entries();
        assertThat(all).hasSize((int) (last - snapshot));
        for (long applied : new long[] {0, snapshot, last / 2, last - 1, last}) {
            WalContent content = Wal.read(files, applied, 990).orElseThrow(); // ten entries of 3 + 96 bytes
            List<Entry> entries = content.entries();
            long first = Math.max(snapshot + 1, Math.min(applied, last - 9));
            assertThat(entries).isEqualTo(all.subList((int) (first - snapshot - 1), all.size()));
            assertThat(content.lastIndex()).isEqualTo(last);
        }
    }

    @Test
    void measuresWritesWithTheClockOfItsObserver() {
        List<Long> durations = new ArrayList<>();
        Wal.Observer observer = new Wal.Observer() {
            private long nanos;

            @Override
            public long nowNanos() {
                nanos += 5;
                return nanos;
            }

            @Override
            public void written(int bytes, long durationNanos) {
                durations.add(durationNanos);
            }
        };
        WalOptions observed = new WalOptions(
                files,
                folder.resolve("snap"),
                SEGMENT_BYTES,
                WalOptions.Retention.ALL,
                true,
                () -> Bytes.EMPTY,
                observer);
        try (Wal wal = Wal.create(observed, 7, 8)) {
            wal.append(entries(1, 1), new HardState(2, 7, 0));
        }
        assertThat(durations).isNotEmpty().containsOnly(5L);
    }

    /** A large write is split, so that no buffer has to hold all of it. */
    @Test
    void splitsLargeWrites() {
        List<Integer> writes = new ArrayList<>();
        WalOptions observed = new WalOptions(
                files,
                folder.resolve("snap"),
                SEGMENT_BYTES,
                WalOptions.Retention.ALL,
                true,
                () -> Bytes.EMPTY,
                (bytes, nanos) -> writes.add(bytes));
        List<Entry> entries = new ArrayList<>();
        for (int i = 1; i <= 100; i++) {
            entries.add(new Entry(2, i, EntryType.NORMAL, Bytes.wrap(new byte[3000])));
        }
        try (Wal wal = Wal.create(observed, 7, 8)) {
            wal.append(entries, new HardState(2, 7, 99));
        }
        assertThat(writes).allMatch(bytes -> bytes <= SEGMENT_BYTES / 8 + 2 * LogFiles.ALIGNMENT);
        WalContent content = Wal.read(files).orElseThrow();
        assertThat(content.entries()).isEqualTo(entries);
        assertThat(content.state()).isEqualTo(new HardState(2, 7, 99));
    }

    /** Writes until the log has the given number of files. Returns the last index. */
    private long fill(Wal wal, int count) throws IOException {
        long next = 1;
        while (segments().size() < count) {
            wal.append(entries(next, 20), new HardState(2, 7, next));
            next += 20;
        }
        return next - 1;
    }

    @Test
    void readsOnlyFilesSinceTheLastSnapshot() throws IOException {
        long last;
        try (Wal wal = Wal.create(options(), 7, 8)) {
            last = fill(wal, 6);
            wal.snapshot(new SnapshotMark(last - 3, 2, ConfState.of(List.of(7L), List.of())));
        }
        List<Path> before = segments();
        Files.write(before.get(0), new byte[] {1, 2, 3});
        Files.delete(before.get(1));
        WalContent content = Wal.read(files).orElseThrow();
        assertThat(content.snapshot().index()).isEqualTo(last - 3);
        assertThat(content.state().commit()).isEqualTo(last - 3);
        assertThat(content.entries()).extracting(Entry::index).containsExactly(last - 2, last - 1, last);
    }

    @Test
    void rejectsAMissingOrDamagedFileAfterTheSnapshot() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            fill(wal, 6);
        }
        Path third = segments().get(2);
        byte[] whole = Files.readAllBytes(third);
        byte[] data = whole.clone();
        data[data.length - 20_000] ^= 1;
        Files.write(third, data);
        assertThatThrownBy(() -> Wal.read(files))
                .isInstanceOf(WalDamagedException.class)
                .hasMessageContaining(third.getFileName() + ", offset ")
                .matches(ChecksumException::isIn);
        Files.delete(third);
        assertThatThrownBy(() -> Wal.read(files))
                .isInstanceOf(WalDamagedException.class)
                .hasMessageContaining("previous file is missing")
                .matches(e -> !ChecksumException.isIn(e));
    }

    @Test
    void rejectsAFileOfAnotherLog() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            fill(wal, 3);
        }
        byte[] foreign = Files.readAllBytes(segments().get(1));
        for (Path file : segments()) {
            Files.delete(file);
        }
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(List.of(new Entry(1, 1, EntryType.NORMAL, Bytes.utf8("other"))), new HardState(1, 7, 0));
            fill(wal, 3);
        }
        Files.write(segments().get(1), foreign);
        assertThatThrownBy(() -> Wal.read(files))
                .isInstanceOf(WalDamagedException.class)
                .hasMessageContaining("CRC mismatch")
                .matches(e -> !ChecksumException.isIn(e));
    }

    @Test
    void deletesNoFileIfItRetainsAll() throws IOException {
        Path snaps = folder.resolve("snap");
        WalOptions all = new WalOptions(
                files, snaps, SEGMENT_BYTES, WalOptions.Retention.ALL, true, () -> Bytes.EMPTY, Wal.Observer.NONE);
        try (Wal wal = Wal.create(all, 7, 8)) {
            SnapshotMark mark = new SnapshotMark(fill(wal, 3), 2, THREE);
            wal.snapshot(mark);
            wal.release(mark.index());
            wal.awaitDeletions();
            assertThat(snaps.resolve(SnapFile.name(mark))).exists();
        }
        assertThat(segments()).hasSize(3);
    }

    @Test
    void keepsTheNewestSnapshotFiles() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 7, 10));
            for (long index = 5; index <= 9; index++) {
                wal.snapshot(new SnapshotMark(index, 2, ConfState.of(List.of(7L), List.of())));
                wal.release(index);
                wal.awaitDeletions();
            }
        }
        try (Stream<Path> list = Files.list(folder.resolve("snap"))) {
            assertThat(list.map(file -> String.valueOf(file.getFileName())))
                    .containsExactlyInAnyOrder(
                            "0000000000000002-0000000000000008.snap", "0000000000000002-0000000000000009.snap");
        }
    }

    private static final ConfState THREE = ConfState.of(List.of(7L, 8L, 9L), List.of());

    private static Snapshot snapshot(long index, long term) {
        return new Snapshot(new SnapshotMark(index, term, THREE), Bytes.utf8("members"));
    }

    @Test
    void continuesAfterAReceivedSnapshot() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 7, 9));
            wal.install(snapshot(90, 4));
            assertThat(Wal.read(files).orElseThrow().state()).isEqualTo(new HardState(4, 0, 90));
            wal.append(List.of(), new HardState(5, 8, 90));
        }
        WalContent content = Wal.read(files).orElseThrow();
        assertThat(content.snapshot()).isEqualTo(snapshot(90, 4).mark());
        assertThat(content.entries()).isEmpty();
        assertThat(content.lastIndex()).isEqualTo(90);
        assertThat(content.state()).isEqualTo(new HardState(5, 8, 90));
        assertThat(Files.readAllBytes(folder.resolve("snap").resolve("0000000000000004-000000000000005a.snap")))
                .asString(StandardCharsets.ISO_8859_1)
                .contains("members");
        try (Wal wal = reopen()) {
            wal.append(entries(91, 3), new HardState(5, 8, 92));
        }
        content = Wal.read(files).orElseThrow();
        assertThat(content.snapshot().index()).isEqualTo(90);
        assertThat(content.entries()).extracting(Entry::index).containsExactly(91L, 92L, 93L);
    }

    @Test
    void keepsItsVoteWhenItReceivesASnapshotOfTheSameTerm() {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 9, 5));
            wal.install(snapshot(90, 2));
        }
        assertThat(Wal.read(files).orElseThrow().state()).isEqualTo(new HardState(2, 9, 90));
    }

    @Test
    void dropsEntriesThatAReceivedSnapshotReplaces() {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 7, 5));
            wal.install(snapshot(7, 3));
        }
        assertThat(Wal.read(files).orElseThrow().lastIndex()).isEqualTo(7);
        try (Wal wal = reopen()) {
            wal.append(entries(8, 1), new HardState(3, 7, 7));
        }
        assertThat(Wal.read(files).orElseThrow().entries()).isEqualTo(entries(8, 1));
    }

    @Test
    void keepsEntriesAfterItsOwnSnapshot() {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 7, 10));
            wal.snapshot(new SnapshotMark(7, 2, THREE));
        }
        assertThat(Wal.read(files).orElseThrow().entries())
                .extracting(Entry::index)
                .containsExactly(8L, 9L, 10L);
    }

    @Test
    void namesAndDeletesFilesAfterAReceivedSnapshot() throws IOException {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            long last = fill(wal, 4);
            wal.install(snapshot(0x10000, 4));
            wal.release(0x10000);
            wal.awaitDeletions();
            assertThat(segments())
                    .as("the file with the snapshot record remains")
                    .hasSize(2);
            long next = 0x10001;
            String ending;
            do {
                wal.append(entries(next, 20), new HardState(4, 7, next));
                next += 20;
                List<Path> now = segments();
                ending = String.valueOf(now.getLast().getFileName()).substring(17);
            } while (ending.compareTo("0000000000010000") < 0);
            assertThat(ending).isEqualTo(String.format(Locale.ROOT, "%016x.wal", next));
            wal.release(0x10000);
            wal.awaitDeletions();
            assertThat(last).isLessThan(0x10000);
            WalContent content = Wal.read(files).orElseThrow();
            assertThat(content.snapshot().index()).isEqualTo(0x10000);
            assertThat(content.entries().get(0).index()).isEqualTo(0x10001);
            assertThat(content.lastIndex()).isEqualTo(next - 1);
        }
    }

    @Test
    void refusesTheGapThatAnUnusableSnapshotLeaves() {
        try (Wal wal = Wal.create(options(), 7, 8)) {
            wal.append(entries(1, 10), new HardState(2, 7, 9));
            wal.install(snapshot(90, 2));
            wal.append(entries(91, 3), new HardState(2, 7, 93));
        }
        assertThatThrownBy(() -> Wal.read(files, mark -> mark.index() != 90))
                .isInstanceOf(WalDamagedException.class)
                .hasMessageContaining("entries begin at 91");
    }

    @Test
    void keepsEntriesThatBeginDirectlyAfterALaterSnapshotRecord() {
        SnapshotMark mark = snapshot(7, 2).mark();
        WalEntries log = new WalEntries(mark, 0, 0);
        entries(8, 3).forEach(entry -> log.add(entry, "file"));
        log.addSnapshot(mark);
        assertThat(log.afterSnapshot()).isEqualTo(entries(8, 3));
    }

    @Test
    void ignoresASnapshotThatWasNeverCommitted() {
        WalEntries log = new WalEntries(SnapshotMark.NONE, 0, 0);
        entries(1, 10).forEach(entry -> log.add(entry, "file"));
        log.addSnapshot(snapshot(90, 4).mark());
        entries(11, 2).forEach(entry -> log.add(entry, "file"));
        assertThat(log.afterSnapshot()).hasSize(12);
        assertThatThrownBy(() -> log.add(entries(90, 1).get(0), "file"))
                .isInstanceOf(WalDamagedException.class)
                .hasMessageContaining("entry 90 follows entry 12")
                .matches(e -> !ChecksumException.isIn(e));
    }
}
