/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Quorate;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.PemTls;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.client.Relay;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The steps of "CA rotation" in {@code docs/operators/tls.md}. */
@Timeout(300)
@Tag("extended")
class NewAuthorityIT {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Pattern SUBJECT =
            Pattern.compile("quorate_certificate_expiry_timestamp_seconds\\{.*subject=\"CN=(.*)\",use=\"(.*)\"}");

    @TempDir
    Path work;

    private final List<AutoCloseable> open = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();
    private final AtomicBoolean writing = new AtomicBoolean(true);
    private final List<Writer> writers = new ArrayList<>();
    private TestAuthority former;
    private TestAuthority next;
    private TlsClient ofFormer;
    private TlsClient ofNext;

    /** The files of a member, a proxy or a client. Each is replaced by a rename. */
    private final class Home {
        final Path folder;
        final Path authorities;
        final Path cert;
        final Path key;

        Home(String name) throws IOException {
            folder = Files.createDirectories(work.resolve(name));
            authorities = folder.resolve("ca.crt");
            cert = folder.resolve("tls.crt");
            key = folder.resolve("tls.key");
            trust(former);
            renew(former, "old");
        }

        void trust(TestAuthority... trusted) throws IOException {
            StringBuilder text = new StringBuilder();
            for (TestAuthority each : trusted) {
                text.append(Files.readString(each.write("written.crt")));
            }
            replace(authorities, Files.writeString(work.resolve("ca.tmp"), text));
        }

        synchronized void renew(TestAuthority authority, String name) throws IOException {
            TestCertificate issued = authority.issue("issued", local(name));
            replace(cert, issued.cert());
            replace(key, issued.key());
        }

        /** Holds the lock because {@code open} refuses a key that does not match. */
        synchronized Quorate connect(int port) {
            return Quorate.builder(url(port))
                    .trust(authorities)
                    .identity(cert, key)
                    .timeLimit(LIMIT)
                    .open();
        }

        List<String> flags(String prefix) {
            return List.of(
                    prefix + "cert-file=" + cert,
                    prefix + "key-file=" + key,
                    prefix + "trusted-ca-file=" + authorities);
        }
    }

    /** A member behind relays, which can close its connections or lead those of peers elsewhere. */
    private final class Member {
        final int clientPort = Ports.next();
        final int peerPort = Ports.next();
        final int metricsPort = Ports.next();
        final AtomicInteger peerTarget = new AtomicInteger(peerPort);
        final Relay clients = own(new Relay(() -> clientPort));
        final Relay peers = own(new Relay(peerTarget::get));
        final String name = "m" + members.size();
        final Home home = new Home(name);

        Member() throws IOException {}

        ServerProcess spawn(String transport) throws IOException {
            return own(ServerCommand.quorate(home.folder)
                    .member(name, url(peers.port()))
                    .listenToPeers(url(peerPort))
                    .cluster(members.stream()
                            .map(each -> each.name + "=" + url(each.peers.port()))
                            .collect(Collectors.joining(",")))
                    .clients(url(clientPort), clientPort)
                    .flags("--listen-metrics-urls=" + url(metricsPort), "--peer-transport=" + transport)
                    .flags("--client-cert-auth", "--peer-client-cert-auth")
                    .flags("--election-timeout=3000") // an election on a busy machine would fail a write
                    .flags(home.flags("--"))
                    .flags(home.flags("--peer-"))
                    .spawn());
        }
    }

    /** Writes until it is stopped, or until its first failure. */
    private final class Writer {
        final AtomicInteger count = new AtomicInteger();
        final CompletableFuture<Void> end;

        Writer(IntConsumer write) {
            end = CompletableFuture.runAsync(
                    () -> {
                        while (writing.get()) {
                            write.accept(count.get());
                            count.incrementAndGet();
                            Conditions.pause(Duration.ofMillis(20));
                        }
                    },
                    task -> new Thread(task, "writer").start());
        }
    }

    @BeforeEach
    void createAuthorities() {
        former = TestAuthority.create(work, "former");
        next = TestAuthority.create(work, "next");
        ofFormer = TlsClient.with(former.issue("of-former", local("probe")));
        ofNext = TlsClient.with(next.issue("of-next", local("probe")));
    }

    @AfterEach
    void stop() throws Exception {
        writing.set(false);
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "grpc"})
    void movesAClusterUnderWrites(String transport) throws IOException, InterruptedException {
        startCluster(transport);
        Home client = new Home("client");
        List<Home> homes = new ArrayList<>(List.of(client));
        members.forEach(member -> homes.add(member.home));
        Quorate lasting = own(client.connect(members.get(0).clients.port()));
        writers.add(new Writer(number -> lasting.put("key/lasting/" + number, "")));
        writers.add(new Writer(number -> {
            try (Quorate fresh = client.connect(members.get(number % 3).clientPort)) {
                fresh.put("key/fresh/" + number, "");
            }
        }));
        SSLContext resuming = ofFormer.context();
        awaitWrites();
        assertPorts(ofNext.context(), false);

        for (Home home : homes) { // step 1
            home.trust(former, next);
            awaitWrites();
        }
        awaitCertificates("old", "former", "next");
        for (Home home : homes) { // step 2
            home.renew(next, "new");
            awaitWrites();
        }
        awaitCertificates("new", "former", "next");
        assertPorts(resuming, true);
        for (Home home : homes) { // step 3
            home.trust(next);
            awaitWrites();
        }
        writing.set(false);
        writers.forEach(writer -> writer.end.join());
        assertThat(lasting.list("key/").count())
                .isEqualTo(writers.stream().mapToLong(each -> each.count.get()).sum());

        assertPorts(resuming, false);
        assertPorts(ofFormer.context(), false);
        assertPorts(ofNext.context(), true);
        awaitCertificates("new", "next");
        assertWorksWithNewConnections(client, lasting);
        assertPeersDialOnlyTheNewAuthority();
    }

    private void startCluster(String transport) throws IOException, InterruptedException {
        for (int i = 0; i < 3; i++) {
            members.add(new Member());
        }
        List<ServerProcess> processes = new ArrayList<>();
        for (Member member : members) {
            processes.add(member.spawn(transport));
        }
        for (ServerProcess process : processes) {
            process.awaitReady();
        }
    }

    /** Waits until each writer has begun and finished a write. */
    private void awaitWrites() {
        for (Writer writer : writers) {
            int target = writer.count.get() + 2;
            Conditions.await("writes", () -> writer.end.isDone() || writer.count.get() >= target);
            writer.end.getNow(null); // throws the failure of a write
        }
    }

    private void awaitCertificates(String own, String... authorities) {
        List<String> expected = new ArrayList<>();
        for (String use : List.of("client", "peer")) {
            expected.add(use + " " + own);
            List.of(authorities).forEach(name -> expected.add(use + "-authority " + name));
        }
        members.forEach(member -> awaitSeries(member.metricsPort, "/metrics", expected));
    }

    private void awaitSeries(int port, String path, List<String> expected) {
        Conditions.retry(
                "the certificates " + expected,
                () -> SUBJECT.matcher(page(port, path))
                        .results()
                        .map(found -> found.group(2) + " " + found.group(1))
                        .toList(),
                found -> found.size() == expected.size() && found.containsAll(expected));
    }

    private String page(int port, String path) throws IOException {
        try (SSLSocket socket = dial(ofNext.context(), port)) {
            String request = "GET " + path + " HTTP/1.0\r\nHost: localhost\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private void assertPorts(SSLContext caller, boolean accepted) throws IOException {
        for (Member member : members) {
            for (int port : List.of(member.clientPort, member.peerPort, member.metricsPort)) {
                assertThat(accepts(port, caller))
                        .as("port %d of %s", port, member.name)
                        .isEqualTo(accepted);
            }
        }
    }

    /** In TLS 1.2, the client learns within the handshake whether its certificate is accepted. */
    private static boolean accepts(int port, SSLContext caller) throws IOException {
        try (SSLSocket socket = dial(caller, port)) {
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            return completesHandshake(socket);
        }
    }

    private static boolean completesHandshake(SSLSocket socket) throws IOException {
        try {
            socket.startHandshake();
            return true;
        } catch (SSLException | SocketException e) {
            return false;
        }
    }

    private void assertWorksWithNewConnections(Home client, Quorate lasting) {
        for (Member member : members) {
            member.peers.closeConnections();
            member.clients.closeConnections();
        }
        for (Member member : members) { // a write in flight on a closed connection fails, so these are repeated
            try (Quorate fresh = client.connect(member.clientPort)) {
                Conditions.await("a read", () -> catchThrowable(() -> fresh.get("last")) == null);
                Conditions.await("a write", () -> catchThrowable(() -> fresh.put("last", member.name)) == null);
            }
        }
        assertThat(lasting.get("last")).isPresent();
    }

    /**
     * Leads all connections of peers to a server of the test. With gRPC, a stream in either direction would end the
     * dialling.
     */
    private void assertPeersDialOnlyTheNewAuthority() throws IOException {
        for (TestAuthority authority : List.of(former, next)) {
            TestCertificate own = authority.issue("server", local("server"));
            String trusted = next.write("next.crt").toString();
            Tls tls = new PemTls()
                    .load(TlsSettings.of(
                            new TlsFiles(own.cert().toString(), own.key().toString(), "", "", trusted, "")));
            try (SSLServerSocket server = (SSLServerSocket)
                    tls.server().newContext().getServerSocketFactory().createServerSocket(0, 50, LOOPBACK)) {
                server.setSoTimeout((int) LIMIT.toMillis());
                members.forEach(member -> member.peerTarget.set(server.getLocalPort()));
                members.forEach(member -> member.peers.closeConnections());
                try (SSLSocket socket = (SSLSocket) server.accept()) {
                    socket.setSoTimeout((int) LIMIT.toMillis());
                    assertThat(completesHandshake(socket)).isEqualTo(authority.equals(next));
                }
            }
        }
    }

    @Test
    void theProxyFollowsItsFilesAndReportsDamageWithoutAConnection() throws IOException, InterruptedException {
        Home home = new Home("proxy");
        Home upstream = new Home("upstream");
        int port = Ports.next();
        List<String> words = new ArrayList<>(List.of(TestPrograms.quorate().toString(), "grpc-proxy", "start"));
        words.addAll(List.of("--listen-addr=127.0.0.1:" + port, "--cacert=" + upstream.authorities));
        words.add("--endpoints=" + url(Ports.next()));
        words.addAll(home.flags("--"));
        ServerProcess proxy = own(ServerProcess.spawn(new ProcessBuilder(words), home.folder, port));
        proxy.awaitLine("started gRPC proxy");

        String damage = "cannot use the file of trusted authorities " + home.authorities;
        Files.delete(home.authorities);
        proxy.awaitLine(damage);
        assertThat(accepts(port, ofFormer.context())).isTrue();
        home.trust(next);
        upstream.trust(next);
        proxy.awaitLine("read the trusted authorities of " + home.authorities);
        assertThat(accepts(port, ofFormer.context())).isFalse();
        awaitSeries(port, "/proxy/metrics", List.of("client old", "client-authority next", "member-authority next"));
        assertThat(proxy.log()).filteredOn(line -> line.contains(damage)).hasSize(1);
    }

    private static SSLSocket dial(SSLContext context, int port) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(LOOPBACK, port);
        socket.setSoTimeout((int) LIMIT.toMillis());
        return socket;
    }

    private static void replace(Path file, Path with) throws IOException {
        Files.move(with, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private static CertificateSpec local(String name) {
        return CertificateSpec.named(name).addresses("127.0.0.1");
    }

    private static String url(int port) {
        return "https://127.0.0.1:" + port;
    }

    private <T extends AutoCloseable> T own(T part) {
        open.add(0, part);
        return part;
    }
}
