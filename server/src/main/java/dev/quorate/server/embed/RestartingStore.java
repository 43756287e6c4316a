/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.guest.ReplaceableServices;
import dev.quorate.log.Logs;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.app.RestartException;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.runtime.StartWaits;
import dev.quorate.spi.Store;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The store of a URL with the autopilot. It restarts its member when the autopilot needs that, as a supervisor does for
 * a server. Meanwhile calls fail as unavailable. Thread-safe.
 */
final class RestartingStore {
    private static final Logger LOG = Logs.of(RestartingStore.class);

    private final Function<StartWaits, RunningMember> launch;
    private final LongSupplier nanos;
    private final ReplaceableServices services = new ReplaceableServices(); // attached and detached under this lock
    private volatile Supplier<Store.Retention> retentions = RestartingStore::noRetention;
    private volatile Supplier<String> outage = () -> "";
    private @Nullable MemberStart start; // the latest; guarded by this, like the next field
    private boolean closed;

    private RestartingStore(Function<StartWaits, RunningMember> launch, LongSupplier nanos) {
        this.launch = launch;
        this.nanos = nanos;
    }

    private static Store.Retention noRetention() {
        return new Store.Retention() {};
    }

    /** Returns whether a member has stopped only so that its next start, with the same configuration, can go on. */
    static boolean needsRestart(@Nullable Throwable failure) {
        return failure instanceof MemberRemovedException || RestartException.isIn(failure);
    }

    /** Starts the first member, and waits until it is ready. */
    static Store open(Function<StartWaits, RunningMember> launch, Duration limit, LongSupplier nanos) {
        RestartingStore store = new RestartingStore(launch, nanos);
        store.startMember(limit, MemberStart::isJvmShuttingDown);
        return new Store(
                store.services.services(), false, store::close, () -> store.outage.get(), () -> store.retentions.get());
    }

    /** Waits until a member is ready. Returns false if the store was closed instead. */
    private boolean startMember(Duration limit, BooleanSupplier shuttingDown) {
        long begin = nanos.getAsLong();
        Duration left = limit;
        for (MemberStart next = nextStart(shuttingDown); next != null; next = nextStart(shuttingDown)) {
            try {
                return attach(next.awaitReady(left));
            } catch (BootException e) {
                if (!needsRestart(e.getCause())) {
                    throw e;
                }
                left = limit.minusNanos(nanos.getAsLong() - begin);
            }
        }
        return false;
    }

    private synchronized @Nullable MemberStart nextStart(BooleanSupplier shuttingDown) {
        if (closed) {
            return null;
        }
        MemberStart next = new MemberStart(launch, shuttingDown);
        start = next;
        outage = () -> "the restart of the embedded member waits for " + next.awaited();
        return next;
    }

    private synchronized boolean attach(RunningMember member) {
        if (closed) {
            return false;
        }
        Store store = EmbeddedProvider.storeOf(member, member::close);
        retentions = store.retentions();
        outage = store.outage();
        services.attach(store.services());
        // A thread of the member reports the failure, and closing waits for these threads.
        member.failure().thenAccept(cause -> MemberStart.runOnNewThread("quorate-restart", () -> onFailure(cause)));
        return true;
    }

    private void onFailure(Throwable cause) {
        if (!needsRestart(cause)) {
            fail("the embedded member has failed", cause);
            return;
        }
        String text = "the embedded member is restarting: " + FailureText.of(cause);
        LOG.warn(text);
        try {
            stopMember(new EtcdException(StatusCode.UNAVAILABLE, text), "", false);
            if (startMember(MemberStart.UNLIMITED, () -> false)) { // only closing the store ends a restart
                LOG.info("the embedded member has restarted");
            }
        } catch (RuntimeException | Error e) {
            fail("the embedded member could not restart", e);
        }
    }

    private void fail(String event, Throwable cause) {
        String reason = event + ": " + FailureText.withRemedy(cause)
                + "; remove the cause, and then restart the application or open the store again";
        if (stopMember(EtcdError.STOPPED.exception(), reason, true)) {
            LOG.error(reason);
        }
    }

    private void close() {
        MemberStart latest;
        synchronized (this) {
            latest = start;
            if (!closed) {
                closed = true;
                outage = () -> "";
                retentions = RestartingStore::noRetention;
                services.drain();
            }
        }
        try {
            if (latest != null) {
                latest.abandon();
            }
        } finally {
            synchronized (this) {
                services.detach(EtcdError.STOPPED.exception(), outage.get());
            }
        }
    }

    /**
     * Ends all calls, and waits until the member is closed, whether it runs or still starts.
     *
     * @return false if the store was closed before
     */
    private boolean stopMember(EtcdException error, String reason, boolean closes) {
        boolean open;
        MemberStart latest;
        synchronized (this) {
            open = !closed;
            closed |= closes;
            latest = start;
            if (open) {
                outage = () -> reason;
                retentions = RestartingStore::noRetention;
                services.detach(error, reason);
            }
        }
        if (latest != null) {
            latest.abandon();
        }
        return open;
    }
}
