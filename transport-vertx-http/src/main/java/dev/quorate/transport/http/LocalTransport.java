/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.transport.HttpEndpoint;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.local.LocalServerChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.InternetProtocolFamily;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.util.AttributeKey;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.spi.transport.Transport;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;

/** Lets Vert.x serve Netty's local channels, which connect two event loops of this JVM without a socket. */
final class LocalTransport implements io.vertx.core.transport.Transport, Transport {
    private static final AttributeKey<Caller> CALLER = AttributeKey.valueOf(HttpEndpoint.CALLER_ATTRIBUTE);
    private static final AttributeKey<Boolean> SECURE = AttributeKey.valueOf(HttpEndpoint.SECURE_ATTRIBUTE);
    private static final AttributeKey<Boolean> LOOPBACK = AttributeKey.valueOf(HttpEndpoint.LOOPBACK_ATTRIBUTE);
    private static final AttributeKey<Runnable> ABORT = AttributeKey.valueOf(HttpEndpoint.ABORT_ATTRIBUTE);
    private static final AttributeKey<IntConsumer> CALLS = AttributeKey.valueOf(HttpEndpoint.CALLS_ATTRIBUTE);

    private final Map<String, Connection> connections = new ConcurrentHashMap<>();
    private final MemoryBudget memory;
    private final Connection unknown;

    LocalTransport(MemoryBudget memory) {
        this.memory = memory;
        this.unknown = new Connection(Caller.client("", "", ""), false, false, memory, change -> {});
    }

    /** Returns the open connection with a remote address. */
    Connection connectionAt(SocketAddress remoteAddress) {
        return connections.getOrDefault(String.valueOf(remoteAddress.path()), unknown);
    }

    /**
     * Server channel that records the clients of relayed connections and adds flow control to them. Other connections
     * have neither, since HTTP clients such as the one of Vert.x remove handlers that they did not add.
     */
    private final class RelayServerChannel extends LocalServerChannel {
        @Override
        protected LocalChannel newLocalChannel(LocalChannel client) {
            LocalChannel accepted = super.newLocalChannel(client);
            Caller caller = client.attr(CALLER).get();
            if (caller != null) {
                boolean http1 = !localAddress().id().endsWith(HttpEndpoint.HTTP2_SUFFIX);
                LocalFlowControl.install(accepted, client, memory.requests(), http1);
                IntConsumer calls = client.attr(CALLS).get();
                if (calls != null) {
                    accepted.pipeline().addFirst(new FirstRead(calls));
                }
                accepted.attr(StreamOutput.ABORT).set(client.attr(ABORT).get());
                String address = accepted.remoteAddress().id();
                connections.put(
                        address,
                        new Connection(
                                caller,
                                Boolean.TRUE.equals(client.attr(SECURE).get()),
                                Boolean.TRUE.equals(client.attr(LOOPBACK).get()),
                                memory,
                                calls == null ? change -> {} : calls));
                accepted.closeFuture().addListener(closed -> connections.remove(address));
            }
            return accepted;
        }
    }

    /** Counts a connection as busy until Vert.x has read its first bytes, however long its event loop lags. */
    private static final class FirstRead extends ChannelInboundHandlerAdapter {
        private final IntConsumer calls;

        FirstRead(IntConsumer calls) {
            this.calls = calls;
            calls.accept(1);
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            context.pipeline().remove(this);
            context.fireChannelRead(bytes);
            context.executor().execute(() -> calls.accept(-1)); // after the rest of this read
        }
    }

    @Override
    public String name() {
        return "local";
    }

    @Override
    public boolean available() {
        return true;
    }

    @Override
    public Throwable unavailabilityCause() {
        throw new IllegalStateException("the transport is available");
    }

    @Override
    public Transport implementation() {
        return this;
    }

    @Override
    public boolean supportsDomainSockets() {
        return true; // Vert.x uses them for addresses that are names
    }

    @Override
    public java.net.SocketAddress convert(SocketAddress address) {
        return new LocalAddress(address.isDomainSocket() ? address.path() : address.host());
    }

    @Override
    public SocketAddress convert(java.net.SocketAddress address) {
        return address instanceof LocalAddress local
                ? SocketAddress.domainSocketAddress(local.id())
                : Transport.super.convert(address);
    }

    @Override
    public IoHandlerFactory ioHandlerFactory() {
        return LocalIoHandler.newFactory();
    }

    @Override
    public ChannelFactory<? extends Channel> channelFactory(boolean domainSocket) {
        return LocalChannel::new;
    }

    @Override
    public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domainSocket) {
        return () -> new RelayServerChannel();
    }

    @Override
    @SuppressWarnings("deprecation") // declared by Vert.x
    public DatagramChannel datagramChannel(InternetProtocolFamily family) {
        throw new UnsupportedOperationException("local channels have no datagrams");
    }

    @Override
    public ChannelFactory<? extends DatagramChannel> datagramChannelFactory() {
        return NioDatagramChannel::new; // Vert.x requires a factory for its DNS resolver, which is not used
    }

    @Override
    public void configure(TcpConfig options, boolean domainSocket, Bootstrap bootstrap) {
        // TCP options do not apply to local channels
    }

    @Override
    public void configure(TcpConfig options, boolean domainSocket, ServerBootstrap bootstrap) {
        // TCP options do not apply to local channels
    }
}
