/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import dev.quorate.api.text.FailureText;
import dev.quorate.recipe.FullHeap;
import dev.quorate.recipe.WorkLog;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;

/**
 * An event loop that starts again after an error, on the same thread and selector. Netty's own ends for good, and
 * leaves its sockets open. A replacement would need a thread and file descriptors when they may be lacking.
 */
final class LastingEventLoop extends SingleThreadIoEventLoop {
    private static final long PAUSE_NANOS = 100_000_000;

    LastingEventLoop(ThreadFactory threads, IoHandlerFactory handlers) {
        super(null, threads, handlers);
    }

    @Override
    protected void run() {
        FullHeap.note(null); // links both classes, which is impossible without memory
        LockSupport.parkNanos(0);
        while (true) {
            try {
                super.run();
                return;
            } catch (RuntimeException | Error e) {
                report(e);
                if (isShuttingDown()) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private static void report(Throwable failure) {
        try {
            if (!FullHeap.note(failure)) {
                WorkLog.print(
                        GrpcThreads.class.getName(),
                        System.Logger.Level.ERROR,
                        "the event loop restarts: " + FailureText.of(failure),
                        failure);
            }
        } catch (OutOfMemoryError e) {
            FullHeap.note(e);
        }
    }
}
