/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Runs operations that only the leader can execute: locally if this member is the leader, otherwise by a call to the
 * leader. Retries until the operation succeeds or the request times out. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/v3_server.go}, {@code LeaseRenew}.
 */
@API(status = API.Status.INTERNAL)
public final class LeaderCalls {
    private static final long RETRY_MILLIS = 50;

    private final PeerCalls calls;
    private final LeaderTracker leaders;
    private final Membership membership;
    private final AsyncDelays delays;
    private final Clock clock;
    private final BooleanSupplier stopped;
    private final long memberId;
    private final long timeoutNanos;
    private final long callNanos;

    public LeaderCalls(
            Membership membership, Replication replication, AsyncDelays delays, Clock clock, MemberSettings settings) {
        this.membership = membership;
        this.calls = replication.calls();
        this.leaders = replication.leaders();
        this.stopped = replication.proposals()::isStopped;
        this.delays = delays;
        this.clock = clock;
        this.memberId = settings.memberId();
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(settings.requestTimeoutMillis());
        this.callNanos = TimeUnit.MILLISECONDS.toNanos(1000 + settings.electionMillis());
    }

    /**
     * Operation for the leader.
     *
     * @param local executes the operation on this member; fails with {@code NOT_LEADER} or {@code NOT_PRIMARY_LESSOR}
     *     if this member is not the leader, and then the operation is retried
     * @param name name of the peer call
     * @param request encoded request of the peer call
     * @param decode decodes the response of the peer call
     * @param finalResult maps the error text of the leader to the result of the operation; empty to retry
     * @param idempotent whether the operation may be retried while the outcome of a call is unknown
     */
    public record Task<T>(
            Supplier<CompletableFuture<T>> local,
            String name,
            Bytes request,
            Function<Bytes, T> decode,
            Function<String, Optional<CompletableFuture<T>>> finalResult,
            boolean idempotent) {}

    /**
     * Runs an operation. Fails with {@code TIMEOUT} when the request timeout expires, or with {@code NO_LEADER} if no
     * leader is known at that time.
     */
    public <T> CompletableFuture<T> run(Task<T> task) {
        return run(task, null);
    }

    /**
     * Runs an operation whose call the leader may not know.
     *
     * @param fallback replaces the operation if the leader has no handler for its call; null to retry
     */
    public <T> CompletableFuture<T> run(Task<T> task, @Nullable Task<T> fallback) {
        return attempt(task, fallback, clock.monotonicNanos() + timeoutNanos);
    }

    private <T> CompletableFuture<T> attempt(Task<T> task, @Nullable Task<T> fallback, long deadlineNanos) {
        long remainingNanos = deadlineNanos - clock.monotonicNanos();
        long leader = leaders.leaderId();
        boolean known = membership.member(leader) != null;
        if (stopped.getAsBoolean()) {
            return CompletableFuture.failedFuture(EtcdError.STOPPED.exception());
        } else if (remainingNanos <= 0) {
            return CompletableFuture.failedFuture((known ? EtcdError.TIMEOUT : EtcdError.NO_LEADER).exception());
        } else if (leader == memberId) {
            return task.local()
                    .get()
                    .exceptionallyCompose(failure -> isNotLeader(failure) || hasLeaderChanged(failure)
                            ? retry(task, fallback, deadlineNanos)
                            : CompletableFuture.failedFuture(EtcdException.causeOf(failure)));
        } else if (!known) {
            return retry(task, fallback, deadlineNanos);
        }
        long waitNanos = task.idempotent() ? Math.min(remainingNanos, callNanos) : remainingNanos;
        return calls.call(leader, task.name(), task.request(), waitNanos)
                .toCompletableFuture()
                .thenApply(task.decode())
                .exceptionallyCompose(failure -> fallback != null && isNotHandled(failure)
                        ? attempt(fallback, null, deadlineNanos)
                        : finalResultOf(task, EtcdException.causeOf(failure))
                                .orElseGet(() -> retry(task, fallback, deadlineNanos)));
    }

    public static boolean isNotHandled(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof PeerCallException known
                && known.reason() == PeerCallException.Reason.NOT_HANDLED;
    }

    private static <T> Optional<CompletableFuture<T>> finalResultOf(Task<T> task, Throwable failure) {
        return failure instanceof PeerCallException refused && refused.reason() == PeerCallException.Reason.REFUSED
                ? task.finalResult().apply(FailureText.of(refused))
                : Optional.empty();
    }

    private <T> CompletableFuture<T> retry(Task<T> task, @Nullable Task<T> fallback, long deadlineNanos) {
        return delays.afterMillis(RETRY_MILLIS).thenCompose(over -> attempt(task, fallback, deadlineNanos));
    }

    private static boolean hasLeaderChanged(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.LEADER_CHANGED);
    }

    public static boolean isNotLeader(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known
                && (known.is(EtcdError.NOT_LEADER) || known.is(EtcdError.NOT_PRIMARY_LESSOR));
    }
}
