/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.loop;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.Random;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** One kind of call to the database: one at a time, with a growing pause after failures. Confined to the loop. */
@API(status = API.Status.INTERNAL)
public final class Lane {
    private static final long PAUSE_NANOS_MIN = Loop.SECOND / 100;
    private static final long PAUSE_NANOS_MAX = Loop.SECOND / 2;
    private static final long UNAVAILABLE_NANOS = 3 * Loop.SECOND;

    private final Loop loop;
    private final Random random;
    private boolean busy;
    private boolean obsolete;
    private long pauseNanos;
    private long sinceNanos; // of the first call after the last success
    private @Nullable SharedLogException failure;

    public Lane(Loop loop, Random random) {
        this.loop = loop;
        this.random = random;
    }

    public boolean isFree() {
        return !busy;
    }

    /** Returns the failure of the last call, or null. */
    public @Nullable SharedLogException failure() {
        return failure;
    }

    /** Returns for how long calls have been pending or failing. */
    public long waitedNanos() {
        return busy || failure != null ? loop.now() - sinceNanos : 0;
    }

    /** Returns the failure to report, or null. Only unusable tables are reported without a delay. */
    public @Nullable SharedLogException trouble() {
        boolean lasts = waitedNanos() > UNAVAILABLE_NANOS;
        if (failure != null) {
            return lasts || failure.kind() == Kind.UNUSABLE ? failure : null;
        }
        return lasts
                ? new SharedLogException(
                        Kind.UNAVAILABLE, "the database does not answer", ProblemCode.DATABASE_UNAVAILABLE.remedy())
                : null;
    }

    /** Ignores the result of the pending call, which may come from a history that has ended. */
    public void discard() {
        obsolete = true;
    }

    /** Passes the result of a call to a step. An {@code UNUSABLE} failure goes to {@code unusable}, without a retry. */
    public <T> void await(CompletableFuture<T> call, Consumer<? super T> then, Consumer<String> unusable) {
        start(call, then, unusable);
    }

    /** Passes the result of a call to a step, which may fail the call with a {@link SharedLogException}. */
    public <T> void await(CompletableFuture<T> call, Consumer<? super T> then) {
        start(call, then, null);
    }

    private <T> void start(CompletableFuture<T> call, Consumer<? super T> then, @Nullable Consumer<String> unusable) {
        busy = true;
        obsolete = false;
        sinceNanos = failure == null ? loop.now() : sinceNanos;
        var _ = call.whenComplete((result, thrown) -> {
            try {
                loop.resume(result instanceof Tail && unusable == null, () -> end(result, thrown, then, unusable));
            } catch (Error e) { // the future would swallow it, and the lane would stay busy
                loop.fail(e);
            }
        });
    }

    private <T> void end(
            T result, @Nullable Throwable thrown, Consumer<? super T> then, @Nullable Consumer<String> unusable) {
        try {
            Runnable step = () -> then.accept(result);
            if (thrown != null) {
                Throwable cause = EtcdException.causeOf(thrown);
                if (unusable != null && cause instanceof SharedLogException e && e.kind() == Kind.UNUSABLE) {
                    step = () -> unusable.accept(FailureText.of(e));
                } else {
                    throw cause instanceof RuntimeException known ? known : new IllegalStateException(cause);
                }
            }
            if (!obsolete) {
                step.run();
                failure = null;
                pauseNanos = 0;
            }
            busy = false;
        } catch (SharedLogException e) {
            failure = e;
            pauseNanos = Math.clamp(2 * pauseNanos, PAUSE_NANOS_MIN, PAUSE_NANOS_MAX);
            loop.submit(pauseNanos + random.nextInt((int) pauseNanos), () -> busy = false);
        }
    }
}
