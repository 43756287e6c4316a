/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link ConnectionContract} with TLS, and checks how a transport uses certificates. */
public abstract class TlsConnectionContract extends ConnectionContract {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    @TempDir
    private static Path folder;

    private static @Nullable PeerTls certificate;

    private final PeerTransportProvider provider;
    private final String eventLoopThreads;

    /**
     * Creates the tests of one transport.
     *
     * @param provider opens the transport
     * @param eventLoopThreads first characters of the names of its event loop threads
     */
    protected TlsConnectionContract(PeerTransportProvider provider, String eventLoopThreads) {
        super(provider);
        this.provider = provider;
        this.eventLoopThreads = eventLoopThreads;
    }

    @BeforeAll
    static void createCertificate() {
        certificate = TestTls.create(folder, "ip:127.0.0.1,ip:::1");
    }

    @Override
    protected String freeAddress() {
        return "https://127.0.0.1:" + FreePort.next();
    }

    @Override
    protected @Nullable PeerTls tls() {
        return certificate;
    }

    /** Starts a member that answers one type of call. */
    private Peers start(String url, @Nullable PeerTls tls) throws IOException {
        PeerSettings settings = new PeerSettings(
                new PeerIdentity(1, 1, List.of(url), "3.7.1", "3.0.0"), List.of(url), tls, TIMEOUT_NANOS, 1_572_864);
        Peers peers = provider.open(settings, PeerObserver.NONE);
        peers.calls().handle(PeerCallNames.MEMBERS, request -> CompletableFuture.completedFuture(Bytes.utf8("[]")));
        peers.transport().start(new Recorder());
        return peers;
    }

    private CompletableFuture<Answer> call(String url, @Nullable PeerTls tls) {
        return provider.ask(url, PeerCallNames.MEMBERS, Bytes.EMPTY, tls, PeerSockets.DEFAULTS, TIMEOUT_NANOS)
                .toCompletableFuture();
    }

    /** Skips the calling test unless it can listen on {@code ::1}. Some containers and hosts turn IPv6 off. */
    public static void assumeIpv6() {
        try {
            new ServerSocket(0, 1, InetAddress.getAllByName("::1")[0]).close();
        } catch (IOException e) {
            Assumptions.abort("needs IPv6, but cannot listen on ::1: " + e);
        }
    }

    @Test
    void answersAtAnIpv6Address() throws IOException {
        assumeIpv6();
        for (String scheme : List.of("http", "https")) {
            String url = scheme + "://[::1]:" + FreePort.next();
            PeerTransport member = start(url, tls()).transport();
            try (member) {
                assertThat(call(url, tls()).join().body()).isEqualTo(Bytes.utf8("[]"));
            }
        }
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX) // has more than one loopback address
    void connectsFromTheLocalAddress() throws IOException {
        PeerSockets sockets = new PeerSockets(false, TIMEOUT_NANOS, TIMEOUT_NANOS, "127.0.0.2");
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<Answer> call = provider.ask(
                            "http://127.0.0.1:" + server.getLocalPort(),
                            PeerCallNames.MEMBERS,
                            Bytes.EMPTY,
                            null,
                            sockets,
                            TIMEOUT_NANOS)
                    .toCompletableFuture();
            server.setSoTimeout(30_000);
            try (Socket accepted = server.accept()) {
                assertThat(accepted.getInetAddress().getHostAddress()).isEqualTo("127.0.0.2");
            }
            assertThatThrownBy(call::join).hasCauseInstanceOf(PeerCallException.class);
        }
    }

    @Test
    @Tag("slow")
    void requiresTrustedCertificatesOnBothSides() throws IOException {
        String url = freeAddress();
        Peers peers = start(url, certificate);
        try {
            assertThat(call(url, certificate).join().body()).isEqualTo(Bytes.utf8("[]"));
            assertThatThrownBy(call(url, TestTls.create(folder, "ip:127.0.0.1"))::join)
                    .hasCauseInstanceOf(PeerCallException.class);
            assertThatThrownBy(call(url, null)::join).hasCauseInstanceOf(PeerCallException.class);
        } finally {
            peers.transport().close();
        }
    }

    @Test
    void rejectsCertificateOfAnotherHost() throws IOException {
        PeerTls otherHost = TestTls.create(folder, "dns:elsewhere.example");
        String url = freeAddress();
        Peers peers = start(url, otherHost);
        try {
            assertThatThrownBy(call(url, otherHost)::join).hasCauseInstanceOf(PeerCallException.class);
        } finally {
            peers.transport().close();
        }
    }

    @Test
    void checksTheCertificateAgainstTheNameInTheUrlAndNotItsAddress() throws IOException {
        PeerTls named = TestTls.create(folder, "dns:localhost");
        String url = freeAddress();
        String otherUrl = freeAddress();
        Peers peers = start(url, named);
        Peers other = start(otherUrl, certificate);
        try {
            assertThat(call(url.replace("127.0.0.1", "localhost"), named).join().body())
                    .isEqualTo(Bytes.utf8("[]"));
            assertThatThrownBy(call(otherUrl.replace("127.0.0.1", "localhost"), certificate)::join)
                    .hasCauseInstanceOf(PeerCallException.class);
        } finally {
            peers.transport().close();
            other.transport().close();
        }
    }

    @Test
    void checksClientCertificateWithItsAddressOutsideOfTheEventLoop() throws IOException {
        HostRecorder hosts = new HostRecorder();
        PeerTls recorded = TestTls.create(folder, "ip:127.0.0.1", hosts);
        String url = freeAddress();
        Peers peers = start(url, recorded);
        try {
            assertThat(call(url, recorded).join().body()).isEqualTo(Bytes.utf8("[]"));
            assertThat(hosts.clients()).isNotEmpty().containsOnly("127.0.0.1");
            assertThat(hosts.threads()).noneMatch(name -> name.startsWith(eventLoopThreads));
        } finally {
            peers.transport().close();
        }
    }
}
