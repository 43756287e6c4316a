/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.text.AddressText;
import dev.quorate.member.runtime.FairQueue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets long reads take turns on their pool: between the hosts of the clients, and between the prefixes that one host
 * reads. The reads of one prefix from one host leave a thread free, so another read usually starts at once.
 * Thread-safe.
 */
final class LongReads {
    static final int WAITING_MAX = 10_000;

    private final Executor pool;
    private final int threads;
    private final FairQueue<Task> waiting = new FairQueue<>(WAITING_MAX); // guarded by this, like the fields below
    private final List<Lane> running = new ArrayList<>();
    private int workers;

    /** A prefix is known by the end of its range, which all pages of a list share. */
    private record Lane(String host, Bytes rangeEnd) {}

    private record Task(Lane lane, ReadExecutor.Read read) {}

    /** Creates it for a pool with at least two threads. */
    LongReads(Executor pool, int threads) {
        this.pool = pool;
        this.threads = threads;
    }

    /**
     * Runs a read when it is its turn. If too many reads wait, rejects the newest one of the host that has the most.
     *
     * @param request null for a read of the member itself
     */
    void execute(String address, @Nullable RequestOp request, ReadExecutor.Read read) {
        Bytes end = request == null
                ? Bytes.EMPTY
                : ranges(request)
                        .filter(range -> !range.isSingle())
                        .map(KeyRange::end)
                        .findFirst()
                        .orElse(Bytes.EMPTY);
        Task task = new Task(new Lane(AddressText.hostOf(address), end), read);
        Task dropped;
        boolean start;
        synchronized (this) {
            dropped = waiting.add(task.lane.host, end, task);
            start = workers < threads;
            workers += start ? 1 : 0;
        }
        if (dropped != null) {
            dropped.read.reject();
        }
        if (start) {
            try {
                pool.execute(() -> work(true));
            } catch (RejectedExecutionException e) {
                work(false); // the member has stopped
            }
        }
    }

    private static Stream<KeyRange> ranges(RequestOp request) {
        return switch (request) {
            case TxnRequest txn ->
                Stream.concat(
                        txn.compares().stream().map(Compare::range),
                        Stream.concat(txn.success().stream(), txn.failure().stream())
                                .flatMap(LongReads::ranges));
            case RangeRequest range -> Stream.of(range.range());
            case PutRequest _, DeleteRangeRequest _, EmptyOp _ -> Stream.empty();
        };
    }

    private void work(boolean accepted) {
        for (Task task = next(null); task != null; task = next(task)) {
            if (accepted) {
                task.read.run();
            } else {
                task.read.reject();
            }
        }
    }

    private synchronized @Nullable Task next(@Nullable Task finished) {
        if (finished != null) {
            running.remove(finished.lane);
        }
        Task next = waiting.poll(task -> Collections.frequency(running, task.lane) < threads - 1);
        if (next == null) {
            workers--;
        } else {
            running.add(next.lane);
        }
        return next;
    }
}
