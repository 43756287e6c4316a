/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A start that fails must release the transport, the log and the store. Otherwise the program could not start the
 * member again on the same data directory, since the directory would still be locked.
 */
class RunningMemberStartTest {
    private static final Set<PeerTransport> OPEN_TRANSPORTS = ConcurrentHashMap.newKeySet();
    private static volatile boolean portInUse;

    /** Provider of a transport that cannot listen while the port is in use. Loaded as a service. */
    public static final class TestTransportProvider implements PeerTransportProvider {
        @Override
        public String name() {
            return "test";
        }

        @Override
        public Peers open(PeerSettings settings, PeerObserver observer) {
            TestTransport transport = new TestTransport();
            OPEN_TRANSPORTS.add(transport);
            return new Peers(transport, transport);
        }

        @Override
        public CompletionStage<Answer> ask(
                String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long timeoutNanos) {
            return TestTransport.unreachable();
        }
    }

    private static final class TestTransport implements PeerTransport, PeerCalls {
        static <T> CompletableFuture<T> unreachable() {
            return CompletableFuture.failedFuture(
                    new PeerCallException(PeerCallException.Reason.UNREACHABLE, "no peers"));
        }

        @Override
        public void start(Receiver receiver) throws IOException {
            if (portInUse) {
                throw new IOException("address already in use");
            }
        }

        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            return unreachable();
        }

        @Override
        public void handle(String name, Handler handler) {}

        @Override
        public void addPeer(long memberId, List<String> urls) {}

        @Override
        public void removePeer(long memberId) {}

        @Override
        public void send(List<Message> messages) {}

        @Override
        public void sendSnapshot(Message message, SnapshotState state) {
            state.close();
        }

        @Override
        public long connectedNanos(long memberId) {
            return -1;
        }

        @Override
        public void close() {
            OPEN_TRANSPORTS.remove(this);
        }
    }

    @Test
    void canStartAgainAfterTheTransportCouldNotListen(@TempDir Path directory) throws IOException {
        Path services = Files.createDirectories(directory.resolve("classes/META-INF/services"));
        Files.writeString(
                services.resolve(PeerTransportProvider.class.getName()), TestTransportProvider.class.getName());
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        URL[] classes = {directory.resolve("classes").toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(classes, getClass().getClassLoader())) {
            thread.setContextClassLoader(loader);
            MemberConfig config = MemberConfig.DEFAULTS
                    .with(Flags.STORAGE, "h2")
                    .with(Flags.DATA_DIR, directory.resolve("data"))
                    .with(Flags.LISTEN_PEER_URLS, List.of("http://localhost:2380"))
                    .with(Flags.PEER_TRANSPORT, "test");
            portInUse = true;
            assertThatThrownBy(() -> RunningMember.start(config))
                    .isInstanceOf(BootException.class)
                    .hasMessageContaining("address already in use");
            assertThat(OPEN_TRANSPORTS).isEmpty();
            portInUse = false;
            try (RunningMember member = RunningMember.start(config)) {
                member.services()
                        .kv()
                        .put(PutRequest.of(Bytes.utf8("key"), Bytes.utf8("value")))
                        .join();
            }
            assertThat(OPEN_TRANSPORTS).isEmpty();
        } finally {
            thread.setContextClassLoader(previous);
        }
    }
}
