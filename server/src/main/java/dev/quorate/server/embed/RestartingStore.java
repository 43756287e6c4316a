/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.guest.ReplaceableServices;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.spi.Store;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The durable store of a URL. It restarts its member as a supervisor does for a server, if the {@link Recovery} from a
 * failure permits that. Meanwhile calls fail as unavailable. Thread-safe.
 *
 * <p>One thread closes and launches the members. It exists from the start, because a JVM without memory cannot create
 * one. It repeats each step that runs out of memory.
 *
 * <p>The pause between attempts grows from 100 ms to 10 s. The data directory stays locked meanwhile, and an instance
 * on PostgreSQL still rejects a former primary. A restart does not repeat {@code force-new-cluster}, and never creates
 * a store.
 */
final class RestartingStore {
    private static final Logger LOG = Logs.of(RestartingStore.class);
    private static final long BACKOFF_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long BACKOFF_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
    /** A member that has run this long resets the backoff. */
    private static final long STABLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long HEAP_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int HEAP_PAUSES_MAX = 60;
    private static final int HEAP_PROBE_BYTES = 4 << 20;

    private final MemberSeries series;
    private final LongSupplier nanos;
    private final Thread thread = new Thread(this::supervise, "quorate-restart");
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final StartWaits waits = new StartWaits();
    private final ReplaceableServices services = new ReplaceableServices(); // attached and detached under this lock
    private volatile Supplier<Store.Retention> retentions = () -> new Store.Retention() {};
    private volatile Supplier<String> outage = () -> "";
    private volatile boolean closed;
    private volatile @Nullable Throwable failure; // of the latest member or launch

    // Confined to the thread, once that has started.
    private @Nullable RunningMember member;
    private List<Throwable> closeFailures = List.of(); // of the latest member
    private boolean attached;
    private long attachedNanos;
    private long backoffNanos = BACKOFF_NANOS_MIN;
    private String reported = "";

    @SuppressWarnings("UnusedVariable") // keeps the compiler from dropping the allocation
    private volatile byte @Nullable [] probe;

    private RestartingStore(MemberSeries series, LongSupplier nanos) {
        this.series = series;
        this.nanos = nanos;
        thread.setDaemon(true);
    }

    /** Starts the first member, and waits until it is ready. The store owns the series, also after a failure. */
    static Store open(MemberSeries series, Duration limit, LongSupplier nanos) {
        RestartingStore store = new RestartingStore(series, nanos);
        try {
            store.attach(store.own(store.startFirst(limit)));
            // A class whose initialization runs out of memory stays unusable, so these are initialized now.
            var _ = Recovery.after(new BootException(""), List.of(), false);
            store.thread.start();
        } catch (RuntimeException | Error e) {
            store.release();
            throw e;
        }
        return new Store(
                store.services.services(), null, store::close, () -> store.outage.get(), () -> store.retentions.get());
    }

    private RunningMember startFirst(Duration limit) {
        long begin = nanos.getAsLong();
        for (Duration left = limit; ; left = limit.minusNanos(nanos.getAsLong() - begin)) {
            try {
                return new StartupWait(series::launch).awaitReady(left);
            } catch (BootException e) {
                if (!Recovery.isRejoin(e.getCause(), series.hasAutopilot())) {
                    throw e;
                }
            }
        }
    }

    private RunningMember own(RunningMember launched) {
        member = launched;
        var _ = launched.failure().thenAccept(cause -> {
            failure = cause;
            LockSupport.unpark(thread);
        });
        return launched;
    }

    private synchronized void attach(RunningMember ready) {
        if (!closed) {
            series.admit(ready);
            Store store = EmbeddedProvider.storeOf(ready, ready::close);
            retentions = store.retentions();
            outage = store.outage();
            services.attach(store.services());
            attached = true;
            attachedNanos = nanos.getAsLong();
        }
    }

    private void supervise() {
        try {
            while (!closed) {
                try {
                    Throwable cause = failure;
                    if (cause == null) {
                        park(Long.MAX_VALUE);
                    } else {
                        recover(cause);
                    }
                } catch (OutOfMemoryError e) {
                    pause(HEAP_PAUSE_NANOS);
                }
            }
        } catch (RuntimeException | Error e) {
            stop(e, Recovery.NEW_PROCESS);
        } finally {
            try {
                release();
            } finally {
                ended.complete(true);
            }
        }
    }

    private void recover(Throwable cause) {
        awaitHeap();
        Recovery recovery = Recovery.after(cause, List.of(), series.hasAutopilot());
        if (recovery == Recovery.REJOIN || recovery == Recovery.RESTART) {
            String text = "the embedded member is restarting: "
                    + (recovery == Recovery.REJOIN ? FailureText.of(cause) : FailureText.withRemedy(cause));
            detach(new EtcdException(StatusCode.UNAVAILABLE, text), "");
            if (!text.equals(reported)) {
                LOG.warn(text);
                reported = text;
            }
            closeMember();
            recovery = Recovery.after(cause, closeFailures, series.hasAutopilot());
        }
        if (recovery == Recovery.RESTART) {
            pause(backoffNanos);
            backoffNanos = Math.min(2 * backoffNanos, BACKOFF_NANOS_MAX);
            awaitHeap();
        } else if (recovery != Recovery.REJOIN) {
            stop(cause, recovery);
        }
        if (!closed) {
            restart();
        }
    }

    private void restart() {
        failure = null;
        try {
            waits.setAwaited("");
            outage = () -> waits.awaited().isEmpty() ? "" : "the restart waits for " + waits.awaited();
            RunningMember launched = own(series.launch(waits));
            if (waits.awaited().isEmpty()) {
                waits.setAwaited("a majority of the members");
            }
            CompletableFuture<Void> ready = launched.ready();
            var _ = ready.whenComplete((nothing, cause) -> LockSupport.unpark(thread));
            while (!ready.isDone() && failure == null && !closed) {
                park(Long.MAX_VALUE);
            }
            if (failure == null && !closed) {
                ready.join();
                attach(launched);
                reported = "";
                LOG.info("the embedded member has restarted");
            }
        } catch (RuntimeException | Error e) {
            if (failure == null) {
                failure = e;
            }
        }
    }

    /** Ends the store for good. */
    private void stop(Throwable cause, Recovery recovery) {
        String reason = "the embedded member " + (reported.isEmpty() ? "has failed: " : "could not restart: ")
                + FailureText.withRemedy(cause)
                + "; remove the cause, and then restart the application or open the store again";
        if (detach(EtcdError.STOPPED.exception(), reason)) {
            LOG.error(reason);
            closed = true;
            release();
            ended.complete(true); // a listener may exit the JVM, and so wait for a shutdown hook that closes the store
            if (recovery == Recovery.NEW_PROCESS) {
                services.requestNewProcess(reason);
            }
        }
    }

    /** Ends all calls. Returns false if the store was closed before. */
    private synchronized boolean detach(EtcdException error, String reason) {
        if (closed) {
            return false;
        }
        outage = () -> reason;
        services.detach(error, reason);
        return true;
    }

    private void closeMember() {
        RunningMember former = member;
        if (former == null) {
            return;
        }
        try (former) {
            if (attached && closed && failure == null) {
                series.beforeClose(former);
            }
        }
        if (attached) {
            series.retire(former);
            backoffNanos = nanos.getAsLong() - attachedNanos >= STABLE_NANOS ? BACKOFF_NANOS_MIN : backoffNanos;
            attached = false;
        }
        closeFailures = former.closeFailures();
        member = null;
    }

    private void release() {
        try (series) {
            closeMember();
        }
    }

    /**
     * Closing or starting a member in a full heap would leave parts half done. The wait has a limit, since the member
     * itself may hold the memory.
     */
    private void awaitHeap() {
        for (int pauses = 0; pauses < HEAP_PAUSES_MAX && !closed; pauses++) {
            try {
                probe = new byte[HEAP_PROBE_BYTES];
                probe = null;
                return;
            } catch (OutOfMemoryError e) {
                pause(HEAP_PAUSE_NANOS);
            }
        }
    }

    private void pause(long pauseNanos) {
        long end = nanos.getAsLong() + pauseNanos;
        for (long left = pauseNanos; left > 0 && !closed; left = end - nanos.getAsLong()) {
            park(left);
        }
    }

    /** Allocates nothing. It drops an interrupt, which would close the files of the next member. */
    private static void park(long limitNanos) {
        LockSupport.parkNanos(limitNanos);
        Thread.interrupted();
    }

    @SuppressWarnings("ReferenceEquality")
    private void close() {
        boolean open;
        synchronized (this) {
            open = !closed;
            closed = true;
            if (open) {
                outage = () -> "";
            }
        }
        try {
            if (open) {
                services.drain();
            }
        } finally {
            waits.abandon();
            LockSupport.unpark(thread);
        }
        if (Thread.currentThread() != thread) {
            ended.join();
        }
        if (open) {
            services.detach(EtcdError.STOPPED.exception(), "");
        }
    }
}
