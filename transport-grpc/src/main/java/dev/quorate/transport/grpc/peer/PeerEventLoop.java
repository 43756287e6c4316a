/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.logging.Logs;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;

/**
 * Event loop of the peer transport, on epoll where available. The state of all peers is confined to it. Thread-safe;
 * tasks are dropped after {@link #close}.
 */
final class PeerEventLoop implements Executor {
    private static final Logger LOG = Logs.of(PeerEventLoop.class);
    private static final long STOP_SECONDS_MAX = 5;

    private final Consumer<Throwable> failed;
    private final boolean epoll = Epoll.isAvailable();
    private final EventLoopGroup group;
    private final EventLoop loop;

    /**
     * Starts the loop.
     *
     * @param failed called when a task has thrown an exception: the confined state may be inconsistent
     */
    PeerEventLoop(Consumer<Throwable> failed) {
        this.failed = failed;
        IoHandlerFactory factory = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        group = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("quorate-peers", true), factory);
        loop = group.next();
    }

    EventLoopGroup group() {
        return group;
    }

    Class<? extends Channel> channelType(boolean unix) {
        return unix ? EpollDomainSocketChannel.class : epoll ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    Class<? extends ServerChannel> serverChannelType(boolean unix) {
        return unix
                ? EpollServerDomainSocketChannel.class
                : epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    boolean isCurrentThread() {
        return loop.inEventLoop();
    }

    /** Catches exceptions of a task. Netty would ignore them and stop repeating the task. */
    private Runnable guard(Runnable task) {
        return () -> run(task);
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    /** Reports an exception after which the transport cannot continue. */
    void fail(Throwable cause) {
        LOG.error("the event loop of the peer transport has failed", cause);
        failed.accept(cause);
    }

    /** Runs a task on the event loop: immediately if called there, otherwise like {@link #submit}. */
    @Override
    public void execute(Runnable task) {
        if (isCurrentThread()) {
            run(task);
        } else {
            submit(task);
        }
    }

    /** Runs a task on the event loop, after all tasks that were submitted before. */
    void submit(Runnable task) {
        try {
            loop.execute(guard(task));
        } catch (RejectedExecutionException e) {
            LOG.trace("task dropped, the event loop has ended", e);
        }
    }

    /** Runs a task after a delay. Called on the event loop. */
    Future<?> schedule(long nanos, Runnable task) {
        return loop.schedule(guard(task), nanos, TimeUnit.NANOSECONDS);
    }

    /** Runs a task periodically. Called on the event loop. */
    void repeat(long nanos, Runnable task) {
        var _ = loop.scheduleAtFixedRate(guard(task), nanos, nanos, TimeUnit.NANOSECONDS);
    }

    /** Ends the event loop, and waits for at most five seconds unless called on it. */
    void close() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        try {
            if (!isCurrentThread() && !group.awaitTermination(STOP_SECONDS_MAX, TimeUnit.SECONDS)) {
                LOG.warn("the event loop of the peer transport did not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
