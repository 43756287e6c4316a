/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.member.app.TestMember;
import dev.quorate.raft.spi.PeerCallException.Reason;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Operations that only the leader can execute: where they run, and after which errors they are retried. */
class LeaderCallsTest {
    private final TestMember test = new TestMember(voter(1), voter(2));
    private final LeaderCalls calls = test.leaderCalls();
    private CompletableFuture<String> local = CompletableFuture.completedFuture("local");
    private int localRuns;

    @AfterEach
    void stop() {
        test.close();
    }

    private CompletableFuture<String> run(boolean idempotent) {
        return calls.run(new LeaderCalls.Task<>(
                () -> {
                    localRuns++;
                    return local;
                },
                "operation",
                Bytes.EMPTY,
                Bytes::toUtf8,
                text -> text.equals("final error")
                        ? Optional.of(CompletableFuture.completedFuture("final result"))
                        : Optional.empty(),
                idempotent));
    }

    @Test
    void runsLocallyOnTheLeader() {
        test.log.lead(1);
        assertThat(get(run(true))).isEqualTo("local");
        assertThat(test.peers.asked).isEmpty();
    }

    @Test
    void callsTheLeaderFromAFollower() {
        test.log.lead(2);
        test.peers.answer(Bytes.utf8("remote"));
        assertThat(get(run(true))).isEqualTo("remote");
        assertThat(localRuns).isZero();
    }

    @Test
    void doesNotRetryAFinalErrorOfTheLeader() {
        test.log.lead(2);
        test.peers.fail(Reason.REFUSED, "final error");
        assertThat(get(run(true))).isEqualTo("final result");
        assertThat(test.peers.asked).hasSize(1);
    }

    @Test
    void retriesOtherErrorsOfTheLeader() {
        test.log.lead(2);
        test.peers
                .fail(Reason.UNREACHABLE, "")
                .fail(Reason.REFUSED, "other error")
                .answer(Bytes.utf8("remote"));
        assertThat(get(run(true))).isEqualTo("remote");
        assertThat(test.peers.asked).hasSize(3);
    }

    @Test
    void callsTheNewLeaderIfLeadershipWasLost() {
        test.log.lead(1);
        CompletableFuture<String> pending = new CompletableFuture<>();
        local = pending;
        CompletableFuture<String> result = run(true);
        test.peers.answer(Bytes.utf8("remote"));
        test.log.lead(2);
        pending.completeExceptionally(EtcdError.NOT_LEADER.exception());
        assertThat(get(result)).isEqualTo("remote");
        assertThat(localRuns).isOne();
    }

    @Test
    void doesNotRetryOtherLocalErrors() {
        test.log.lead(1);
        local = CompletableFuture.failedFuture(EtcdError.MEMBER_NOT_FOUND.exception());
        fails(run(true), EtcdError.MEMBER_NOT_FOUND);
        assertThat(localRuns).isOne();
    }

    /** The outcome of a call that timed out is unknown, so only an idempotent operation has time for a second one. */
    @Test
    void limitsTheTimeoutOfIdempotentCallsOnly() {
        test.log.lead(2);
        test.peers.answer(Bytes.EMPTY).answer(Bytes.EMPTY);
        get(run(true));
        get(run(false));
        assertThat(test.peers.timeoutsMillis)
                .containsExactly(1000 + TestMember.ELECTION_MILLIS, 5000 + 2 * TestMember.ELECTION_MILLIS);
    }

    @Test
    void failsAfterTheMemberHasStopped() {
        test.log.lead(1);
        test.member.stop();
        fails(run(true), EtcdError.STOPPED);
    }
}
