/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.socket;

import dev.quorate.api.platform.ReadinessNotifier;
import dev.quorate.api.text.FailureText;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/** Readiness notifier that uses Netty's epoll transport. */
@API(status = API.Status.INTERNAL)
public final class EpollReadyNotice implements ReadinessNotifier {
    /** Creates the notifier; called by {@link java.util.ServiceLoader}. */
    public EpollReadyNotice() {}

    @Override
    public void send(String socket) throws IOException {
        if (!Epoll.isAvailable()) {
            Throwable cause = Epoll.unavailabilityCause();
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            throw new IOException("cannot load the native library that sends the notification: " + cause.getMessage()
                    + "; put -Dio.netty.native.workdir=DIR into QUORATE_JAVA_OPTS, with a directory that permits"
                    + " execution, or use Type=exec in the unit");
        }
        MultiThreadIoEventLoopGroup loop = new MultiThreadIoEventLoopGroup(
                1, new DefaultThreadFactory("quorate-notify", true), EpollIoHandler.newFactory());
        try {
            String address = socket.startsWith("@") ? "\0" + socket.substring(1) : socket;
            // Netty does not write to a datagram socket that is neither bound nor connected.
            Channel channel = new Bootstrap()
                    .group(loop)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(new DomainSocketAddress(address))
                    .syncUninterruptibly()
                    .channel();
            channel.writeAndFlush(ByteBufUtil.writeUtf8(channel.alloc(), "READY=1"))
                    .syncUninterruptibly();
        } catch (RuntimeException e) {
            throw new IOException("cannot write to " + socket + ": " + FailureText.of(e), e);
        } finally {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }
}
