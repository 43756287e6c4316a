/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** A leader that keeps two entries in memory serves member 3 from its disk. Each entry counts as 4 MiB there. */
class OldEntriesTest {
    private long storeBytes = 1L << 30;
    private long spareBytes = Long.MAX_VALUE;
    private int snapshots;
    private final ManualCluster cluster = new ManualCluster(
            3,
            false,
            new LogLimits(8, 1 << 20, 2, 1, 1 << 20, 1, 1 << 20, new LogRoom(() -> storeBytes, () -> spareBytes)));

    OldEntriesTest() {
        cluster.elect(1);
    }

    private static boolean without3(Message message) {
        return message.to() != 3 && message.from() != 3;
    }

    /** Writes one entry per tick. */
    private void write(int count, Predicate<Message> wanted) {
        for (int i = 0; i < count; i++) {
            cluster.life(1).clients().write(cluster.node(1), 1);
            tick(wanted);
        }
    }

    private void tick(Predicate<Message> wanted) {
        cluster.tick(1, 1);
        cluster.settle(message -> {
            snapshots += message.type() == MessageType.SNAPSHOT ? 1 : 0;
            return wanted.test(message);
        });
    }

    private long entriesOnDisk() {
        return cluster.get(1).disk().lastIndex() + 1 - cluster.get(1).disk().firstIndex();
    }

    private void assertCatchesUpWith(int snapshotCount) {
        write(30, message -> true);
        assertThat(cluster.get(3).store().latest())
                .isEqualTo(cluster.get(1).store().latest());
        assertThat(snapshots).isEqualTo(snapshotCount);
        assertThat(entriesOnDisk()).as("entries that no one needs are released").isLessThan(60);
    }

    @Test
    void needsNoSnapshotAfterAnAbsence() {
        write(200, OldEntriesTest::without3);
        assertThat(cluster.node(1).retainedEntries()).isLessThan(5);
        assertCatchesUpWith(0);
    }

    @Test
    void needsNoSnapshotAfterALateMessageOfAnEarlierTerm() {
        write(50, message -> true);
        List<Message> late = new ArrayList<>();
        write(1, message -> message.to() != 3 || !late.add(message));
        for (long leader = 1; leader <= 2; leader++) {
            cluster.node(leader).transferLeadership(3 - leader);
            cluster.settle(message -> message.from() != 3);
        }
        assertThat(cluster.core(3).leaderId()).isEqualTo(1);

        cluster.inFlight().addAll(late);

        assertCatchesUpWith(0);
    }

    @Test
    void needsOneSnapshotHoweverLongItTakes() {
        write(300, OldEntriesTest::without3);
        List<Message> transfer = new ArrayList<>();
        Predicate<Message> holdsSnapshot = message -> message.type() != MessageType.SNAPSHOT || !transfer.add(message);

        write(200, holdsSnapshot);
        cluster.inFlight().addAll(transfer);
        cluster.deliver(message -> true);

        assertThat(cluster.node(1).retainedEntries()).isLessThan(5);
        assertCatchesUpWith(1);
    }

    @Test
    void keepsNoMoreThanTheSizeOfTheStore() {
        write(300, OldEntriesTest::without3);
        assertThat(entriesOnDisk()).isLessThan(60);
        assertCatchesUpWith(1);
    }

    @Test
    void prefersASnapshotThatIsMuchSmallerThanTheLog() {
        storeBytes = 1 << 20;
        write(50, OldEntriesTest::without3);
        assertCatchesUpWith(1);
    }

    @Test
    void sendsAShortLogHoweverSmallTheStoreIs() {
        storeBytes = 1 << 20;
        write(20, OldEntriesTest::without3);
        assertCatchesUpWith(0);
    }

    @Test
    void sendsTheLogAfterASnapshotHoweverSmallTheStoreIs() {
        storeBytes = 1 << 20;
        write(50, OldEntriesTest::without3);
        List<Message> transfer = new ArrayList<>();

        write(50, message -> message.type() != MessageType.SNAPSHOT || !transfer.add(message));
        cluster.inFlight().addAll(transfer);
        cluster.deliver(message -> true);

        assertCatchesUpWith(1);
    }

    @Test
    void releasesTheEntriesWithoutAWriteWhenTheDiskFills() {
        write(100, OldEntriesTest::without3);
        assertThat(entriesOnDisk()).isGreaterThanOrEqualTo(100);

        spareBytes = 100 << 20;
        tick(OldEntriesTest::without3);
        tick(OldEntriesTest::without3);

        assertThat(entriesOnDisk()).isLessThan(60);
        assertCatchesUpWith(1);
    }

    /** Each snapshot arrives, and then only one append in forty ticks does. */
    @Test
    void sendsNoEndlessSnapshotsToASlowFollower() {
        storeBytes = 0;
        write(100, OldEntriesTest::without3);
        int[] appends = {0};
        for (int i = 0; i < 3000; i++) { // five minutes
            appends[0] = i % 40 == 0 ? 1 : appends[0];
            write(1, message -> message.to() != 3 || message.entries().isEmpty() || appends[0]-- > 0);
        }
        assertThat(snapshots).isBetween(2, 4);

        snapshots = 0;
        for (int i = 0; i < 50; i++) {
            tick(message -> true);
        }
        assertThat(snapshots).as("the writes have ended").isEqualTo(1);
    }
}
