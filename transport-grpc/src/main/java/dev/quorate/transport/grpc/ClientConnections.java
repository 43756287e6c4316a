/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.AddressText;
import dev.quorate.api.transport.ClientEvents;
import dev.quorate.logging.Logs;
import dev.quorate.transport.grpc.call.CallGuard;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.slf4j.Logger;

/**
 * Connections of clients, which count in the share for connections and in the file descriptors for clients. If either
 * is used up, a new connection displaces the one that has been idle longest, and waits in {@link AcceptGate} if there
 * is none. The number of those that have not sent a request yet is limited too, so that clients which connect and
 * remain silent cannot lock out others. Thread-safe.
 */
final class ClientConnections {
    /**
     * Heap of an idle gRPC connection. Relayed connections have as much again in the HTTP endpoint, so a connection
     * counts twice until it is known to be gRPC.
     */
    static final int CONNECTION_BYTES = 8 << 10;

    /** Limit of the headers of a request. */
    static final int METADATA_BYTES_MAX = 1 << 20;

    private static final Logger LOG = Logs.of(ClientConnections.class);
    private static final AttributeKey<Entry> ENTRY = AttributeKey.valueOf(ClientConnections.class, "entry");

    private static final AttributeKey<Boolean> RESERVED = AttributeKey.valueOf(ClientConnections.class, "reserved");

    /** Upper limit for silent connections. */
    private static final int CONNECTIONS_MAX = 4096;

    /** File descriptors for the log, the store, snapshots, backups and peers, beside a quarter of the limit. */
    private static final int OWN_DESCRIPTORS = 128;

    /** Displaced connections whose sockets may still be open when their successors are accepted. */
    static final int CLOSING_MAX = 16;

    /** Open sockets of clients. All members of a process share its file descriptors. */
    private static final AtomicInteger SOCKETS_OF_PROCESS = new AtomicInteger();

    /** A new connection counts as used for this long, since its first request may wait for a busy event loop. */
    private static final long FIRST_CALL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** An HTTP client that has sent no request for this long is unlikely to send one while its connection closes. */
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int CLOSE_MILLIS_MAX = 1000;
    private static final String OPEN_FILES = "Max open files";

    private final int silentMax;
    private final long socketsMax;
    private final AtomicInteger sockets;
    private final MemoryShare share;
    private final Set<Entry> all = new LinkedHashSet<>();
    private final Set<Entry> silent = new LinkedHashSet<>();
    private final ChannelGroup served = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    volatile ClientEvents events = ClientEvents.NONE;
    private volatile boolean draining;
    private boolean lacksDescriptors;
    private boolean lacksMemory;

    ClientConnections(int silentMax, long socketsMax, AtomicInteger sockets, MemoryShare share) {
        this.silentMax = silentMax;
        this.socketsMax = socketsMax;
        this.sockets = sockets;
        this.share = share;
    }

    /** Creates an empty set. Clients get up to three quarters of the file descriptors, and silent ones a quarter. */
    static ClientConnections ofProcess(MemoryShare share) {
        long quarter = Math.max(1, descriptorsMax() / 4);
        long socketsMax = Math.max(quarter, 3 * quarter - OWN_DESCRIPTORS);
        return new ClientConnections((int) Math.min(CONNECTIONS_MAX, quarter), socketsMax, SOCKETS_OF_PROCESS, share);
    }

    /** Returns the limit of open files. Prefers Linux's file, because the management beans take 25 ms to load. */
    static long descriptorsMax() {
        try {
            for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
                if (line.startsWith(OPEN_FILES)) {
                    return Long.parseLong(
                            line.substring(OPEN_FILES.length()).strip().split(" ", 2)[0]);
                }
            }
        } catch (IOException | NumberFormatException e) {
            // not Linux
        }
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
    }

    /** Takes the descriptor and the memory of a connection unless it has them, and returns whether there is room. */
    boolean reserve(Channel connection) {
        if (!connection.hasAttr(RESERVED) && makeRoomForSocket() && takeMemory()) {
            connection.attr(RESERVED).set(true);
            sockets.incrementAndGet();
            connection.closeFuture().addListener(closed -> sockets.decrementAndGet());
        }
        return connection.hasAttr(RESERVED);
    }

    synchronized List<Problem> problems() {
        List<Problem> found = new ArrayList<>();
        if (lacksDescriptors && sockets.get() >= lowWatermark(socketsMax)) {
            found.add(ProblemCode.CONNECTIONS_DESCRIPTORS.of("clients have used up their " + socketsMax
                    + " file descriptors, so idle connections are closed and new ones wait"));
        }
        if (lacksMemory && share.usedBytes() >= lowWatermark(share.limitBytes())) {
            found.add(ProblemCode.CONNECTIONS_MEMORY.of(
                    all.size() + " connections use up their memory, so new ones wait"));
        }
        found.replaceAll(one -> one.withDetails(busiestHost()));
        return found;
    }

    /** A shortage is over only when usage falls below three quarters of the limit, so that warnings do not flap. */
    private static long lowWatermark(long limit) {
        return limit / 4 * 3;
    }

    private String busiestHost() {
        Map<String, Integer> hosts = new HashMap<>();
        all.forEach(entry ->
                hosts.merge(AddressText.hostOf(AddressText.of(entry.channel.remoteAddress())), 1, Integer::sum));
        return hosts.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(host -> host.getValue() + " are from " + host.getKey())
                .orElse("");
    }

    /** Takes the memory of a connection, and returns whether it has. Closes idle connections if that is needed. */
    private synchronized boolean takeMemory() {
        boolean taken = takeOrDisplace(2 * CONNECTION_BYTES, share.limitBytes());
        if (!lacksMemory && !taken) {
            lacksMemory = true;
            LOG.atWarn()
                    .addKeyValue("connections", all.size())
                    .log("the memory for connections is used up and none is idle, so new ones wait; raise the heap");
        } else if (lacksMemory && share.usedBytes() < lowWatermark(share.limitBytes())) {
            lacksMemory = false;
            LOG.atInfo().addKeyValue("connections", all.size()).log("there is memory for connections again");
        }
        return taken;
    }

    /** Returns whether a further socket may stay open. Closes an idle connection if that is needed. */
    private synchronized boolean makeRoomForSocket() {
        int open = sockets.get();
        if (!lacksDescriptors && open >= socketsMax) {
            lacksDescriptors = true;
            LOG.atWarn()
                    .addKeyValue("connections-max", socketsMax)
                    .log("clients use all file descriptors that they may have, so idle connections are closed and"
                            + " new ones wait; look for a client that leaks connections, or raise the limit of open"
                            + " files (ulimit -n, LimitNOFILE)");
        } else if (lacksDescriptors && open < lowWatermark(socketsMax)) {
            lacksDescriptors = false;
            LOG.atInfo().addKeyValue("connections", open).log("clients have file descriptors again");
        }
        return open < socketsMax || (open - CLOSING_MAX < socketsMax && displaceIdle());
    }

    /** Adds a connection unless it is known. Closes it or another one if there are too many. */
    void add(Channel connection) {
        if (connection.hasAttr(ENTRY)) {
            return;
        }
        Entry entry = new Entry(connection);
        connection.attr(ENTRY).set(entry);
        if (admit(entry)) {
            connection.closeFuture().addListener(closed -> remove(entry));
        } else {
            connection.close();
        }
    }

    private synchronized boolean admit(Entry entry) {
        if (silent.size() >= silentMax) {
            displace(silent.iterator().next());
        }
        if (!reserve(entry.channel)) {
            return false;
        }
        all.add(entry);
        silent.add(entry);
        return true;
    }

    /** Takes bytes, and closes idle connections if that makes room for them. */
    private boolean takeOrDisplace(int bytes, long ceilingBytes) {
        boolean taken = share.tryTake(bytes, ceilingBytes);
        while (!taken && displaceIdle()) {
            taken = share.tryTake(bytes);
        }
        return taken;
    }

    private synchronized boolean displaceIdle() {
        Entry longest = null;
        for (Entry entry : all) {
            if (entry.openCalls.get() == 0 && (longest == null || entry.usedNanos - longest.usedNanos < 0)) {
                longest = entry;
            }
        }
        if (longest == null || longest.channel.eventLoop().ticker().nanoTime() - longest.usedNanos < 0) {
            return false;
        }
        displace(longest);
        return true;
    }

    private void displace(Entry entry) {
        remove(entry);
        later(entry.channel, () -> CallGuard.abort(entry.channel));
    }

    private synchronized void remove(Entry entry) {
        silent.remove(entry);
        if (all.remove(entry)) {
            share.release(entry.bytes);
        }
    }

    /** Called when the protocol of an added connection is known. */
    synchronized Entry identified(Channel connection, boolean isGrpc) {
        Entry entry = connection.attr(ENTRY).get();
        silent.remove(entry);
        served.add(connection);
        if (!isGrpc) {
            connection.pipeline().addLast(new HttpDrain(entry));
        } else if (all.contains(entry)) {
            share.release(CONNECTION_BYTES);
            entry.bytes -= CONNECTION_BYTES;
        }
        return entry;
    }

    /** Returns a counter for the calls of a connection, which takes 1 for a start and -1 for an end. */
    static IntConsumer callsOf(Channel connection) {
        Entry entry = connection.attr(ENTRY).get();
        return entry == null ? change -> {} : entry::countCalls;
    }

    /** Called before gRPC shuts down its connections, which include those that speak HTTP. */
    void drain() {
        draining = true;
    }

    /**
     * Closes the sockets of all connections. Clients then continue their watches at another member. If the calls were
     * cancelled instead, clients would give up.
     */
    void closeAll() {
        served.forEach(CallGuard::abort);
        served.newCloseFuture().awaitUninterruptibly(CLOSE_MILLIS_MAX);
    }

    /** Runs a task on the event loop of a connection, unless the server has stopped. */
    static void later(Channel connection, Runnable task) {
        try {
            connection.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            // the connection was closed with its event loop
        }
    }

    /** Delays the close of an HTTP connection, while the server drains, until its requests are answered. */
    private final class HttpDrain extends ChannelOutboundHandlerAdapter {
        private final Entry entry;

        HttpDrain(Entry entry) {
            this.entry = entry;
        }

        @Override
        public void close(ChannelHandlerContext context, ChannelPromise promise) {
            if (!draining || !entry.channel.isActive()) {
                context.close(promise);
            } else if (entry.openCalls.get() == 0
                    && entry.channel.isWritable()
                    && context.executor().ticker().nanoTime() - entry.usedNanos >= QUIET_NANOS) {
                context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> context.close(promise));
            } else {
                context.executor().schedule(() -> close(context, promise), QUIET_NANOS, TimeUnit.NANOSECONDS);
            }
        }
    }

    /** One connection. */
    final class Entry {
        private final Channel channel;
        private final AtomicInteger openCalls = new AtomicInteger();
        private volatile long usedNanos;
        private int bytes = 2 * CONNECTION_BYTES; // guarded by the set of connections

        private Entry(Channel channel) {
            this.channel = channel;
            usedNanos = channel.eventLoop().ticker().nanoTime() + FIRST_CALL_NANOS;
        }

        Channel channel() {
            return channel;
        }

        /** Called for a message that gRPC rejects for its size, before any call sees it. */
        void tooLarge() {
            Caller caller = Caller.client("", "", AddressText.of(channel.remoteAddress()));
            events.rejected(caller, EtcdError.REQUEST_TOO_LARGE.text(), Bytes.EMPTY);
        }

        /** Called with 1 when a call starts, and with -1 when it ends. */
        void countCalls(int change) {
            if (openCalls.addAndGet(change) == 0) {
                usedNanos = channel.eventLoop().ticker().nanoTime();
            }
        }

        /**
         * Takes the memory of a lasting call, and returns whether there is room.
         *
         * @param hasMany whether the connection has so many calls that it must leave room for others
         */
        boolean takeForStream(int bytes, boolean hasMany) {
            long busyCeilingBytes = share.limitBytes() / 8 * 7; // the rest is for connections with few calls
            long ceilingBytes = share.limitBytes() / 32 * 31; // the rest is for new connections
            return hasMany ? share.tryTake(bytes, busyCeilingBytes) : takeOrDisplace(bytes, ceilingBytes);
        }

        void releaseForStream(int bytes) {
            if (bytes > 0) {
                share.release(bytes);
            }
        }
    }
}
