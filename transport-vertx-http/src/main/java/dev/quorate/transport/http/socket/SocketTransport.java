/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.socket;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.DatagramChannel;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.spi.transport.Transport;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/**
 * The native transport of Vert.x, or else NIO, with a way to close the ports first. Vert.x 5.2 detaches a server from
 * its event loop before it closes the port, and logs an exception for each connection in between. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class SocketTransport implements io.vertx.core.transport.Transport, Transport {
    private final io.vertx.core.transport.Transport selected;
    private final Transport real;
    private final List<ServerChannel> ports = new CopyOnWriteArrayList<>();
    private final Consumer<ServerChannel> onPort;

    /** Selects the transport. */
    public SocketTransport() {
        this(port -> {});
    }

    /** Selects the transport, which passes each listening socket to {@code onPort} before it is bound. */
    public SocketTransport(Consumer<ServerChannel> onPort) {
        this.onPort = onPort;
        io.vertx.core.transport.Transport preferred = io.vertx.core.transport.Transport.nativeTransport();
        selected = preferred != null && preferred.available() ? preferred : NIO;
        real = selected.implementation();
    }

    /**
     * Starts Vert.x with one event loop.
     *
     * @param handshakesMax limit for concurrent TLS handshakes
     */
    public Vertx start(int handshakesMax) {
        return Vertx.builder()
                .with(new VertxOptions()
                        .setEventLoopPoolSize(1)
                        .setWorkerPoolSize(1)
                        .setInternalBlockingPoolSize(handshakesMax)
                        .setFileSystemOptions(new FileSystemOptions()
                                .setClassPathResolvingEnabled(false)
                                .setFileCachingEnabled(false)))
                .withTransport(this)
                .build();
    }

    /** Stops accepting connections. The future does not fail. */
    public CompletableFuture<Void> closePorts() {
        return CompletableFuture.allOf(ports.stream()
                .filter(Channel::isActive)
                .map(port -> {
                    CompletableFuture<Boolean> closed = new CompletableFuture<>();
                    var _ = port.close().addListener(done -> closed.complete(true));
                    return closed;
                })
                .toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domainSocket) {
        ChannelFactory<? extends ServerChannel> factory = real.serverChannelFactory(domainSocket);
        return () -> {
            ServerChannel port = factory.newChannel();
            ports.add(port);
            onPort.accept(port);
            return port;
        };
    }

    @Override
    public String name() {
        return selected.name();
    }

    @Override
    public boolean available() {
        return true;
    }

    @Override
    public Throwable unavailabilityCause() {
        return real.unavailabilityCause();
    }

    @Override
    public Transport implementation() {
        return this;
    }

    @Override
    public boolean supportsDomainSockets() {
        return real.supportsDomainSockets();
    }

    @Override
    public boolean supportFileRegion() {
        return real.supportFileRegion();
    }

    @Override
    public java.net.SocketAddress convert(SocketAddress address) {
        return real.convert(address);
    }

    @Override
    public SocketAddress convert(java.net.SocketAddress address) {
        return real.convert(address);
    }

    @Override
    public IoHandlerFactory ioHandlerFactory() {
        return real.ioHandlerFactory();
    }

    @Override
    @SuppressWarnings("deprecation") // declared by Vert.x
    public DatagramChannel datagramChannel(io.netty.channel.socket.InternetProtocolFamily family) {
        return real.datagramChannel(family);
    }

    @Override
    public ChannelFactory<? extends DatagramChannel> datagramChannelFactory() {
        return real.datagramChannelFactory();
    }

    @Override
    public ChannelFactory<? extends Channel> channelFactory(boolean domainSocket) {
        return real.channelFactory(domainSocket);
    }

    @Override
    public void configure(TcpConfig config, boolean domainSocket, Bootstrap bootstrap) {
        real.configure(config, domainSocket, bootstrap);
    }

    @Override
    public void configure(TcpConfig config, boolean domainSocket, ServerBootstrap bootstrap) {
        real.configure(config, domainSocket, bootstrap);
    }
}
