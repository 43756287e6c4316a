/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.member.apply.SpaceRule.Snapshot;
import dev.quorate.member.apply.SpaceRule.Step;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Runs {@link SpaceRule} on modelled stores near their quota, under writes, maintenance and open snapshots. The rule
 * sees the sizes that an engine reports. The promises are checked against the rows that the store really has.
 */
class SpaceRuleModelTest {
    private static final long QUOTA = 1 << 20;
    private static final long WRITE_MAX = QUOTA / 40;
    private static final int WORK_TICKS_MAX = 30;
    private static final long TICK_SECONDS = 10;

    private final Map<String, Integer> applied = new TreeMap<>();

    /** The ways in which the engines take space for maintenance. The percentages are drawn up to these limits. */
    private enum Engine {
        BBOLT(5, 0, 0),
        ROCKSDB(50, 5, 0),
        H2(30, 60, 100);

        final int deletionPercent; // of the rows that a compaction removes
        final int copyPercent; // of the rows, during a defragmentation
        final int leftPercent; // of the unused space, after a defragmentation under writes

        Engine(int deletionPercent, int copyPercent, int leftPercent) {
            this.deletionPercent = deletionPercent;
            this.copyPercent = copyPercent;
            this.leftPercent = leftPercent;
        }
    }

    private enum Promise {
        COMPACTION_RAISES_NO_ALARM,
        DEFRAGMENTATION_RAISES_NO_ALARM,
        UNUSED_SPACE_RAISES_NO_ALARM,
        FULL_STORE_RAISES_THE_ALARM,
        ADMITTED_WRITE_FITS,
        EXCESS_IS_BOUNDED,
        DEFRAGMENTATION_IS_SAFE_AND_USEFUL,
        WAIT_HAS_A_CAUSE,
        SNAPSHOT_RAISES_NO_LASTING_ALARM,
        SNAPSHOT_RAISES_NO_EARLY_ALARM,
        SNAPSHOT_WAIT_IS_BOUNDED,
        SNAPSHOT_EXCESS_IS_BOUNDED
    }

    @Test
    void onlyAFullStoreRaisesTheAlarm() {
        for (Engine engine : Engine.values()) {
            for (boolean leads : new boolean[] {true, false}) {
                applied.clear();
                TestSeed.forEach(2000, seed -> new Model(engine, leads, new SplittableRandom(seed)).run());
                assertThat(applied)
                        .as("rules that applied to %s, leader: %s", engine, leads)
                        .containsOnlyKeys(Stream.concat(
                                        Arrays.stream(Promise.values()).map(Promise::name),
                                        Arrays.stream(Step.values())
                                                .filter(step -> !leads || step != Step.AWAIT_LEADER)
                                                .map(Step::name))
                                .toList());
            }
        }
    }

    private final class Model {
        private final Engine engine;
        private final boolean leads;
        private final SplittableRandom random;
        private final boolean roomForCopy;
        private final boolean stuck; // defragmentations fail
        private final int snapshotTicksMax; // 0 without snapshots; the longest ones never end
        private final Deque<Integer> snapshotEnds = new ArrayDeque<>(); // ticks, for the oldest snapshot first
        private final boolean otherWriters; // clients of other members, which do not wait for this one
        private final int costPerByte;
        private long rows;
        private long history; // part of the rows
        private long unused;
        private long unflushed; // removed rows and their deletions, which still count as used
        private long copy;
        private int compactionTicks;
        private int defragmentationTicks;
        private int defragmentations;
        private boolean compacted;
        private boolean hadMargin;
        private boolean tried; // has defragmented since the oldest snapshot opened and since the last compaction

        // Since the store has reached its quota.
        private long leastSize = Long.MAX_VALUE;
        private long written;
        private boolean waited;
        private long snapshotSeconds;

        Model(Engine engine, boolean leads, SplittableRandom random) {
            this.engine = engine;
            this.leads = leads;
            this.random = random;
            roomForCopy = random.nextInt(6) > 0;
            stuck = random.nextInt(4) == 0;
            snapshotTicksMax = random.nextBoolean() ? 0 : 5 << random.nextInt(8);
            otherWriters = random.nextBoolean();
            costPerByte = 1 + random.nextInt(4);
            compacted = random.nextBoolean();
            long size = QUOTA - 1 - upTo(15, QUOTA);
            unused = compacted ? upTo(50, size) : 0;
            rows = size - unused;
            history = upTo(100, rows);
        }

        private long upTo(int percent, long bytes) {
            return bytes * random.nextInt(percent + 1) / 100;
        }

        private long size() {
            return rows + unused + unflushed + copy;
        }

        private boolean busy() {
            return compactionTicks + defragmentationTicks > 0;
        }

        private boolean pinned() {
            return !snapshotEnds.isEmpty();
        }

        private void readSnapshots(int tick) {
            tried &= pinned() && snapshotEnds.element() > tick;
            snapshotEnds.removeIf(end -> end <= tick);
            if (snapshotTicksMax > 0 && random.nextInt(8) == 0) {
                snapshotEnds.add(tick + 1 + random.nextInt(snapshotTicksMax));
            }
            snapshotSeconds += pinned() || snapshotSeconds > 0 ? TICK_SECONDS : 0;
            if (pinned()) {
                compacted = true;
                defragmentations = 0;
            }
        }

        void run() {
            long bytes = WRITE_MAX >> random.nextInt(8);
            for (int tick = 0; tick < 100; tick++) {
                maintain();
                readSnapshots(tick);
                hadMargin |= leads && compactionTicks == 0 && size() < QUOTA - QUOTA / 16;
                leastSize = Math.min(leastSize, size());
                long cost = otherWriters ? 0 : bytes * costPerByte;
                Step step = SpaceRule.next(
                        new SpaceRule.Store(QUOTA, size(), rows + unflushed, cost, busy(), compacted, hadMargin),
                        new SpaceRule.Attempts(
                                size() - leastSize,
                                written * costPerByte,
                                defragmentations,
                                roomForCopy,
                                !leads && !waited,
                                Snapshot.of(pinned(), tried),
                                snapshotSeconds));
                applied.merge(step.name(), 1, Integer::sum);
                boolean raises = step.name().startsWith("RAISE");
                check(step, raises, cost);
                if (raises) {
                    return;
                }
                follow(step, bytes);
            }
        }

        private void follow(Step step, long bytes) {
            if (step == Step.ADMIT || otherWriters) {
                rows += bytes;
                history += upTo(100, bytes);
                written += bytes;
                unused -= engine == Engine.ROCKSDB || stuck || pinned() ? 0 : Math.min(unused, upTo(100, bytes));
                unused += engine != Engine.ROCKSDB && pinned() ? upTo(500, bytes) : 0; // replaced pages
            }
            waited |= step == Step.AWAIT_LEADER;
            if (step == Step.DEFRAGMENT) {
                defragmentations += pinned() ? 0 : 1;
                tried = pinned();
                defragmentationTicks = 1 + random.nextInt(WORK_TICKS_MAX / 3);
            } else if (step == Step.ADMIT) {
                leastSize = Long.MAX_VALUE;
                written = 0;
                waited = false;
                snapshotSeconds = 0;
            }
        }

        private void maintain() {
            if (compactionTicks > 0) {
                long removed = history / compactionTicks--;
                rows -= removed;
                history -= removed;
                unflushed += removed + upTo(engine.deletionPercent, removed);
                if (compactionTicks == 0) {
                    unused += unflushed;
                    unflushed = 0;
                    tried = false;
                    defragmentations = 0;
                }
            } else if (random.nextInt(25) == 0) {
                compactionTicks = 1 + random.nextInt(WORK_TICKS_MAX);
                compacted = true;
                hadMargin = false;
            }
            if (defragmentationTicks > 0) {
                copy = --defragmentationTicks == 0 ? 0 : Math.max(copy, upTo(engine.copyPercent, rows));
                // With bbolt, a snapshot keeps the replaced file, which does not count.
                if (defragmentationTicks == 0 && !stuck && (!pinned() || engine == Engine.BBOLT)) {
                    unused = otherWriters ? upTo(engine.leftPercent, unused) : 0;
                }
            } else if (random.nextInt(50) == 0) {
                defragmentationTicks = 1 + random.nextInt(WORK_TICKS_MAX);
            }
        }

        private void check(Step step, boolean raises, long cost) {
            boolean over = size() + cost >= QUOTA;
            boolean fits = rows + cost < QUOTA;
            boolean flooded = written * costPerByte > QUOTA / 4 && size() - leastSize > QUOTA / 4;
            boolean worthFreeing = unused > QUOTA / 16 ? defragmentations < 3 : defragmentations == 0 && !hadMargin;
            boolean held = over && !busy() && fits && worthFreeing && pinned();
            boolean late = snapshotSeconds >= 300;
            boolean swollen = written > 0 && size() - leastSize > QUOTA / 4;
            boolean canFree = !busy() && fits && roomForCopy && worthFreeing && !tried && !(held && (late || swollen));
            require(Promise.SNAPSHOT_RAISES_NO_LASTING_ALARM, held, !raises || step == Step.RAISE_SNAPSHOT_OPEN);
            require(Promise.SNAPSHOT_RAISES_NO_EARLY_ALARM, held && !late && !swollen, !raises);
            require(Promise.SNAPSHOT_WAIT_IS_BOUNDED, held && late, raises);
            require(Promise.SNAPSHOT_EXCESS_IS_BOUNDED, held && swollen, raises);
            require(Promise.WAIT_HAS_A_CAUSE, step == Step.AWAIT_SNAPSHOT, held && !canFree);
            require(Promise.COMPACTION_RAISES_NO_ALARM, over && compactionTicks > 0 && !flooded, !raises);
            require(Promise.DEFRAGMENTATION_RAISES_NO_ALARM, over && defragmentationTicks > 0 && !flooded, !raises);
            require(Promise.UNUSED_SPACE_RAISES_NO_ALARM, over && canFree, !raises);
            require(Promise.FULL_STORE_RAISES_THE_ALARM, !busy() && !fits, raises);
            require(Promise.ADMITTED_WRITE_FITS, step == Step.ADMIT || !over, step == Step.ADMIT && !over);
            require(Promise.EXCESS_IS_BOUNDED, over && busy() && flooded, raises);
            require(Promise.DEFRAGMENTATION_IS_SAFE_AND_USEFUL, step == Step.DEFRAGMENT, canFree && (leads || waited));
            require(Promise.WAIT_HAS_A_CAUSE, step == Step.AWAIT_MAINTENANCE, busy());
            require(Promise.WAIT_HAS_A_CAUSE, step == Step.AWAIT_LEADER, !leads && !waited);
        }

        private void require(Promise promise, boolean applies, boolean holds) {
            if (applies) {
                applied.merge(promise.name(), 1, Integer::sum);
                if (!holds) {
                    throw new AssertionError(
                            promise + " on " + engine + ", leader: " + leads + ", size " + size() + ", rows " + rows);
                }
            }
        }
    }
}
