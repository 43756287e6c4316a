/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/** Reports the snapshots that take long to send, receive or install, in the log and as problems. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class TransferProgress {
    private static final Logger LOG = Logs.of(TransferProgress.class);
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LongSupplier clockNanos;
    private final List<Step> running = new CopyOnWriteArrayList<>();

    /** Creates a report that measures with a monotonic clock. */
    public TransferProgress(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
    }

    /** Begins a step, which the caller closes. The subject is that of its problem. */
    public Step begin(String subject, String activity) {
        Step step = new Step(subject, activity);
        running.add(step);
        return step;
    }

    /** Returns the steps that have taken several seconds. */
    public List<Problem> problems() {
        return running.stream()
                .filter(step -> clockNanos.getAsLong() - step.beganNanos >= INTERVAL_NANOS)
                .map(step -> ProblemCode.LAG_SNAPSHOT.of(step.subject, step.describe()))
                .toList();
    }

    /** Sending, receiving or installing one snapshot. One thread advances it. */
    public final class Step implements AutoCloseable {
        private final String subject;
        private final long beganNanos = clockNanos.getAsLong();
        private long loggedNanos = beganNanos;
        private long countedSinceNanos = beganNanos;
        private String activity;
        private long doneBytes;
        private long totalBytes;

        private Step(String subject, String activity) {
            this.subject = subject;
            this.activity = activity;
        }

        /** Sets the estimated size, and measures the rate from now on. */
        synchronized void expect(long bytes) {
            totalBytes = bytes;
            countedSinceNanos = clockNanos.getAsLong();
        }

        /** Continues with an activity of unknown length. */
        public synchronized void continueWith(String next) {
            activity = next;
            doneBytes = 0;
        }

        synchronized void advance(long bytes) {
            doneBytes += bytes;
            long now = clockNanos.getAsLong();
            if (now - loggedNanos >= INTERVAL_NANOS) {
                loggedNanos = now;
                LOG.atInfo().addKeyValue("progress", describe()).log("a snapshot is in progress");
            }
        }

        private synchronized String describe() {
            if (doneBytes == 0) {
                return activity;
            }
            double rate = doneBytes * 1e9 / Math.max(1, clockNanos.getAsLong() - countedSinceNanos);
            String speed = " MiB at " + Math.round(rate / (1 << 20)) + " MiB/s";
            return activity + ": " + (doneBytes >> 20)
                    + (doneBytes >= totalBytes
                            ? speed
                            : " of about " + (totalBytes >> 20) + speed + ", about "
                                    + (long) Math.ceil((totalBytes - doneBytes) / rate) + " s left");
        }

        /** Returns the same rows, each of which advances this step. */
        Cursor counting(Cursor rows) {
            return new ObservedRows(rows, (key, value) -> advance((long) key.length() + value.length()));
        }

        @Override
        public void close() {
            running.remove(this);
        }
    }

    /** Returns the same bytes, and reports the length of each read. */
    static InputStream counting(InputStream in, LongConsumer counter) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xFF;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                int count = in.read(target, offset, length);
                counter.accept(Math.max(0, count));
                return count;
            }

            @Override
            public void close() throws IOException {
                in.close();
            }
        };
    }
}
