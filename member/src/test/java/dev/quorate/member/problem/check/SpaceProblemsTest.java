/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.problem.StoreSpace;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.member.app.TestMember;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Pools;
import dev.quorate.server.config.Flags;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SpaceProblemsTest {
    private static final int QUOTA_BYTES = 1 << 20;

    private final Queue<Runnable> estimates = new ArrayDeque<>();

    /** Each reading takes a second, so the pause after an estimate outlasts the test. */
    private final Clock clock = new Clock() {
        private long seconds;

        @Override
        public long monotonicNanos() {
            return TimeUnit.SECONDS.toNanos(++seconds);
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    };

    @Test
    void blamesTheHistoryAsSoonAsTheKeysAreDeleted() {
        try (TestMember test = member()) {
            SpaceProblems space = checkOf(test);
            fill(test, "/old/");
            detailsOf(space);
            assertThat(space.problems()).singleElement().matches(ProblemCode.QUOTA_KEYS::is);

            TestMember.get(
                    test.services().kv().deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("/old/")))));

            assertThat(detailsOf(space)).containsExactly("");
            assertThat(space.problems()).singleElement().matches(ProblemCode.HISTORY_LARGE::is);
        }
    }

    @Test
    void namesNoPrefixFromBeforeTheStoreWasEmptiedAndFilledAgain() {
        try (TestMember test = member()) {
            SpaceProblems space = checkOf(test);
            fill(test, "/old/");
            assertThat(detailsOf(space)).containsExactly("");
            assertThat(detailsOf(space)).containsExactly("\"/old/\" has about 100 % of the bytes");

            var kv = test.services().kv();
            TestMember.get(kv.deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("/old/")))));
            TestMember.get(
                    kv.compact(new CompactionRequest(test.member.state().store().revision(), true)));
            assertThat(detailsOf(space)).isEmpty();
            fill(test, "/new/");

            assertThat(detailsOf(space)).containsExactly("");
            assertThat(detailsOf(space)).containsExactly("\"/new/\" has about 100 % of the bytes");
        }
    }

    @Test
    void countsAndSamplesTheHistoryAcrossJumps() {
        try (TestMember test = member()) {
            jump(test, 22_000_000_000_000L);
            fill(test, "/old/");
            TestMember.get(
                    test.services().kv().deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("/old/")))));
            jump(test, 23_000_000_000_000L);
            SpaceProblems space = checkOf(test);
            detailsOf(space);
            assertThat(space.problems())
                    .singleElement()
                    .asString()
                    .contains(": 12 revisions for 0 keys", "\"/old/\" has about 100 % of the written bytes");
        }
    }

    @Test
    void sendsAnInstanceWithoutAPortToATemporaryServerWhichCannotDefragmentIt() {
        Problem history = ProblemCode.HISTORY_LARGE.of("").withRemedy(StoreSpace.compaction(7));
        for (Problem one : List.of(history, ProblemCode.ALARMS_NOSPACE.of(""), ProblemCode.QUOTA_KEYS.of(""))) {
            assertThat(MemberProblems.forInstance(one, false))
                    .contains("temporary quorated")
                    .doesNotContain("defrag");
            assertThat(MemberProblems.forInstance(one, true)).doesNotContain("temporary");
        }
        assertThat(MemberProblems.forInstance(ProblemCode.QUOTA_FRAGMENTED.of(""), false))
                .doesNotContain("quoratectl");
    }

    @Test
    void sendsAMemberWithoutAPortToItsServices() {
        Problem history = ProblemCode.HISTORY_LARGE.of("").withRemedy(StoreSpace.compaction(7));
        assertThat(MemberProblems.forMember(history, false)).contains("services()", "listen-client-urls");
        assertThat(MemberProblems.forMember(history, true)).isEqualTo(history.remedy());
    }

    private static void jump(TestMember test, long target) {
        var state = test.member.state();
        WriteBatch batch = new WriteBatch();
        synchronized (test.log) { // the leader's timer applies the cluster version meanwhile
            state.store().writer().begin(batch);
            state.store().writer().jump(target);
            state.engine().write(batch, test.member.applyParts().applier().appliedIndex());
            state.store().writer().publish();
        }
    }

    private static TestMember member() {
        TestMember test = new TestMember(config -> config.with(Flags.QUOTA_BACKEND_BYTES, QUOTA_BYTES), voter(1));
        test.log.lead(1);
        return test;
    }

    @SuppressWarnings("NullAway") // the check needs only the clock, one pool and the memory
    private SpaceProblems checkOf(TestMember test) {
        Pools pools = new Pools(null, null, null, estimates::add, null);
        Environment environment =
                new Environment(clock, Metrics.NONE, null, pools, null, null, null, null, MemoryBudget.ofJvm(), null);
        return new SpaceProblems(test.member.state(), () -> "", environment, () -> 1L << 40, 0);
    }

    private static void fill(TestMember test, String prefix) {
        Bytes value = Bytes.wrap(new byte[QUOTA_BYTES / 10]);
        for (int i = 0; i < 9; i++) {
            TestMember.get(test.services().kv().put(PutRequest.of(Bytes.utf8(prefix + i), value)));
        }
    }

    /** Polls the check, and then runs the estimate that it has started. */
    private List<String> detailsOf(SpaceProblems space) {
        List<String> details = space.problems().stream().map(Problem::details).toList();
        while (!estimates.isEmpty()) {
            estimates.remove().run();
        }
        return details;
    }
}
