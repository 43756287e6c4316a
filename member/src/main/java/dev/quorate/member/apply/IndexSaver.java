/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.member.runtime.Schedule;
import dev.quorate.mvcc.SavedIndex;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Keeps the {@link SavedIndex} recent, in the background and when the member stops. Also reads, slowly, the records
 * that the start has skipped. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class IndexSaver {
    private static final Logger LOG = Logs.of(IndexSaver.class);
    private static final long INTERVAL_SECONDS = 2;
    private static final long VERIFIED_BYTES = 16 << 20; // in each interval
    private static final long FAILURE_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final SavedIndex index; // guarded by this, like the fields below
    private final Applier applier;
    private final Clock clock;
    private final Executor pool;
    private final AtomicBoolean running = new AtomicBoolean();
    private final RetriedWork attempts = new RetriedWork(LOG, "save key index, which shortens the next start");
    private long seenRevision;
    private long notBeforeNanos;
    private boolean closed;

    /** Creates the saver, and logs how the store was opened. */
    public IndexSaver(SavedIndex index, Applier applier, Environment environment) {
        this.index = index;
        this.applier = applier;
        clock = environment.clock();
        attempts.listIn(environment);
        pool = environment.pools().maintenance();
        notBeforeNanos = clock.monotonicNanos();
        if (index.revision() > 0) {
            LOG.atInfo()
                    .addKeyValue("saved-revision", index.revision())
                    .addKeyValue("current-revision", index.store().revision())
                    .log("loaded saved key index");
        } else if (index.rejection() != null) {
            LOG.atInfo().addKeyValue("reason", index.rejection()).log("rebuilt key index instead of loading it");
        }
    }

    /** Starts the work in the background. */
    public void schedule(Schedule schedule) {
        schedule.every(INTERVAL_SECONDS, TimeUnit.SECONDS, () -> {
            if (running.compareAndSet(false, true)) {
                try {
                    pool.execute(this::run);
                } catch (RejectedExecutionException e) {
                    running.set(false); // the pool is busy, or the member stops
                }
            }
        });
    }

    private synchronized void run() {
        if (closed) {
            return;
        }
        long revision = index.store().revision();
        try {
            index.verify(VERIFIED_BYTES);
        } catch (StorageException e) {
            closed = true;
            discard(); // so that the next start reads all records, and refuses the store
            throw e;
        }
        if (clock.monotonicNanos() - notBeforeNanos >= 0) {
            maybeSave(revision == seenRevision);
        }
        seenRevision = revision;
        running.set(false);
    }

    private void discard() {
        try {
            index.delete();
        } catch (IOException e) {
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("failed to delete saved key index");
        }
    }

    private void maybeSave(boolean quiet) {
        long start = clock.monotonicNanos();
        try {
            index.deleteIfInvalid();
            AtomicReference<SavedIndex.Copy> copy = new AtomicReference<>();
            if ((closed || index.isAffordable()) && index.isDue(quiet)) {
                applier.runExclusively(_ -> copy.set(index.copy()));
            }
            SavedIndex.Copy taken = copy.get();
            if (taken != null) {
                taken.save();
                attempts.report(null);
                long nanos = clock.monotonicNanos() - start;
                LOG.atInfo()
                        .addKeyValue("revision", index.revision())
                        .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(nanos) + "ms")
                        .log("saved key index");
            }
        } catch (IOException e) {
            notBeforeNanos = clock.monotonicNanos() + FAILURE_PAUSE_NANOS;
            attempts.report(e);
        }
    }

    /** Saves the index a last time, if that is worth it. Called after the last entry was applied without a failure. */
    public synchronized void finish() {
        if (!closed) {
            closed = true;
            maybeSave(true);
        }
    }
}
