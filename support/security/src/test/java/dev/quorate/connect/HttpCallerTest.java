/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.connect;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.connect.HttpCaller.Request;
import dev.quorate.security.PemTls;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The test thread plays the server. */
@Timeout(120)
class HttpCallerTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
    private static final String CHUNKED =
            "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1;x=y\r\no\r\n1\r\nk\r\n0\r\nA: b\r\n\r\n";

    private final HttpCaller http = new HttpCaller(null, null);
    private ServerSocket server;

    @BeforeEach
    void listen() throws IOException {
        server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        server.setSoTimeout((int) LONG.toMillis());
    }

    @AfterEach
    void close() throws IOException {
        http.close();
        server.close();
    }

    private URI url(String origin, String path) {
        return URI.create(origin + ":" + server.getLocalPort() + path);
    }

    private CompletableFuture<HttpCaller.Response> get(String path) {
        return http.fetch(Request.get(url("http://127.0.0.1", path), 0), LONG);
    }

    /** Returns the head of the request that it has answered. */
    private static String answer(Socket client, String response) throws IOException {
        client.setSoTimeout((int) LONG.toMillis());
        String head = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1))
                .lines()
                .takeWhile(line -> !line.isEmpty())
                .collect(Collectors.joining("\n"));
        client.getOutputStream().write(response.getBytes(ISO_8859_1));
        return head;
    }

    private String answerOnce(String response) throws IOException {
        try (Socket client = server.accept()) {
            return answer(client, response);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX) // has more than one loopback address
    @Tag("slow")
    void triesAllAddressesOfAName() throws IOException {
        InetAddress[] addresses = {InetAddress.getByAddress(new byte[] {127, 0, 0, 2}), server.getInetAddress()};
        try (HttpCaller resolving = new HttpCaller(null, null, host -> addresses)) {
            var response = resolving.fetch(Request.get(url("http://u:secret@a_b", "/x?y"), 0), LONG);
            assertThat(answerOnce(OK))
                    .startsWith("GET /x?y HTTP/1.1\nHost: a_b:")
                    .doesNotContain("secret");
            assertThat(response.join().body()).isEqualTo("ok");
        }
    }

    @Test
    void reusesAConnectionForReadsUntilTheServerClosesIt() throws IOException {
        var first = get("/1");
        try (Socket client = server.accept()) {
            answer(client, CHUNKED);
            assertThat(first.join().body()).isEqualTo("ok");
            var second = get("/2");
            assertThat(answer(client, OK)).startsWith("GET /2 ");
            assertThat(second.join().body()).isEqualTo("ok");
        }
        var third = get("/3");
        assertThat(answerOnce(OK)).startsWith("GET /3 ");
        assertThat(third.join().body()).isEqualTo("ok");
    }

    @Test
    void doesNotRepeatAWrite() throws IOException {
        var write = http.fetch(new Request("POST", url("http://127.0.0.1", "/"), Map.of(), Bytes.EMPTY, 0), LONG);
        answerOnce("");
        assertThatThrownBy(write::join).hasCauseInstanceOf(EOFException.class);
    }

    @Test
    void followsARedirectWithoutGivingThePasswordToAnotherHost() throws IOException {
        Map<String, String> login = Map.of("Authorization", "Basic x");
        var response = http.fetch(new Request("PUT", url("http://127.0.0.1", "/a"), login, Bytes.EMPTY, 0), LONG);
        answerOnce("HTTP/1.1 307 Moved\r\nLocation: /b\r\n\r\n");
        assertThat(answerOnce("HTTP/1.1 307 Moved\r\nLocation: " + url("http://localhost", "/c") + "\r\n\r\n"))
                .startsWith("PUT /b ")
                .contains("Basic x");
        assertThat(answerOnce(OK)).startsWith("PUT /c ").doesNotContain("Basic x");
        assertThat(response.join().status()).isEqualTo(200);
    }

    @Test
    void closesTheConnectionOfACancelledRequest() throws IOException {
        var response = get("/");
        try (Socket client = server.accept()) {
            answer(client, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n");
            response.cancel(true);
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        } catch (SocketException e) {
            assertThat(e).hasMessageContaining("reset"); // closed before the client had read the head
        }
    }

    @Test
    void usesAProxyWithAndWithoutTls(@TempDir Path folder) throws IOException {
        TestAuthority authority = TestAuthority.create(folder, "authority");
        TestCertificate own =
                authority.issue("own", CertificateSpec.named("own").names("registry.test"));
        String trusted = authority.write("ca.crt").toString();
        Tls tls = new PemTls()
                .load(TlsSettings.of(
                        new TlsFiles(own.cert().toString(), own.key().toString(), "", "", trusted, "")));
        ProxySelector proxy = ProxySelector.of((InetSocketAddress) server.getLocalSocketAddress());
        try (HttpCaller proxied = new HttpCaller(tls.client()::newContext, proxy)) {
            var plain = proxied.fetch(Request.get(URI.create("http://registry.test/a"), 0), LONG);
            assertThat(answerOnce(OK)).startsWith("GET http://registry.test/a ");
            assertThat(plain.join().body()).isEqualTo("ok");

            var secure = proxied.fetch(Request.get(URI.create("https://registry.test/a"), 0), LONG);
            try (Socket client = server.accept()) {
                assertThat(answer(client, "HTTP/1.1 200 OK\r\n\r\n")).startsWith("CONNECT registry.test:443 ");
                Socket inner = tls.server().newContext().getSocketFactory().createSocket(client, null, true);
                assertThat(answer(inner, OK)).startsWith("GET /a ");
                assertThat(secure.join().body()).isEqualTo("ok");
            }
        }
    }

    private static byte[] bodyOf(byte... response) throws IOException {
        return new ResponseStream(new ByteArrayInputStream(response)).readAllBytes();
    }

    @Test
    void refusesATruncatedResponseAndLongHeaders() {
        for (String response : List.of(OK, CHUNKED)) {
            for (int length = 0; length < response.length(); length++) {
                byte[] part = Arrays.copyOf(response.getBytes(ISO_8859_1), length);
                assertThatThrownBy(() -> bodyOf(part)).isInstanceOf(EOFException.class);
            }
        }
        String endless = "HTTP/1.1 100 Continue\r\n\r\n".repeat(ResponseStream.HEAD_BYTES_MAX);
        assertThatThrownBy(() -> bodyOf(endless.getBytes(ISO_8859_1))).hasMessageContaining("more than 65536 bytes");
    }

    @Test
    void failsOnlyWithItsDeclaredExceptionOnMutations() {
        new Mutations(IOException.class, input -> bodyOf(input.getBytes(ISO_8859_1))).checkMutationsOf(OK, CHUNKED);
    }
}
