/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Record of the {@link OutOfMemoryError}s that clients in this JVM have met. Thread-safe.
 *
 * <p>Such an error can drop any callback, and while the heap is full, not even its handler runs. So a thread only notes
 * it here, which allocates nothing. When the heap has room again, the timer thread runs each postponed {@link Retry}.
 * Then it {@linkplain Scheduler#afterFullHeap starts an outage}: all connections, requests and waiting claims of its
 * client end with {@link #failure}, and their owners continue as after any other outage. A claim that holds stays.
 */
@API(status = API.Status.INTERNAL)
public final class FullHeap {
    static final String TEXT = "the application has run out of memory";

    private static final int PROBE_BYTES = 8 << 10;
    private static final int CAUSES_MAX = 10;
    private static long errors; // guarded by the class

    @SuppressWarnings("UnusedVariable") // keeps the compiler from removing the allocation
    private static volatile byte @Nullable [] probe;

    private FullHeap() {}

    /** Initializes the classes that handle a failure. One whose initialization lacks memory would stay unusable. */
    static void prepare() {
        EtcdException failure = failure();
        var _ = List.of(
                FailureText.of(failure),
                failure.isOutcomeUnknown(),
                Transients.ofRecipe(failure),
                System.Logger.Level.ERROR);
    }

    /** Returns whether a failure {@linkplain #isCauseOf comes from a lack of memory}, and notes it if so. */
    public static boolean note(@Nullable Throwable failure) {
        boolean lacking = isCauseOf(failure);
        if (lacking) {
            count();
        }
        return lacking;
    }

    /** Also looks at the causes, because the JVM wraps the error if it is linking a lambda. */
    static boolean isCauseOf(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
            if (cause instanceof OutOfMemoryError) {
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    static synchronized void count() {
        errors++;
    }

    static synchronized long errors() {
        return errors;
    }

    /** Throws if the heap is full. That also reveals a fault whose errors other libraries have swallowed. */
    static void requireRoom() {
        probe = new byte[PROBE_BYTES];
    }

    /** Like {@link CompletionStage#whenComplete}, but no full heap drops the action. It must be safe to run twice. */
    public static <T> void whenDone(
            Scheduler scheduler,
            Supplier<? extends CompletionStage<T>> stage,
            BiConsumer<T, @Nullable Throwable> action) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        Runnable observe = () -> {
            var _ = stage.get().whenComplete((value, failure) -> {
                try {
                    action.accept(value, failure);
                    done.complete(null);
                } catch (Error e) { // the future would hide it
                    if (!note(e)) {
                        WorkLog.logIfError(e);
                    }
                }
            });
        };
        scheduler.afterFullHeap(observe, done);
        observe.run();
    }

    /** Returns whether a failure is that of {@link #failure}. */
    public static boolean isOutage(@Nullable Throwable failure) {
        return failure instanceof EtcdException && TEXT.equals(failure.getMessage());
    }

    /** Returns the failure of work that was interrupted. It may be retried. */
    public static EtcdException failure() {
        return new EtcdException(StatusCode.UNAVAILABLE, TEXT);
    }
}
