/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.socket;

import dev.quorate.api.platform.TcpKeepAlive;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.List;
import org.apiguardian.api.API;

/** Options of Netty for {@link TcpKeepAlive}. gRPC enables keep-alive, but does not set its timers. */
@API(status = API.Status.INTERNAL)
public final class KeepAliveOptions {
    private KeepAliveOptions() {}

    /** Returns the options to set to {@link TcpKeepAlive#SECONDS}: those of epoll if available, otherwise of NIO. */
    public static List<ChannelOption<Integer>> timers() {
        return Epoll.isAvailable()
                ? List.of(EpollChannelOption.TCP_KEEPIDLE, EpollChannelOption.TCP_KEEPINTVL)
                : nioTimers();
    }

    public static List<ChannelOption<Integer>> nioTimers() {
        try (Socket unconnected = new Socket()) {
            return TcpKeepAlive.timers(unconnected.supportedOptions()).stream()
                    .map(NioChannelOption::of)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the options of a socket", e);
        }
    }
}
