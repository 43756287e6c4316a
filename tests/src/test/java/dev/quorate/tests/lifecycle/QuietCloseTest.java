/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(180)
class QuietCloseTest {
    private static final int ROUNDS = 5;

    @Test
    void logsNoExceptionWhenAPeerConnectsDuringTheClose(@TempDir Path work) throws InterruptedException {
        Logger netty = (Logger) LoggerFactory.getLogger("io.netty.bootstrap.ServerBootstrap");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        netty.addAppender(log);
        try {
            for (int round = 0; round < ROUNDS; round++) {
                closeWhileConnecting(work.resolve("member" + round));
            }
        } finally {
            netty.detachAppender(log);
        }
        assertThat(log.list).isEmpty();
    }

    private static void closeWhileConnecting(Path folder) throws InterruptedException {
        InetSocketAddress port = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePort.next());
        AtomicBoolean closed = new AtomicBoolean();
        AtomicInteger connections = new AtomicInteger();
        Runnable connect = () -> {
            while (!closed.get()) {
                try (Socket socket = new Socket()) {
                    socket.setSoLinger(true, 0); // leaves no port in TIME_WAIT
                    socket.connect(port, 1000);
                    connections.incrementAndGet();
                } catch (IOException e) {
                    return; // the port is closed
                }
            }
        };
        Thread peer = new Thread(connect, "connecting-peer");
        try (EmbeddedMember member = EmbeddedMember.on(folder)
                .name("a")
                .initialCluster("a=http://127.0.0.1:" + port.getPort())
                .launch()) {
            member.ready().join();
            peer.start();
            Conditions.await("connections", () -> connections.get() > 10);
        } finally {
            closed.set(true);
            peer.join();
        }
    }
}
