/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.Audit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Writes the audit log on a thread of its own, {@value #INTERVAL_MILLIS} ms after a call at the latest.
 *
 * <p>At most {@value #PENDING_BYTES_MAX} bytes are pending. Beyond that, and while the file cannot be written, lines
 * are dropped. The next line that can be written states how many, and so does the metric
 * {@code quorate_audit_dropped_total}.
 *
 * <p>Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class AuditLog implements Audit, Runnable {
    static final long PENDING_BYTES_MAX = 16 << 20;
    private static final long INTERVAL_MILLIS = 50;
    private static final int WRITE_CHARS_MAX = 1 << 16;
    private static final Logger LOG = Logs.of(AuditLog.class);

    private final AuditFile file;
    private final MemoryShare memory;
    private final long pendingBytesMax;
    private final Clock clock;
    private final Metrics.Counter droppedTotal;
    private final Queue<AuditEntry> pending = new ConcurrentLinkedQueue<>();
    private final AtomicLong pendingBytes = new AtomicLong();
    private final AtomicLong dropped = new AtomicLong();
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** Why the last write has failed. Written by the writer thread. */
    private volatile @Nullable String failure;

    private AuditLog(AuditFile file, Clock clock, Metrics metrics, MemoryShare memory) {
        this.memory = memory;
        pendingBytesMax = Math.min(PENDING_BYTES_MAX, memory.limitBytes() / 8);
        this.file = file;
        this.clock = clock;
        droppedTotal =
                metrics.counter("quorate_audit_dropped_total", "The total number of lines missing in the audit log.");
    }

    /**
     * Opens an audit log.
     *
     * @param target path of a file, to which lines are appended, or {@code stdout}
     * @param metrics receives the number of dropped lines
     * @param memory pending lines may take an eighth of it
     * @return the log; the caller runs it on a thread of its own, and stops it
     * @throws IOException if the file cannot be opened
     */
    public static AuditLog open(String target, Clock clock, Metrics metrics, MemoryShare memory) throws IOException {
        return new AuditLog(AuditFile.open(target), clock, metrics, memory);
    }

    long wallMillis() {
        return clock.wallMillis();
    }

    /** Adds a line. Does not block. */
    void add(AuditEntry entry) {
        long size = entry.sizeBytes();
        if (pendingBytes.addAndGet(size) > pendingBytesMax) {
            pendingBytes.addAndGet(-size);
            memory.countRefusal();
            drop(1);
        } else {
            memory.take(size);
            pending.add(entry);
        }
    }

    @Override
    public Services decorate(Services services, Function<Caller, String> users) {
        return AuditedServices.of(services, this, users);
    }

    @Override
    public void addDeniedWatch(Caller caller, Function<Caller, String> users, KeyRange range, Throwable failure) {
        new CallAudit(this, caller, users).denied(Subject.ofRange(WatchMethods.WATCH, range), failure);
    }

    @Override
    public void addAutopilotAction(String action, String subject, String reason) {
        Subject what =
                new Subject("autopilot/" + action, List.of(), 0, List.of(), 0).withNames(List.of(subject, reason));
        add(new AuditEntry(wallMillis(), "", "", what, AuditEntry.Outcome.OK, "", 0));
    }

    private void drop(long lines) {
        dropped.addAndGet(lines);
        droppedTotal.add((double) lines);
    }

    /** Writes lines until {@link #stop} is called. */
    @Override
    public void run() {
        boolean last = false;
        while (!last) {
            try {
                last = stopped.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                last = true; // not expected: no code interrupts this thread
            }
            write();
        }
        file.close();
    }

    /** Writes the pending lines. Called by one thread only. */
    void write() {
        while (!pending.isEmpty() || dropped.get() > 0) {
            StringBuilder lines = new StringBuilder();
            long before = dropped.getAndSet(0);
            if (before > 0) {
                lines.append("{\"time\":\"")
                        .append(Instant.ofEpochMilli(wallMillis()))
                        .append("\",\"dropped\":")
                        .append(before)
                        .append("}\n");
            }
            int count = 0;
            for (AuditEntry next = pending.poll(); next != null; next = pending.poll()) {
                long size = next.sizeBytes();
                pendingBytes.addAndGet(-size);
                memory.release(size);
                lines.append(next.toJson());
                count++;
                if (lines.length() > WRITE_CHARS_MAX) {
                    break;
                }
            }
            try {
                file.append(lines.toString().getBytes(StandardCharsets.UTF_8));
                reportDropped(before);
                failure = null;
            } catch (IOException e) {
                dropped.addAndGet(before);
                drop(count);
                reportFailure(e);
                return;
            }
        }
    }

    private static void reportDropped(long lines) {
        if (lines > 0) {
            LOG.atWarn().addKeyValue("lines", lines).log("lines of the audit log were dropped");
        }
    }

    private void reportFailure(IOException cause) {
        if (failure == null) {
            LOG.atError().addKeyValue("error", FailureText.of(cause)).log("failed to write the audit log");
        }
        failure = FailureText.of(cause);
    }

    public List<Problem> problems() {
        String cause = failure;
        return cause == null
                ? List.of()
                : List.of(ProblemCode.TASKS_FAILING.of("audit log", "it cannot write the audit log: " + cause));
    }

    /** Lets the writer thread write the pending lines and end. */
    public void stop() {
        stopped.countDown();
    }
}
