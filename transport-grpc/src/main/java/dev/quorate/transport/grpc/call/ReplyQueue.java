/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import io.grpc.ServerCall;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.internal.PlatformDependent;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Queue of responses for one event loop. The loop is woken only once for all responses that are added while it is busy.
 *
 * <p>Thread-safe. Replies run on the event loop in the order in which they were added. A reply that throws an exception
 * closes only its own call.
 */
final class ReplyQueue {
    /** Response, or another step of a call that must run on the event loop. */
    interface Reply extends Runnable {
        /** Returns the call to close if this reply throws an exception. */
        ServerCall<?, ?> call();
    }

    private record Step(ServerCall<?, ?> call, Runnable action) implements Reply {
        @Override
        public void run() {
            action.run();
        }
    }

    private static final FastThreadLocal<ReplyQueue> CURRENT = new FastThreadLocal<>();

    private final EventExecutor loop;
    private final CallGuard guard;
    private final Thread owner = Thread.currentThread();
    private final Queue<Reply> replies = PlatformDependent.newMpscQueue();
    private final AtomicInteger waiting = new AtomicInteger();

    private ReplyQueue(EventExecutor loop, CallGuard guard) {
        this.loop = loop;
        this.guard = guard;
    }

    /** Creates the queue of an event loop. Must be called before the loop serves connections. */
    static void open(EventExecutor loop, CallGuard guard) {
        loop.execute(() -> CURRENT.set(new ReplyQueue(loop, guard)));
    }

    /** Returns the queue of the current event loop. */
    static ReplyQueue ofThisLoop() {
        return Objects.requireNonNull(CURRENT.get(), "current thread is not an event loop of a client port");
    }

    void offer(ServerCall<?, ?> call, Runnable action) {
        offer(new Step(call, action));
    }

    void offer(Reply reply) {
        if (Thread.currentThread().equals(owner) && waiting.get() == 0) {
            run(reply);
            return;
        }
        replies.add(reply);
        if (waiting.getAndIncrement() == 0) {
            try {
                loop.execute(this::drain);
            } catch (RejectedExecutionException e) {
                replies.clear(); // the port and its connections are closed
            }
        }
    }

    private void run(Reply reply) {
        try {
            reply.run();
        } catch (RuntimeException | Error e) {
            guard.failed(reply.call(), e);
        }
    }

    private void drain() {
        int taken = waiting.get();
        while (taken > 0) {
            for (int i = 0; i < taken; i++) {
                Reply reply = replies.poll();
                if (reply != null) {
                    run(reply);
                }
            }
            taken = waiting.addAndGet(-taken);
        }
    }
}
