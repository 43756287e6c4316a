/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.DataOrigin;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.RetriedWork;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Holds this member's {@link ComparisonRecord}, applies the rules after each change, and saves it. Thread-safe. */
final class RecordKeeper {
    private static final Logger LOG = Logs.of(RecordKeeper.class);

    private final WriteComparison.Cluster cluster;
    private final Metrics metrics;
    private final RetriedWork saving = new RetriedWork(LOG, "save that members differ");
    private final RetriedWork lifting = new RetriedWork(LOG, "read the lifted verdicts");
    private final Map<Long, @Nullable ComparisonRecord> peers = new HashMap<>();
    private final AtomicBoolean queued = new AtomicBoolean();
    private final Object fileLock = new Object();
    private volatile ComparisonRecord current = new ComparisonRecord(); // never changed once it is published here
    private String shownOrigin = "";
    private volatile Bytes saved = Bytes.EMPTY;
    private volatile WriteComparison.@Nullable Storage storage;
    private volatile Executor disk = Runnable::run;
    /** Whether the saved record was unreadable. Peers must then keep their differences, as the data is unchanged. */
    private volatile boolean unreadable;

    RecordKeeper(WriteComparison.Cluster cluster, Metrics metrics) {
        this.metrics = metrics;
        this.cluster = cluster;
    }

    synchronized void load(WriteComparison.Storage file, Executor diskWork, long logSnapshotIndex) {
        try {
            saved = file.read();
        } catch (UncheckedIOException e) {
            unreadable = true;
            LOG.atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .addKeyValue(
                            "remedy",
                            "follow \"quoratectl doctor\"; delete the file only once that finds no difference")
                    .log("this member may have differed from a peer, but its record of that is unreadable");
        }
        current = ComparisonRecord.decode(saved);
        if (current.owner == 0) { // a record of release 0.0.7, whose peers vote without sending records
            current.differences.values().forEach(one -> {
                peers.put(one.peer(), null);
                one.agreeing().forEach(id -> peers.put(id, null));
            });
        }
        change(record -> record.install(logSnapshotIndex)); // the startup may have completed an installation
        readLifts(file);
        disk = diskWork;
        storage = file;
    }

    boolean isLoaded() {
        return storage != null;
    }

    /** Returns the record, which the caller must not change. Does not block. */
    ComparisonRecord current() {
        return current;
    }

    boolean hasSavedDifferenceFrom(long peer) {
        return unreadable || ComparisonRecord.decode(saved).differences.containsKey(peer);
    }

    /** Returns whether a peer is known to have the same verdicts. */
    synchronized boolean isInformed(long peer) {
        ComparisonRecord theirs = peers.get(peer);
        return current.verdicts.equals(theirs == null ? Map.of() : theirs.verdicts);
    }

    /** Changes the record in memory, after taking over the verdicts of a peer. */
    synchronized void change(long peer, @Nullable ComparisonRecord theirs, Consumer<ComparisonRecord> change) {
        peers.put(peer, theirs);
        change(theirs == null ? change : change.andThen(record -> record.learn(theirs)));
    }

    synchronized void change(Consumer<ComparisonRecord> change) {
        ComparisonRecord next = ComparisonRecord.decode(current.encode());
        next.owner = cluster.memberId();
        next.incomplete |= unreadable;
        change.accept(next);
        peers.keySet().removeIf(cluster.removed()::test);
        new VerdictRules(next, peers, cluster.names().get().keySet())
                .apply(cluster.removed(), cluster.appliedIndex().getAsLong());
        for (VerdictState one : next.verdicts.values()) {
            if (!one.stands() && current.isOutvoted(one.member())) {
                LOG.atWarn()
                        .addKeyValue("member-id", Long.toHexString(one.member()))
                        .log(
                                one.lifted()
                                        ? "an operator has lifted the verdict on a member, so its data may be copied again"
                                        : "the verdict on a member has ended, since it was removed or a snapshot has replaced its data");
            }
        }
        current = next;
        show(next.pendingSnapshots.isEmpty() ? next.origin().text() : "");
    }

    private void show(String origin) {
        String help = "1 for the source of this member's data, by which doctor counts copies once.";
        if (!origin.equals(shownOrigin)) {
            if (!shownOrigin.isEmpty()) {
                metrics.removeGauge(DataOrigin.GAUGE, help, "origin", shownOrigin);
            }
            if (!origin.isEmpty()) {
                metrics.gauge(DataOrigin.GAUGE, help, () -> 1, "origin", origin);
            }
            shownOrigin = origin;
        }
    }

    /** Saves the record if it has changed, and looks for lifted verdicts. After a failure, the next call retries. */
    void syncLater() {
        WriteComparison.Storage file = storage;
        if (file == null
                || (current.outvoted().isEmpty() && current.encode().equals(saved))
                || queued.getAndSet(true)) {
            return;
        }
        try {
            disk.execute(() -> {
                queued.set(false);
                readLifts(file);
                save();
            });
        } catch (RejectedExecutionException busy) {
            queued.set(false);
            saving.report(busy);
        }
    }

    private void readLifts(WriteComparison.Storage file) {
        try {
            ComparisonRecord lifts = ComparisonRecord.decode(file.readLifts());
            change(record -> record.learn(lifts));
            lifting.report(null);
        } catch (UncheckedIOException e) {
            lifting.report(e);
        }
    }

    /** Saves the record if it has changed. Blocks. Logs a failure, and returns it. */
    @Nullable
    UncheckedIOException save() {
        synchronized (fileLock) {
            WriteComparison.Storage file = storage;
            Bytes content = current.encode();
            try {
                if (file != null && !content.equals(saved)) {
                    file.write(content);
                    saved = content;
                }
                saving.report(null);
                return null;
            } catch (UncheckedIOException e) {
                saving.report(e);
                return e;
            }
        }
    }
}
