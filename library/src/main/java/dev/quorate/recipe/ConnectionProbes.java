/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Sends linearizable reads at a fixed rate, and reports when the store stops or starts to answer them. Thread-safe.
 *
 * <p>An answer counts for just under half of the TTL from the time at which its read was <em>sent</em>, so a loss needs
 * only the clock. The reads overlap, so that one that hangs hides no recovery. A pause then separates two answered
 * reads by its length and two intervals at most. The interval is a third of the time that a pause of 2 s leaves.
 */
@API(status = API.Status.INTERNAL)
public final class ConnectionProbes {
    private static final RangeRequest PROBE = RangeRequest.builder(KeyRange.single(KeyRange.FROM_KEY))
            .countOnly(true)
            .build();
    private static final long PAUSE_NANOS = 2_000_000_000;
    private static final long INTERVAL_NANOS_MIN = 100_000_000;
    private static final long INTERVAL_NANOS_MAX = 1_000_000_000;

    /** Timeout of a read. A remote client needs 2 s to leave a frozen member. */
    private static final long READ_NANOS = 5_000_000_000L;

    private final Services services;
    private final Scheduler scheduler;
    private final Consumer<Optional<Throwable>> listener;
    private final long validNanos;
    private final long intervalNanos;
    private final Attempts reads;
    private final Steps steps = new Steps(this::crash);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    // Only steps use the fields below.
    private Future<?> timer = CompletableFuture.completedFuture(null);
    private long deadlineNanos;
    private boolean reported;
    private boolean connected;
    private @Nullable Throwable lastFailure; // since the last answer

    /**
     * Creates it; {@link #probeNow} must follow.
     *
     * @param listener called with the cause of a loss, or with empty when the store answers; must not block
     */
    public ConnectionProbes(
            Services services, Scheduler scheduler, Duration ttl, Consumer<Optional<Throwable>> listener) {
        this.services = services;
        this.scheduler = scheduler;
        this.listener = listener;
        validNanos = ttl.toNanos() / 100 * 49; // the timer and the listener may be late
        intervalNanos = Math.clamp((validNanos - PAUSE_NANOS) / 3, INTERVAL_NANOS_MIN, INTERVAL_NANOS_MAX);
        reads = new Attempts(scheduler, false, new WorkLog(scheduler, null));
        deadlineNanos = scheduler.nanos() + READ_NANOS; // the first probe may have to load classes and connect
        scheduler.afterFullHeap(this::probeNow, ended);
    }

    /** Repeats a probe until a remote store answers or rejects the client, or until the result is canceled. */
    public static CompletableFuture<Boolean> firstAnswer(Services services, Scheduler scheduler, WorkLog log) {
        Attempts attempts = new Attempts(scheduler, false, log);
        CompletableFuture<Boolean> answered = attempts.repeat(
                        () -> services.kv().range(PROBE))
                .handle((_, failure) -> {
                    if (!isAnswer(failure)) {
                        throw new CompletionException(failure);
                    }
                    return true;
                });
        var _ = answered.whenComplete((_, _) -> attempts.cancel());
        return answered;
    }

    private static boolean isAnswer(@Nullable Throwable failure) {
        return failure == null
                || (EtcdException.causeOf(failure) instanceof EtcdException known
                        && known.is(EtcdError.PERMISSION_DENIED));
    }

    /** Sends a probe now, and counts the interval from it. */
    public void probeNow() {
        steps.execute(this::probe);
    }

    private void probe() {
        timer.cancel(false);
        if (ended.isDone()) {
            return;
        }
        long sentNanos = scheduler.nanos();
        long leftNanos = deadlineNanos - sentNanos;
        if (leftNanos <= 0) {
            report(false);
        }
        timer = scheduler.schedule(this::probeNow, leftNanos > 0 ? Math.min(leftNanos, intervalNanos) : intervalNanos);
        steps.when(reads.once(() -> services.kv().range(PROBE), READ_NANOS), (_, failure) -> {
            Throwable cause = failure == null ? null : EtcdException.causeOf(failure);
            if (isAnswer(cause)) {
                onAnswer(sentNanos + validNanos);
            } else if (!(cause instanceof CancellationException)) {
                lastFailure = cause;
                if (!reported) {
                    report(false);
                }
            }
        });
    }

    private void onAnswer(long validUntilNanos) {
        // An answer that expires before the next one can arrive would end an outage only for a moment.
        if (connected || validUntilNanos - scheduler.nanos() > 2 * intervalNanos) {
            deadlineNanos = connected && deadlineNanos - validUntilNanos > 0 ? deadlineNanos : validUntilNanos;
            lastFailure = null;
            report(true);
        }
    }

    private void report(boolean answers) {
        if (!reported || connected != answers) {
            listener.accept(answers ? Optional.empty() : Optional.of(lastFailure == null ? silence() : lastFailure));
            reported = true;
            connected = answers;
        }
    }

    /** An embedded member without a leader lets a read wait, so only its health names that cause. */
    private EtcdException silence() {
        try {
            if (!services.health().hasLeader()) {
                return EtcdError.NO_LEADER.exception();
            }
        } catch (RuntimeException _) {
            // a remote store, or one that restarts, has no health checks
        }
        return new EtcdException(StatusCode.DEADLINE_EXCEEDED, "the store has not answered a read in time");
    }

    private void crash(Throwable cause) {
        if (!FullHeap.note(cause)) {
            ended.completeExceptionally(cause);
        }
    }

    /** Completes after {@link #close}, and fails if the listener throws. */
    public CompletionStage<Void> ended() {
        return ended.minimalCompletionStage();
    }

    /** Stops the probes, and cancels those in flight. */
    public void close() {
        ended.complete(null);
        reads.cancel();
        steps.execute(() -> timer.cancel(false));
    }
}
