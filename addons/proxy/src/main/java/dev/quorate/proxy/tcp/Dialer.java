/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.tcp;

import dev.quorate.api.platform.TcpKeepAlive;
import dev.quorate.transport.grpc.socket.KeepAliveOptions;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import org.apiguardian.api.API;

/** Opens TCP connections with keep-alive, to the first address of a name that accepts them. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class Dialer {
    private final List<ChannelOption<Integer>> timers = KeepAliveOptions.nioTimers();
    private final Names names;
    private final Duration timeout;

    /** Resolver of host names. May block. */
    interface Names {
        InetAddress[] addressesOf(String host) throws UnknownHostException;
    }

    /** Creates a dialer with a time limit that the addresses of a name share. */
    public Dialer(Duration timeout) {
        this(InetAddress::getAllByName, timeout);
    }

    Dialer(Names names, Duration timeout) {
        this.names = names;
        this.timeout = timeout;
    }

    /**
     * Connects. Blocks while it resolves the name.
     *
     * @param loop event loop on NIO, which also notifies the listeners of the result
     * @return a connection that does not read yet, or the failure of the last address
     */
    public Future<Channel> connect(String host, int port, EventLoop loop) {
        Promise<Channel> result = loop.newPromise();
        try {
            List<InetAddress> addresses = List.of(names.addressesOf(host));
            Bootstrap bootstrap = new Bootstrap()
                    .group(loop)
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.AUTO_READ, false)
                    .option(ChannelOption.TCP_NODELAY, true)
                    .option(ChannelOption.SO_KEEPALIVE, true)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int)
                            Math.max(1, timeout.toMillis() / addresses.size()));
            timers.forEach(timer -> bootstrap.option(timer, TcpKeepAlive.SECONDS));
            connect(bootstrap, addresses, port, result);
        } catch (UnknownHostException e) {
            result.setFailure(e);
        }
        return result;
    }

    private static void connect(Bootstrap bootstrap, List<InetAddress> addresses, int port, Promise<Channel> result) {
        bootstrap
                .handler(new ChannelInboundHandlerAdapter())
                .connect(addresses.get(0), port)
                .addListener((ChannelFuture attempt) -> {
                    if (attempt.isSuccess()) {
                        result.setSuccess(attempt.channel());
                    } else if (addresses.size() > 1) {
                        connect(bootstrap, addresses.subList(1, addresses.size()), port, result);
                    } else {
                        result.setFailure(attempt.cause());
                    }
                });
    }
}
