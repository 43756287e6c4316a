/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.HoldCalls;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tracks whether a client uses {@link HoldCalls}, which etcd, proxies and earlier releases lack. Thread-safe. */
final class CombinedCalls {
    /** Time after which a client tries again, since the members may have been upgraded. */
    private static final long SUSPENSION_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final @Nullable HoldCalls calls;
    private final Scheduler scheduler;
    private volatile long suspendedUntilNanos;

    CombinedCalls(@Nullable HoldCalls calls, Scheduler scheduler) {
        this.calls = calls;
        this.scheduler = scheduler;
        suspendedUntilNanos = scheduler.nanos();
    }

    /** Returns null if the client must make the separate calls. */
    @Nullable
    HoldCalls available() {
        return scheduler.nanos() - suspendedUntilNanos < 0 ? null : calls;
    }

    /** Called after a failure. Any error counts, because a gateway may answer an unknown method with any code. */
    void failed(Throwable failure) {
        if (EtcdException.causeOf(failure) instanceof EtcdException) {
            suspendedUntilNanos = scheduler.nanos() + SUSPENSION_NANOS;
        }
    }
}
