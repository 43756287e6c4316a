/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import com.google.protobuf.Message;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.wire.etcdserverpb.LeaseGrantRequest;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Clients that write to a cluster at a bounded rate during membership changes and restarts. A write is retried at
 * another member if etcd's clients would retry it, or if it was dropped during a leadership transfer. Any other error
 * is a failure.
 */
final class WriteLoad implements AutoCloseable {
    private static final int CLIENTS = 4;
    private static final int RESPONSE_MILLIS_MAX = 30_000;
    private static final int ATTEMPTS_MAX = 3000;
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final List<WriteSequence> sequences = new ArrayList<>();
    /** Each write holds the read lock. A check holds the write lock, so that no write is in flight. */
    private final ReadWriteLock pause = new ReentrantReadWriteLock(true);

    private final AtomicLong written = new AtomicLong();
    private final AtomicLong retries = new AtomicLong();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final AtomicLong lastNanos = new AtomicLong(System.nanoTime());
    private final AtomicLong longestGapNanos = new AtomicLong();
    private volatile boolean open = true;

    /**
     * Starts the clients.
     *
     * @param members members that stay in the cluster
     * @param writesPerSecond total rate of all clients
     */
    WriteLoad(List<Member> members, int writesPerSecond) {
        for (Member member : members) {
            channels.add(Rpc.channel(member.endpoint()));
        }
        for (int i = 0; i < CLIENTS; i++) {
            int client = i;
            WriteSequence sequence = new WriteSequence(client);
            sequences.add(sequence);
            Thread thread =
                    new Thread(() -> write(client, sequence, CLIENTS * SECOND_NANOS / writesPerSecond), "load" + i);
            thread.setUncaughtExceptionHandler((which, failure) -> failures.add(failure));
            threads.add(thread);
            thread.start();
        }
    }

    private void write(int client, WriteSequence sequence, long periodNanos) {
        long next = System.nanoTime();
        while (open) {
            pause.readLock().lock();
            try {
                writeWithRetries(client, sequence.next());
                sequence.acknowledge();
            } finally {
                pause.readLock().unlock();
            }
            long now = System.nanoTime();
            long gap = now - lastNanos.getAndSet(now);
            longestGapNanos.accumulateAndGet(gap, Math::max);
            written.incrementAndGet();
            next = Math.max(next + periodNanos, now - SECOND_NANOS);
            Conditions.pause(Duration.ofNanos(next - now));
        }
    }

    private void writeWithRetries(int client, Message write) {
        for (int attempt = 0; ; attempt++) {
            ManagedChannel channel = channels.get((client + attempt) % channels.size());
            try {
                Rpc.call(channel, write, RESPONSE_MILLIS_MAX);
                return;
            } catch (StatusRuntimeException e) {
                if (attempt > 0 && isAlreadyDone(write, e.getStatus())) {
                    return;
                }
                if (!isRetriable(e.getStatus()) || attempt == ATTEMPTS_MAX) {
                    throw e;
                }
                retries.incrementAndGet();
                channel.resetConnectBackoff();
                Conditions.pause(Duration.ofMillis(20));
            }
        }
    }

    /** Returns whether an earlier attempt, whose response was lost, has granted or revoked the lease. */
    private static boolean isAlreadyDone(Message write, Status status) {
        return (write instanceof LeaseGrantRequest && status.getCode() == Status.Code.FAILED_PRECONDITION)
                || (write instanceof LeaseRevokeRequest && status.getCode() == Status.Code.NOT_FOUND);
    }

    /**
     * Returns whether a write may be retried. Etcd's clients retry {@code UNAVAILABLE}. A dropped proposal had no
     * effect.
     */
    private static boolean isRetriable(Status status) {
        return status.getCode() == Status.Code.UNAVAILABLE
                || (status.getCode() == Status.Code.UNKNOWN && "raft proposal dropped".equals(status.getDescription()));
    }

    /** Returns the number of acknowledged writes. */
    long count() {
        return written.get();
    }

    /** Returns the longest time without an acknowledged write since the last call, in milliseconds. */
    long takeLongestGapMillis() {
        return TimeUnit.NANOSECONDS.toMillis(longestGapNanos.getAndSet(0));
    }

    /** Waits until the given number of further writes is acknowledged, or a write fails. */
    void awaitMore(long more) throws InterruptedException {
        long target = count() + more;
        while (count() < target && failures.isEmpty()) {
            long next = Math.min(count() + 1, target);
            Conditions.await("the next write", () -> count() >= next || !failures.isEmpty());
        }
    }

    /** Interrupts the writes and checks that every member holds the result of the acknowledged writes. */
    void check() {
        pause.writeLock().lock();
        try {
            if (!failures.isEmpty()) {
                throw new AssertionError("failed writes: " + failures, failures.peek());
            }
            for (ManagedChannel channel : channels) {
                for (WriteSequence sequence : sequences) {
                    RangeResponse response = (RangeResponse) Rpc.call(channel, sequence.range(), RESPONSE_MILLIS_MAX);
                    sequence.check(response, channel.authority());
                }
            }
        } finally {
            lastNanos.set(System.nanoTime());
            pause.writeLock().unlock();
        }
    }

    /** Stops the clients and checks the members as {@link #check}. Returns a summary. */
    String stop() throws InterruptedException {
        open = false;
        for (Thread thread : threads) {
            thread.join();
        }
        check();
        return count() + " writes, " + retries + " retries";
    }

    @Override
    public void close() {
        open = false;
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
