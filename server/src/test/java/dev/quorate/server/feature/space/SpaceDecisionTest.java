/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.space.SpaceDecision.Step;
import dev.quorate.server.feature.space.SpaceUsage.Work;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decision by examples, and in a model of members with disks, in which a round takes a second. */
class SpaceDecisionTest {
    private static final long MIB = 1 << 20;

    private static SpaceUsage usage(long sizeMib, long usedMib, long freeMib) {
        return new SpaceUsage(sizeMib * MIB, usedMib * MIB, 1024 * MIB, freeMib * MIB, 256 * MIB, 7, Work.NONE, false);
    }

    @ParameterizedTest
    @CsvSource({
        "200, 99, 9000, false, DEFRAGMENT",
        "200, 100, 9000, false, NOTHING", // only half
        "64, 0, 9000, false, DEFRAGMENT",
        "63, 0, 9000, false, NOTHING",
        "900, 400, 700, false, NOTHING", // the copy would enter the reserve
        "1024, 900, 9000, false, NOTHING",
        "1024, 900, 9000, true, DEFRAGMENT",
        "1024, 1000, 9000, true, STAY_FULL",
        "1024, 900, 900, true, STAY_FULL", // no room for the copy
        "900, 900, 9000, true, CLEAR_ALARM",
        "700, 700, 255, true, STAY_FULL",
        "700, 500, 255, true, CLEAR_ALARM", // the store has room inside
        "700, 100, 255, true, DEFRAGMENT",
        "700, 500, 127, true, STAY_FULL"
    })
    void decidesForOneMember(long size, long used, long free, boolean alarm, Step expected) {
        var members = new TreeMap<>(Map.of(1L, usage(size, used, free)));
        assertThat(SpaceDecision.of(members, 1, alarm).step()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"7, NONE, true", "6, NONE, false", "7, COMPACTING, false"})
    void discardsHistoryOnlyForAFollowerThatHasFinishedTheLastCompaction(long compacted, Work work, boolean expected) {
        SpaceUsage leader = usage(10, 10, 9000);
        SpaceUsage full = new SpaceUsage(MIB, MIB, 1024 * MIB, 9000 * MIB, 0, compacted, work, true);
        assertThat(SpaceDecision.needsCompaction(List.of(leader, full), leader, false))
                .isEqualTo(expected);
    }

    @Test
    void encodesAUsageWithoutAQuota() {
        SpaceUsage usage = new SpaceUsage(5, 4, -1, Volume.UNLIMITED_BYTES, 0, -1, Work.DEFRAGMENTING, true);
        assertThat(SpaceUsage.decode(usage.encode())).isEqualTo(usage);
    }

    @Test
    void keepsItsRulesAndRecoversAfterADeletion() {
        int alarms = 0;
        int defragmentations = 0;
        for (long seed : TestSeed.range(100).toArray()) {
            Model model = new Model(seed);
            try {
                model.run();
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
            alarms += model.alarms;
            defragmentations += model.defragmentations;
        }
        assertThat(alarms).isGreaterThan(100);
        assertThat(defragmentations).isGreaterThan(100);
    }

    /** A member whose engine reuses unused space, and copies its rows to defragment. */
    private static final class Node {
        final DefragBackoff backoff = new DefragBackoff();
        long id;
        long disk;
        long size;
        long used;
        long compacted;
        int compactionRounds;
        int defragmentationRounds;
        boolean inContact = true;
        boolean ignored; // the alarm has ended without it, so nothing protects its disk

        long free() {
            return disk - size - (defragmentationRounds > 0 ? used : 0);
        }
    }

    private static final class Model {
        final Random random;
        final List<Node> nodes = new ArrayList<>();
        final long quota;
        final int overheadPercent; // that no defragmentation frees
        Node leader;
        long live;
        long compacted;
        long nanos;
        boolean alarm;
        int alarms;
        int defragmentations;

        Model(long seed) {
            random = new Random(seed);
            quota = (64 + random.nextInt(1000)) * MIB;
            overheadPercent = random.nextInt(3) * 15;
            for (int count = 1 + 2 * random.nextInt(3); nodes.size() < count; ) {
                Node node = new Node();
                node.id = nodes.size() + 1L;
                node.disk = (256 + random.nextInt(4000)) * MIB;
                nodes.add(node);
            }
            leader = nodes.get(0);
        }

        void run() {
            for (int i = 0; i < 300; i++) {
                Node any = nodes.get(random.nextInt(nodes.size()));
                switch (random.nextInt(40)) {
                    case 0 -> delete(random.nextInt(101));
                    case 1 -> leader = any.inContact ? any : leader;
                    case 2 -> any.inContact = any.equals(leader) || !any.inContact;
                    default -> write(random.nextInt(16));
                }
                round();
            }
            nodes.forEach(node -> node.inContact = true);
            write(10_000);
            int before = defragmentations;
            rounds(1000);
            assertThat(defragmentations - before).as("fruitless attempts").isLessThanOrEqualTo(11 * nodes.size());
            delete(100);
            rounds(10 + 6 * nodes.size());
            assertThat(alarm).as("alarm of an empty store").isFalse();
        }

        SpaceUsage usage(Node node) {
            long reserve = Math.min(node.disk / 4, 1024 * MIB);
            SpaceUsage usage =
                    new SpaceUsage(node.size, node.used, quota, node.free(), reserve, node.compacted, Work.NONE, false);
            if (node.defragmentationRounds > 0) {
                return usage.with(Work.DEFRAGMENTING);
            } else if (node.compactionRounds > 1) { // in its first round, it has not even applied the compaction
                return usage;
            } else if (node.compactionRounds > 0) {
                return usage.with(Work.COMPACTING);
            }
            return node.backoff.lasts(usage, alarm, nanos) ? usage.with(Work.BACKING_OFF) : usage;
        }

        void write(int mib) {
            for (int i = 0; i < mib && !alarm; i++) {
                live += MIB;
                for (Node node : nodes) {
                    node.used += MIB;
                    node.size = Math.max(node.size, node.used);
                    alarm |= node.size >= quota || usage(node).isDiskFull();
                }
                if (alarm) {
                    alarms++;
                    nodes.forEach(node -> node.backoff.reset());
                }
            }
        }

        void delete(int percent) {
            live -= live * percent / 100;
            compacted++;
            nodes.forEach(node -> node.compactionRounds = node.equals(leader) ? 1 : 1 + random.nextInt(4));
        }

        void rounds(int count) {
            for (int i = 0; i < count; i++) {
                round();
            }
        }

        void round() {
            nanos += TimeUnit.SECONDS.toNanos(1);
            SortedMap<Long, SpaceUsage> usages = new TreeMap<>();
            for (Node node : nodes) {
                advance(node);
                if (node.inContact) {
                    usages.put(node.id, usage(node));
                }
            }
            SpaceDecision decision = SpaceDecision.of(usages, leader.id, alarm);
            List<Node> reached = nodes.stream().filter(node -> node.inContact).toList();
            if (decision.step() == Step.DEFRAGMENT) {
                defragment(nodes.get((int) decision.memberId() - 1), reached);
            } else if (decision.step() == Step.CLEAR_ALARM) {
                assertThat(reached)
                        .allMatch(
                                node -> node.size + MIB < quota && !usage(node).isDiskFull());
                alarm = false;
                nodes.forEach(node -> node.ignored |= !node.inContact);
            }
        }

        void advance(Node node) {
            if (node.compactionRounds > 0 && --node.compactionRounds == 0) {
                node.used = live;
                node.compacted = compacted;
            }
            if (node.defragmentationRounds > 0 && --node.defragmentationRounds == 0) {
                node.size = Math.min(node.size, node.used + node.used * overheadPercent / 100);
                node.backoff.start(usage(node), nanos);
            }
            while (node.ignored && node.free() < node.disk / 16) {
                node.disk *= 2; // by an operator
            }
            if (node.free() <= 0) {
                throw new AssertionError("the disk of member " + node.id + " is full");
            }
        }

        void defragment(Node node, List<Node> reached) {
            assertThat(reached).contains(node).allMatch(other -> other.defragmentationRounds == 0);
            assertThat(alarm || (node.size > 2 * node.used && node.size - node.used >= 64 * MIB))
                    .as("has a reason")
                    .isTrue();
            if (node.equals(leader)) {
                assertThat(reached)
                        .filteredOn(other -> !other.equals(leader))
                        .allMatch(other -> other.compacted >= node.compacted)
                        .noneMatch(other -> SpaceDecision.isDue(usage(other), alarm));
            }
            node.defragmentationRounds = 1 + random.nextInt(4);
            defragmentations++;
        }
    }
}
