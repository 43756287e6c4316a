/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.tcp;

import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.TcpKeepAlive;
import dev.quorate.api.text.AddressText;
import dev.quorate.logging.Logs;
import dev.quorate.transport.grpc.socket.KeepAliveOptions;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Forwards TCP connections to the members of a cluster. An endpoint that cannot be reached gets no connections until an
 * attempt to connect succeeds again. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/tcpproxy/userspace.go}.
 */
@API(status = API.Status.INTERNAL)
public final class TcpGateway implements AutoCloseable {
    private static final Logger LOG = Logs.of(TcpGateway.class);
    private static final Duration RETRY_DELAY_DEFAULT = Duration.ofMinutes(5);

    private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(30);

    /** Resolvers wait for name servers, which may take seconds. */
    private static final int RESOLVER_THREADS = 4;

    private final Remotes remotes;
    private final Dialer dialer;
    private final Duration retryDelay;
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(
            Math.max(1, Runtime.getRuntime().availableProcessors()),
            new DefaultThreadFactory("quorate-gateway", true),
            NioIoHandler.newFactory());
    private final ExecutorService resolver = new ThreadPoolExecutor(
            RESOLVER_THREADS,
            RESOLVER_THREADS,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("quorate-resolver", true));

    private TcpGateway(Remotes remotes, Dialer dialer, Duration retryDelay) {
        this.dialer = dialer;
        this.remotes = remotes;
        this.retryDelay = retryDelay.isZero() ? RETRY_DELAY_DEFAULT : retryDelay;
    }

    /**
     * Starts to listen.
     *
     * @param address address to listen on
     * @param endpoints endpoints of the members, at least one
     * @param retryDelay time between attempts to reach an endpoint again; zero for five minutes
     * @param random chooses among endpoints with a weight
     * @return the running gateway
     * @throws IOException if the address is not available
     */
    public static TcpGateway start(
            InetSocketAddress address, List<ServiceEndpoint> endpoints, Duration retryDelay, RandomGenerator random)
            throws IOException {
        return start(address, endpoints, retryDelay, random, new Dialer(DIAL_TIMEOUT));
    }

    static TcpGateway start(
            InetSocketAddress address,
            List<ServiceEndpoint> endpoints,
            Duration retryDelay,
            RandomGenerator random,
            Dialer dialer)
            throws IOException {
        TcpGateway gateway = new TcpGateway(new Remotes(endpoints, random), dialer, retryDelay);
        ServerBootstrap server = new ServerBootstrap().childOption(ChannelOption.SO_KEEPALIVE, true);
        KeepAliveOptions.nioTimers().forEach(timer -> server.childOption(timer, TcpKeepAlive.SECONDS));
        ChannelFuture bound = server.group(gateway.loops)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel client) {
                        gateway.forward(client);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            gateway.close();
            throw new IOException(
                    "listen tcp " + AddressText.of(address) + ": "
                            + bound.cause().getMessage(),
                    bound.cause());
        }
        gateway.loops
                .next()
                .scheduleWithFixedDelay(
                        gateway::retryInactive,
                        gateway.retryDelay.toNanos(),
                        gateway.retryDelay.toNanos(),
                        TimeUnit.NANOSECONDS);
        LOG.atInfo()
                .addKeyValue(
                        "endpoints",
                        endpoints.stream().map(ServiceEndpoint::address).toList())
                .log("ready to proxy client requests");
        return gateway;
    }

    /** Connects a client to the next endpoint that can be reached; closes the connection if there is none. */
    private void forward(Channel client) {
        Remote remote = remotes.next();
        if (remote == null) {
            client.close();
            return;
        }
        connect(remote, client.eventLoop(), attempt -> {
            if (attempt.isSuccess() && client.isActive()) {
                Relay.connect(client, attempt.getNow());
            } else if (attempt.isSuccess()) {
                attempt.getNow().close();
            } else {
                remote.setActive(false);
                log("deactivated endpoint", remote, attempt.cause());
                forward(client);
            }
        });
    }

    /** Connects to an endpoint. The connection does not read yet. The callback runs on the event loop. */
    private void connect(Remote remote, EventLoop loop, Consumer<Future<Channel>> then) {
        ServiceEndpoint endpoint = remote.endpoint();
        resolver.execute(() -> dialer.connect(endpoint.host(), endpoint.port(), loop)
                .addListener((Future<Channel> attempt) -> then.accept(attempt)));
    }

    private void retryInactive() {
        for (Remote remote : remotes.all()) {
            if (!remote.isActive()) {
                connect(remote, loops.next(), attempt -> {
                    if (attempt.isSuccess()) {
                        attempt.getNow().close();
                        remote.setActive(true);
                        LOG.atInfo()
                                .addKeyValue("address", remote.endpoint().address())
                                .log("activated");
                    } else {
                        log(
                                "failed to activate endpoint (stay inactive for another interval)",
                                remote,
                                attempt.cause());
                    }
                });
            }
        }
    }

    private void log(String message, Remote remote, Throwable cause) {
        LOG.atWarn()
                .addKeyValue("address", remote.endpoint().address())
                .addKeyValue("interval", DurationText.format(retryDelay))
                .addKeyValue("error", cause.getMessage())
                .log(message);
    }

    @Override
    public void close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        resolver.shutdown();
    }
}
