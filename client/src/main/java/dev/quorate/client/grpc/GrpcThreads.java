/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import dev.quorate.recipe.Scheduler;
import io.grpc.InsecureChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * The threads of one client's TCP channels. grpc-java's shared threads end only after a delay, when a servlet container
 * may have closed their class loader. Thread-safe.
 *
 * <p>They use the JDK's sockets, because the JVM warns of a library that loads epoll's native code. So the pings of
 * HTTP/2 notice a silent link, and not {@code TCP_USER_TIMEOUT}.
 */
@API(status = API.Status.INTERNAL)
public final class GrpcThreads implements AutoCloseable {
    /** A DNS lookup cannot be interrupted. */
    private static final long JOIN_MILLIS = 2000;

    private final ThreadFactory factory = new DefaultThreadFactory("quorate-client-io", true);
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final ExecutorService lookups = Executors.newCachedThreadPool(this::newThread);

    /** Not a group, whose end would start a global thread of Netty. */
    private final EventLoop loop = new LastingEventLoop(this::newThread, NioIoHandler.newFactory());

    /** Its thread starts with the first renewal of a lease. */
    private final EventLoop renewalLoop = new LastingEventLoop(this::newThread, NioIoHandler.newFactory());

    public GrpcThreads() {}

    private Thread newThread(Runnable work) {
        threads.removeIf(each -> each.getState() == Thread.State.TERMINATED);
        Thread thread = factory.newThread(work);
        threads.add(thread);
        return thread;
    }

    /** Like {@link GrpcChannel#GrpcChannel(String, Supplier)}, on these threads. */
    public GrpcChannel channel(String endpoint, Supplier<GrpcSettings> settings, Scheduler scheduler) {
        GrpcSettings first = settings.get();
        GrpcChannel renewals = new GrpcChannel(endpoint, first, transport(renewalLoop, settings), scheduler, null);
        return new GrpcChannel(endpoint, first, transport(loop, settings), scheduler, renewals);
    }

    private GrpcChannel.Transport transport(EventLoop on, Supplier<GrpcSettings> settings) {
        return (target, tls) -> NettyChannelBuilder.forTarget(
                        target, tls ? JdkTls.credentials(settings.get()) : InsecureChannelCredentials.create())
                .eventLoopGroup(on)
                .channelType(NioSocketChannel.class)
                .offloadExecutor(lookups);
    }

    /** Ends the threads and waits for them. Close the channels first. */
    @Override
    public void close() {
        lookups.shutdown();
        try {
            try { // a lookup may be opening a connection, which needs the loop
                var _ = lookups.awaitTermination(JOIN_MILLIS, TimeUnit.MILLISECONDS);
            } finally {
                var _ = loop.shutdownGracefully(0, JOIN_MILLIS, TimeUnit.MILLISECONDS);
                var _ = renewalLoop.shutdownGracefully(0, JOIN_MILLIS, TimeUnit.MILLISECONDS);
            }
            for (Thread thread : threads) {
                thread.join(JOIN_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
