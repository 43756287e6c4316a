/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static dev.quorate.s3.AgeEncryptionTest.random;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.ObjectStore.Page;
import dev.quorate.api.waiting.Conditions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The adapter against a scripted service on loopback. */
@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // a blocked socket ignores interrupts
class FaultyServiceTest {
    /** In place of a response: the service neither reads the body nor answers. */
    private static final String HANG = "";

    private static final String STARTED =
            "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>";

    private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private ServerSocketFactory sockets = ServerSocketFactory.getDefault();
    private String parameters = "?endpoint=http://127.0.0.1:";
    private Duration timeout = Duration.ofSeconds(30);

    @TempDir
    Path folder;

    @BeforeEach
    void setCredentials() {
        set("aws.disableEc2Metadata", "true");
        set("aws.endpointUrl", "http://127.0.0.1:0"); // no default of the SDK leads off this machine
        set("aws.accessKeyId", "hidden-id");
        set("aws.secretAccessKey", "hidden-key");
        set("aws.configFile", folder.resolve("none").toString());
        set("aws.sharedCredentialsFile", folder.resolve("none").toString());
    }

    private void set(String property, String value) {
        System.setProperty(property, value);
        open.add(() -> System.clearProperty(property));
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private static String response(int status, String headers, String body) {
        return "HTTP/1.1 " + status + " X\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n" + headers
                + "\r\n" + body;
    }

    private static String listing(String content) {
        return response(200, "", "<ListBucketResult><Name>bucket</Name>" + content + "</ListBucketResult>");
    }

    private ObjectStore store(UnaryOperator<String> script) throws IOException {
        ObjectStore store = new S3Store(S3Url.parse("s3://bucket/p" + parameters + serve(script)), timeout);
        open.add(store);
        return store;
    }

    /** Starts a service that computes each response from the head of the request, and returns its port. */
    private int serve(UnaryOperator<String> script) throws IOException {
        ServerSocket listener = sockets.createServerSocket(0, 50, InetAddress.getLoopbackAddress());
        listener.setReceiveBufferSize(64 << 10);
        open.add(listener);
        new Thread(
                        () -> {
                            while (!listener.isClosed()) {
                                try {
                                    answer(listener.accept(), script);
                                } catch (IOException | UncheckedIOException e) {
                                    // The client has given up, or the test is over.
                                }
                            }
                        },
                        "service")
                .start();
        return listener.getLocalPort();
    }

    private void answer(Socket socket, UnaryOperator<String> script) throws IOException {
        open.add(socket);
        BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
        String head =
                String.join("\n", in.lines().takeWhile(line -> !line.isEmpty()).toList());
        requests.add(head);
        String response = script.apply(head);
        if (!response.equals(HANG)) {
            Matcher length = Pattern.compile("(?i)\nContent-Length: (\\d+)").matcher(head);
            long bytes = length.find() ? Long.parseLong(length.group(1)) : 0;
            if (in.skip(bytes) == bytes) {
                socket.getOutputStream().write(response.getBytes(ISO_8859_1));
            }
            socket.close();
        }
    }

    /** Makes the following services use TLS, and returns the file of their certificate. */
    private Path useTls() throws Exception {
        Path keys = folder.resolve("keys.p12");
        ProcessBuilder keytool = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        keytool.command()
                .addAll(List.of(
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=s3",
                        "-ext",
                        "san=ip:127.0.0.1",
                        "-storepass",
                        "changeit",
                        "-keystore",
                        keys.toString()));
        assertThat(Conditions.killedAfterLimit(keytool.start()).waitFor()).isZero();
        KeyStore store = KeyStore.getInstance(keys.toFile(), "changeit".toCharArray());
        KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
        managers.init(store, "changeit".toCharArray());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        sockets = context.getServerSocketFactory();
        String pem = Base64.getMimeEncoder()
                .encodeToString(store.getCertificate("mykey").getEncoded());
        return Files.writeString(
                folder.resolve("ca.pem"),
                "\uFEFF-----BEGIN CERTIFICATE-----\r\n" + pem + "\r\n-----END CERTIFICATE-----\r\n");
    }

    @ParameterizedTest
    @CsvSource({
        "404, <html>Not found</html>, not that of an S3 service",
        "404, '', not that of an S3 service",
        "200, <html><body>Log in</body></html>, not that of an S3 service",
        "200, <!DOCTYPE html><p>Log in, not that of an S3 service",
        "200, '', not that of an S3 service",
        "302, '', not that of an S3 service",
        "404, <Error><Code>NoSuchBucket</Code></Error>, bucket does not exist",
        "403, <Error><Code>InvalidAccessKeyId</Code><Message>hidden-id</Message></Error>, rejects the credentials",
        "403, <Error><Code>RequestTimeTooSkewed</Code></Error>, clock",
        "400, <Error><Code>AuthorizationHeaderMalformed</Code><Message>expecting 'eu-west-1'</Message></Error>, region=eu-west-1",
        "400, <Error><Code>Other</Code><Message>quota reached</Message></Error>, quota reached",
    })
    void namesTheCauseAndNeverReportsAnEmptyLocation(int status, String body, String cause) throws IOException {
        ObjectStore store = store(head -> response(status, "", body));
        assertThatIOException()
                .isThrownBy(() -> store.list("", "", ""))
                .withMessageContainingAll("cannot list s3://bucket/p at http://127.0.0.1:", cause)
                .withMessageNotContainingAny("hidden", "Exception")
                .withNoCause();
        assertThatIOException()
                .isThrownBy(() -> store.get("a"))
                .isNotInstanceOf(NoSuchFileException.class)
                .withMessageContaining(cause);
        assertThatIOException()
                .isThrownBy(() -> store.put("a", out -> out.write(1)))
                .withMessageContaining(cause);
    }

    @Test
    void followsPagesAndRejectsAListingThatBreaksOff() throws IOException {
        String truncated = "<IsTruncated>true</IsTruncated>";
        ObjectStore store = store(head -> head.contains("continuation-token=last")
                ? listing("<IsTruncated>false</IsTruncated><Contents><Key>p/b</Key><Size>2</Size></Contents>")
                : head.contains("continuation-token=broken")
                        ? listing(truncated)
                        : listing(truncated + "<NextContinuationToken>last</NextContinuationToken>"));
        assertThat(store.list("", "", "")).isEqualTo(new Page(List.of(), "last"));
        assertThat(store.list("", "", "last")).isEqualTo(new Page(List.of(new Item("b", 2, 0)), ""));
        assertThatIOException().isThrownBy(() -> store.list("", "", "broken")).withMessageContaining("breaks off");
    }

    @Test
    void sendsOnlyWhatCompatibleServicesUnderstand() throws IOException {
        ObjectStore store = store(head -> response(
                200,
                "ETag: e\r\n",
                head.contains("?uploads")
                        ? STARTED
                        : head.startsWith("POST") ? "<Result><ETag>e</ETag></Result>" : ""));
        store.put("a", out -> out.write(1));
        store.put("a", out -> out.write(new byte[9 << 20]));
        assertThat(requests)
                .hasSize(5)
                .allSatisfy(head -> assertThat(head)
                        .containsPattern("^\\w+ /bucket/p/a")
                        .doesNotContainIgnoringCase("Expect:", "chunked", "x-amz-checksum", "x-amz-sdk-checksum"));
        assertThat(requests)
                .filteredOn(head -> head.startsWith("PUT"))
                .hasSize(3)
                .allMatch(head -> head.contains("Content-MD5: "));
    }

    @Test
    void abortsAfterAFailedPartThatTheContentIgnores() throws IOException {
        ObjectStore store = store(head -> head.startsWith("POST")
                ? response(200, "", STARTED)
                : response(403, "", "<Error><Code>AccessDenied</Code></Error>"));
        assertThatIOException()
                .isThrownBy(() ->
                        store.put("a", out -> assertThatIOException().isThrownBy(() -> out.write(new byte[9 << 20]))))
                .withMessageContaining("access is denied");
        assertThat(requests)
                .extracting(head -> head.substring(0, head.indexOf(' ')))
                .containsExactly("POST", "PUT", "DELETE");
    }

    @ParameterizedTest
    @CsvSource({"e, 206, abcdef", "replaced, 206, ''", "e, 200, ''"})
    void resumesOnlyTheSameObjectAtTheSamePosition(String tag, int status, String content) throws IOException {
        ObjectStore store = store(head -> head.contains("Range: bytes=3-")
                ? response(
                        status, "ETag: " + tag + (status == 206 ? "\r\nContent-Range: bytes 3-5/6\r\n" : "\r\n"), "def")
                : response(200, "ETag: e\r\n", "abcdef").replace("def", ""));
        if (content.isEmpty()) {
            assertThatIOException()
                    .isThrownBy(() -> store.get("a").readAllBytes())
                    .withMessageContaining("after 3 of 6 bytes");
        } else {
            assertThat(store.get("a")).hasContent(content);
        }
    }

    @Test
    void endsAPutThatTheServiceNeitherReadsNorAnswers() throws Exception {
        timeout = Duration.ofMillis(200);
        byte[] part = random(8 << 20);
        ObjectStore plain = store(head -> HANG);
        parameters = "?ca-file=" + useTls() + "&endpoint=https://127.0.0.1:";
        for (ObjectStore store : List.of(plain, store(head -> HANG))) {
            assertThatIOException()
                    .isThrownBy(() -> store.put("a", out -> out.write(part)))
                    .withMessageContaining("did not respond in time");
            assertThat(Thread.interrupted()).isFalse();
        }
    }

    @Test
    void trustsOnlyTheGivenCa() throws Exception {
        Path ca = useTls();
        parameters = "?endpoint=https://127.0.0.1:";
        ObjectStore untrusted = store(head -> listing(""));
        assertThatIOException()
                .isThrownBy(() -> untrusted.list("", "", ""))
                .withMessageContainingAll("not trusted", "ca-file=");
        parameters = "?ca-file=" + ca + "&endpoint=https://127.0.0.1:";
        assertThat(store(head -> listing("")).list("", "", "").items()).isEmpty();
    }

    @Test
    void assumesTheRoleOfAPodOrSaysWhyNot() throws IOException {
        String granted = """
                <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                <AccessKeyId>role-id</AccessKeyId><SecretAccessKey>k</SecretAccessKey><SessionToken>t</SessionToken>
                <Expiration>2999-01-01T00:00:00Z</Expiration></Credentials>
                <AssumedRoleUser><Arn>arn:aws:sts::1:assumed-role/backup/s</Arn></AssumedRoleUser>
                </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""";
        String denied =
                "<ErrorResponse><Error><Code>AccessDenied</Code><Message>no trust</Message></Error></ErrorResponse>";
        System.clearProperty("aws.accessKeyId");
        set("aws.region", "us-east-1");
        set("aws.roleArn", "arn:aws:iam::1:role/backup");
        set(
                "aws.webIdentityTokenFile",
                Files.writeString(folder.resolve("token"), "hidden-token").toString());

        set("aws.endpointUrlSts", "http://127.0.0.1:" + serve(head -> response(200, "", granted)));
        store(head -> listing("")).list("", "", "");
        assertThat(requests).last().asString().contains("Credential=role-id/");

        set("aws.endpointUrlSts", "http://127.0.0.1:" + serve(head -> response(403, "", denied)));
        assertThatIOException()
                .isThrownBy(() -> store(head -> listing("")).list("", "", ""))
                .withMessageContaining("credentials of the role: no trust")
                .withMessageNotContainingAny("hidden", "Provider");
    }

    @Test
    void namesMissingAndMalformedCredentials() throws IOException {
        System.setProperty("aws.accessKeyId", "hidden\nid");
        ObjectStore malformed = store(head -> listing(""));
        assertThatIOException()
                .isThrownBy(() -> malformed.list("", "", ""))
                .withMessageContaining("line break")
                .withMessageNotContaining("hidden");
        System.clearProperty("aws.accessKeyId");
        ObjectStore missing = store(head -> listing(""));
        assertThatIOException()
                .isThrownBy(() -> missing.list("", "", ""))
                .withMessageContaining("found no credentials");
    }
}
