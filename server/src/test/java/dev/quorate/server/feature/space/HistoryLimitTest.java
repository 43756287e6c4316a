/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DowngradeInfo;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.mvcc.Gaps;
import dev.quorate.spi.Store;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The documented rules of retention, in virtual time. */
class HistoryLimitTest {
    private static final long MIB = 1 << 20;

    private long revision = 1;
    private long compacted;
    private Gaps gaps = Gaps.NONE;
    private long sizeBytes;
    private long revisionBytes = MIB / 16; // in the history from before a start
    private long quotaBytes = 2048 * MIB;
    private long nanos;
    private final MemoryShare keys = new MemoryShare(9 * MIB);
    private boolean alone = true;
    private boolean shortLived;
    private boolean leads = true;
    private HistoryLimit limit = start();

    private HistoryLimit start() {
        return start(new HistoryLimit.State());
    }

    /** Replaces the member inside its process. */
    private void restart() {
        limit.close();
        limit = start(limit.state);
    }

    private HistoryLimit start(HistoryLimit.State state) {
        HistoryLimit.Host host = new HistoryLimit.Host() {
            @Override
            public boolean isAlone() {
                return alone;
            }

            @Override
            public boolean isShortLived() {
                return shortLived;
            }

            @Override
            public long compactRevision() {
                return compacted;
            }

            @Override
            public long revisionBefore(long bytes) {
                long revisions = bytes / revisionBytes;
                return revisions < gaps.count(compacted, revision) ? gaps.back(revision, revisions) : 0;
            }

            @Override
            public Gaps gaps() {
                return gaps;
            }

            @Override
            public void compacted(long done, String reason) {}
        };
        return new HistoryLimit(
                fake(Kv.class, this::compact),
                fake(Maintenance.class, none -> status()),
                () -> nanos,
                keys,
                host,
                state);
    }

    private static <T> T fake(Class<T> port, Function<Object[], Object> answer) {
        return port.cast(Proxy.newProxyInstance(
                port.getClassLoader(),
                new Class<?>[] {port},
                (proxy, method, arguments) -> CompletableFuture.completedFuture(answer.apply(arguments))));
    }

    private Object compact(Object[] arguments) {
        compacted = ((CompactionRequest) arguments[0]).revision();
        return compacted;
    }

    private StatusResponse status() {
        ResponseHeader header = ResponseHeader.ofRevision(revision);
        long leader = leads ? header.memberId() : header.memberId() + 1;
        DowngradeInfo none = new DowngradeInfo(false, "");
        return new StatusResponse(
                header, "", sizeBytes, sizeBytes, quotaBytes, leader, 1, 1, 1, List.of(), false, "", none);
    }

    /** Adds to the history, and returns the compacted revision after the next check. */
    private long write(long revisions, long bytes) {
        revision += revisions;
        sizeBytes += bytes;
        limit.checkUnlessIdle(revision);
        return compacted;
    }

    private long pass(long seconds) {
        nanos += TimeUnit.SECONDS.toNanos(seconds);
        return write(0, 0);
    }

    /** Opens a list at revision 11, and then fills three generations. */
    private Store.Retention openList() {
        write(0, 0);
        write(10, 0);
        Store.Retention list = limit.state.retain();
        write(49_990, 0);
        write(50_000, 0);
        assertThat(write(50_000, 0)).isEqualTo(11);
        return list;
    }

    @Test
    void boundsTheHistoryIfNoInstanceSeesAWholeGeneration() {
        alone = false;
        shortLived = true;
        quotaBytes = 32 * MIB;
        revision = 22_000_000_000_000L;
        compacted = revision;
        for (int instances = 0; instances < 100; instances++) {
            limit = start();
            write(0, 0);
            write(16, MIB);
            sizeBytes = (revision - compacted) * MIB / 16;
            assertThat(sizeBytes).isBetween(MIB, 8 * MIB);
        }
    }

    @Test
    void keepsTheHistoryThatFollowsARaise() {
        write(0, 0);
        long raised = 22_000_000_000_000L;
        revision = raised;
        compacted = raised;
        assertThat(write(10, 0)).isEqualTo(raised);
        assertThat(write(49_999, 0)).isEqualTo(raised);
        assertThat(write(1, 0)).isEqualTo(raised + 10);
    }

    private long jump() {
        gaps = gaps.with(revision, revision + 1_000_000_000);
        return write(1_000_000_000, 0);
    }

    @Test
    void countsAJumpAsOneRevision() {
        write(10, 0);
        assertThat(jump()).isZero();
        assertThat(jump()).isZero();
        assertThat(write(49_997, 0)).isZero();
        assertThat(write(1, 0)).isEqualTo(11);
    }

    @ParameterizedTest
    @CsvSource({"true, 64, 199000", "false, 64, 150001", "true, 1, 150000"})
    void countsAnInheritedHistoryAcrossAJump(boolean single, long sizeMib, long expected) {
        alone = single;
        revision = 199_999;
        sizeBytes = sizeMib * MIB;
        jump();
        assertThat(write(1, 0)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 0, 0, 36", // a generation has 64 MiB
        "1984, 0, 92, 92", // an eighth of the free quota
        "1, 1, 0, 36",
        "1, 5, 100, 100" // an eighth of the free memory
    })
    void keepsOneGenerationOfAnInheritedHistory(long sizeMib, long keysMib, long atOnce, long afterAWrite) {
        alone = false;
        shortLived = true;
        revision = 100;
        revisionBytes = MIB;
        sizeBytes = sizeMib * MIB;
        keys.reservation().set(keysMib * MIB);
        assertThat(write(0, 0)).isEqualTo(atOnce);
        assertThat(write(1, 0)).isEqualTo(afterAWrite);
    }

    @Test
    void keepsTheLastFullGenerationOfRevisions() {
        write(0, 0);
        assertThat(write(50_000, 0)).isEqualTo(1);
        assertThat(write(49_999, 0)).isEqualTo(1);
        assertThat(write(1, 0)).isEqualTo(50_001);
    }

    @ParameterizedTest
    @CsvSource({"2048, 64", "90, 10"})
    void endsAGenerationAtAnEighthOfTheFreeQuotaOrAtItsLargestSize(long quotaMib, long generationMib) {
        quotaBytes = quotaMib * MIB;
        write(0, 0);
        assertThat(write(10, generationMib * MIB - 9)).isZero();
        assertThat(write(10, 9)).isEqualTo(1);
    }

    @Test
    void endsAGenerationAtAnEighthOfTheFreeMemoryForKeys() {
        write(0, 0);
        keys.reservation().set(MIB - 9);
        assertThat(write(10, 0)).isZero();
        keys.reservation().set(9);
        assertThat(write(10, 0)).isEqualTo(1);
    }

    @Test
    void discardsTheHistoryOfAFullStoreAfterItsLists() {
        Store.Retention list = openList();
        limit.discardBefore(revision);
        assertThat(pass(1)).isEqualTo(11);
        list.release();
        assertThat(pass(1)).isEqualTo(revision);
    }

    @Test
    void keepsNoGenerationThatIsLargeForTheQuota() {
        quotaBytes = 4 * MIB;
        write(0, 0);
        assertThat(write(1, MIB)).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"63, 50000", "64, 1000"})
    void keepsFewerRevisionsOfALargeStoreAtItsStart(long sizeMib, long kept) {
        assertThat(write(100_000, sizeMib * MIB)).isEqualTo(revision - kept);
    }

    @Test
    void discardsNothingAtAStartInACluster() {
        alone = false;
        assertThat(write(1_000_000, 500 * MIB)).isZero();
        assertThat(pass(60)).isZero();
    }

    @Test
    void boundsTheHistoryOfAClusterWhoseMembersRestartOften() {
        alone = false;
        for (int i = 0; i < 50; i++) {
            limit = start();
            long before = compacted;
            assertThat(write(0, 0)).isEqualTo(before);
            write(20_000, 0);
            assertThat(revision - compacted).isBetween(Math.min(revision, 50_000), 150_000L);
        }
    }

    /** The writes end generations by their count or by their size. */
    @ParameterizedTest
    @CsvSource({
        "true, false, 7000, 0",
        "true, false, 700, 9",
        "false, false, 7000, 0",
        "false, false, 700, 9",
        "false, true, 7000, 0",
        "false, true, 700, 9"
    })
    void compactsAsWithoutTheRestartsInsideAProcess(boolean single, boolean database, long revisions, long mib) {
        HistoryLimitTest steady = new HistoryLimitTest();
        for (HistoryLimitTest each : List.of(this, steady)) {
            each.alone = single;
            each.shortLived = database;
            each.write(0, 0);
        }
        for (int i = 0; i < 50; i++) {
            restart();
            assertThat(write(1, 0)).isEqualTo(steady.write(1, 0));
            assertThat(write(revisions, mib * MIB)).isEqualTo(steady.write(revisions, mib * MIB));
        }
        assertThat(compacted).isGreaterThan(revision / 2);
    }

    @Test
    void keepsTheRevisionOfAListThroughARestart() {
        Store.Retention list = openList();
        restart();
        assertThat(write(50_000, 0)).isEqualTo(11);
        list.release();
        assertThat(pass(0)).isEqualTo(150_001);
    }

    @Test
    void forgetsItsGenerationsAfterARejoinAtALowerRevision() {
        openList().release();
        restart();
        revision = 20;
        assertThat(write(1, 0)).isEqualTo(11);
        assertThat(write(50_000, 0)).isEqualTo(21);
    }

    @Test
    void leavesCompactionToTheLeaderAndMakesUpForItWhenElected() {
        alone = false;
        leads = false;
        write(0, 0);
        for (int generation = 0; generation < 3; generation++) {
            assertThat(write(10, 64 * MIB)).isZero();
        }
        leads = true;
        assertThat(pass(1)).isZero();
        assertThat(write(1, 0)).isEqualTo(11);
    }

    @Test
    void catchesUpWhenAListHasEnded() {
        openList().release();
        assertThat(pass(0)).isEqualTo(100_001);
    }

    @Test
    void waitsForAListUntilItIsNotReadForAMinute() {
        Store.Retention list = openList();
        for (int i = 0; i < 10; i++) {
            list.renew(11);
            assertThat(pass(59)).isEqualTo(11);
        }
        assertThat(pass(59)).isEqualTo(11);
        assertThat(pass(1)).isEqualTo(100_001);
    }

    @Test
    void givesAListAtMostHalfOfTheFreeQuota() {
        Store.Retention list = openList();
        while (write(1, 16 * MIB) == 11 && sizeBytes < quotaBytes) {
            list.renew(11);
        }
        assertThat(sizeBytes).isBetween(quotaBytes * 45 / 100, quotaBytes / 2);
    }
}
