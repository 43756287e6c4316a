/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the log with power losses, killed processes and full disks. Data that was acknowledged, or read by a later
 * process, must survive, whatever happens to the interrupted write.
 */
class WalCrashTest {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int CRASHES = Integer.getInteger("quorate.crashes", 1000);

    private int crashesInHoles;
    private int refusedWrites;

    @Test
    void keepsAcknowledgedWritesWithOneSeed() {
        TestSeed.forEach(1, seed -> run(seed, true));
    }

    @Test
    @Tag("slow")
    void keepsAcknowledgedWrites() {
        int crashes = 0;
        for (long seed = TestSeed.VALUE; crashes < CRASHES; seed++) {
            crashes += run(seed, true);
        }
        assertThat(crashes).isGreaterThanOrEqualTo(CRASHES);
        assertThat(crashesInHoles).as("crashes in a sparse file").isGreaterThan(CRASHES / 20);
        assertThat(refusedWrites).as("writes that filled the disk").isGreaterThan(CRASHES / 50);
    }

    @Test
    void detectsAMissingSync() {
        int found = 0;
        for (long seed = 1; seed <= 20; seed++) {
            try {
                run(seed, false);
            } catch (AssertionError | WalDamagedException e) {
                found++;
            }
        }
        assertThat(found).as("seeds out of 20 in which a loss was found").isGreaterThan(10);
    }

    private static WalOptions options() {
        return new WalOptions(
                Path.of("wal"),
                Path.of("snap"),
                SEGMENT_BYTES,
                new WalOptions.Retention(2, 2),
                true,
                () -> Bytes.EMPTY,
                Wal.Observer.NONE);
    }

    /** Expected contents of a log: the snapshot with which it begins, and the entries after it. */
    private record Model(SnapshotMark base, List<Entry> entries) {
        long lastIndex() {
            return base.index() + entries.size();
        }

        Model and(List<Entry> more) {
            List<Entry> all = new ArrayList<>(entries);
            all.addAll(more);
            return new Model(base, all);
        }

        /** Returns the contents that a reader returns if it starts at a later snapshot of the member. */
        Model since(SnapshotMark mark) {
            int known = (int) (mark.index() - base.index());
            return known == 0 ? this : new Model(mark, entries.subList(known, entries.size()));
        }

        SnapshotMark markAt(long index) {
            int known = (int) (index - base.index());
            return known == 0
                    ? base
                    : new SnapshotMark(index, entries.get(known - 1).term(), VOTERS);
        }

        /** Returns whether the contents match. The log may begin with this snapshot or a later one of the member. */
        boolean is(WalContent found) {
            return found.snapshot().index() >= base.index()
                    && found.snapshot().index() <= lastIndex()
                    && found.entries().equals(since(found.snapshot()).entries())
                    && (found.snapshot().index() > base.index()
                            || found.snapshot().equals(base));
        }
    }

    private static final ConfState VOTERS = ConfState.of(List.of(1L), List.of());

    /** Writes one log with several crashes. Returns the number of crashes. */
    private int run(long seed, boolean honest) {
        Random random = new Random(seed);
        CrashingDisk disk = new CrashingDisk(random, honest);
        CrashingDisk snapshots = new CrashingDisk(random, true);
        disk.loseAtWrite(Integer.MAX_VALUE);
        snapshots.loseAtWrite(Integer.MAX_VALUE);
        Wal wal = Wal.create(options(), disk, snapshots, 1, 2);
        Model acknowledged = new Model(SnapshotMark.NONE, List.of());
        int term = 0;
        long snapshot = 0; // index of the last recorded snapshot, own or received
        int crashes = 0;
        for (int life = 0; life < 10; life++) {
            plan(random, disk);
            term++;
            List<Model> allowed = List.of(); // possible contents after the crash
            long snapshotInProgress = snapshot;
            try {
                while (true) {
                    Model before = acknowledged;
                    List<Entry> batch = batch(random, (int) before.lastIndex(), term);
                    allowed = prefixes(before, batch);
                    wal.append(batch, new HardState(term, 1, snapshot));
                    acknowledged = before.and(batch);
                    allowed = List.of(acknowledged);
                    if (random.nextInt(8) == 0) {
                        snapshotInProgress = Math.max(snapshot, acknowledged.lastIndex() - random.nextInt(3));
                        wal.snapshot(acknowledged.markAt(snapshotInProgress));
                        snapshot = snapshotInProgress;
                        release(wal, snapshot);
                    } else if (random.nextInt(12) == 0) {
                        // The snapshot is after the last entry, or it replaces uncommitted entries of another term.
                        snapshotInProgress =
                                snapshot + 1 + random.nextInt(2 * (int) (acknowledged.lastIndex() - snapshot + 1));
                        SnapshotMark mark = new SnapshotMark(snapshotInProgress, ++term, VOTERS);
                        Model installed = new Model(mark, List.of());
                        allowed = List.of(acknowledged, installed);
                        wal.install(new Snapshot(mark, Bytes.EMPTY));
                        acknowledged = installed;
                        allowed = List.of(acknowledged);
                        snapshot = snapshotInProgress;
                        release(wal, snapshot);
                    }
                }
            } catch (UncheckedIOException e) {
                crashes++;
            }
            wal.close(); // stops its thread
            disk.restore();
            WalContent found = readBack(disk, seed, 0, 0);
            String where = "seed " + seed + ", life " + life;
            assertThat(found.snapshot().index()).as(where).isBetween(snapshot, snapshotInProgress);
            snapshot = found.snapshot().index();
            acknowledged = allowed.stream()
                    .filter(model -> model.is(found))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError(
                            where + ": found a log from " + found.snapshot().index() + " to " + found.lastIndex()));
            assertThat(found.state().commit()).as(where).isGreaterThanOrEqualTo(snapshot);
            assertThat(snapshot == 0 || snapshots.list().contains(SnapFile.name(found.snapshot())))
                    .as("%s: .snap file of %s", where, snapshot)
                    .isTrue();
            long applied = snapshot + random.nextInt((int) (found.lastIndex() - snapshot) + 1);
            assertIsEndOf(found, readBack(disk, seed, applied, random.nextInt(20_000)), applied, where);
            // the contents found after a restart must survive the next crash
            wal = Wal.open(options(), disk, snapshots, found);
        }
        wal.close();
        count(disk);
        return crashes;
    }

    private void count(CrashingDisk disk) {
        crashesInHoles += disk.crashesInHoles();
        refusedWrites += disk.refusedWrites();
    }

    /** Returns the contents after a crash during the write of a batch. */
    private static List<Model> prefixes(Model before, List<Entry> batch) {
        return IntStream.rangeClosed(0, batch.size())
                .mapToObj(count -> before.and(batch.subList(0, count)))
                .toList();
    }

    private static void plan(Random random, CrashingDisk disk) {
        int writes = 1 + random.nextInt(25);
        if (random.nextInt(3) == 0) {
            disk.limitHoles(random.nextInt(SEGMENT_BYTES));
        }
        if (random.nextInt(3) == 0) {
            disk.killAtWrite(writes);
        } else {
            disk.loseAtWrite(writes);
        }
    }

    /** A reader may omit applied entries at the beginning, but not the last one. */
    private static void assertIsEndOf(WalContent whole, WalContent part, long applied, String where) {
        int missing = whole.entries().size() - part.entries().size();
        assertThat(part.entries())
                .as(where)
                .isEqualTo(whole.entries().subList(missing, whole.entries().size()));
        assertThat(whole.snapshot().index() + missing)
                .as(where)
                .isLessThanOrEqualTo(Math.max(whole.snapshot().index(), applied - 1));
        assertThat(part.state()).as(where).isEqualTo(whole.state());
        assertThat(part.snapshot()).as(where).isEqualTo(whole.snapshot());
    }

    private static WalContent readBack(CrashingDisk disk, long seed, long applied, long keptBytes) {
        try {
            return WalScan.read(disk, applied, keptBytes, mark -> true)
                    .orElseThrow(() -> new AssertionError("seed " + seed + ": the log is missing"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Entry> batch(Random random, int lastIndex, int term) {
        List<Entry> entries = new ArrayList<>();
        int count = 1 + random.nextInt(6);
        boolean large = term % 3 != 0 && random.nextBoolean(); // leads to sparse files, also with small writes in them
        for (int i = 1; i <= count; i++) {
            byte[] data = new byte
                    [large || random.nextInt(10) == 0 ? random.nextInt(large ? 24_000 : 9000) : random.nextInt(300)];
            if (random.nextInt(4) != 0) {
                random.nextBytes(data); // otherwise zeroes, which look like a torn sector
            }
            entries.add(new Entry(term, lastIndex + i, EntryType.NORMAL, Bytes.wrap(data)));
        }
        return entries;
    }

    /** Waits for the deletions, so that a seed always crashes at the same operation. */
    private static void release(Wal wal, long index) {
        wal.release(index);
        wal.awaitDeletions();
    }
}
