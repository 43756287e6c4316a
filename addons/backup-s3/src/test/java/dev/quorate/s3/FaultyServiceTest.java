/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static dev.quorate.s3.AgeEncryptionTest.random;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.ObjectStore.Page;
import dev.quorate.api.snapshot.ObjectStore.TransientException;
import dev.quorate.api.snapshot.ObjectStore.UnreadableException;
import dev.quorate.api.testing.RefusingPort;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.PemTls;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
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
                .isExactlyInstanceOf(IOException.class)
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
        ObjectStore store = store(FaultyServiceTest::acceptUpload);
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
                .isExactlyInstanceOf(IOException.class)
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
                    .isInstanceOf(TransientException.class)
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
                    .isInstanceOf(TransientException.class)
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
                .isExactlyInstanceOf(IOException.class)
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
                .isExactlyInstanceOf(IOException.class)
                .withMessageContaining("credentials of the role: no trust")
                .withMessageNotContainingAny("hidden", "Provider");

        set("aws.endpointUrlSts", "http://127.0.0.1:" + serve(head -> response(503, "", "")));
        assertThatIOException()
                .isThrownBy(() -> store(head -> listing("")).list("", "", ""))
                .isInstanceOf(TransientException.class)
                .withMessageContaining("credentials of the role");
    }

    private void useProfile(String properties) throws IOException {
        System.clearProperty("aws.accessKeyId");
        set("aws.profile", "operator");
        set(
                "aws.configFile",
                Files.writeString(folder.resolve("config"), "[profile operator]\n" + properties)
                        .toString());
    }

    @Test
    void retriesAFailedRenewalOfCredentials() throws IOException {
        ObjectStore store = store(head -> listing(""));
        store.list("", "", "");
        System.clearProperty("aws.accessKeyId"); // the source that has worked now fails
        assertThatIOException()
                .isThrownBy(() -> store.list("", "", ""))
                .isInstanceOf(TransientException.class)
                .withMessageContaining("cannot renew the credentials")
                .withMessageNotContainingAny("hidden", "Provider");
    }

    @ParameterizedTest
    @CsvSource({
        "region = a, no credentials for profile 'operator'",
        "aws_access_key_id = hidden-id, aws_secret_access_key",
        "login_session = arn:aws:iam::1:user/a, \"aws login\" are not supported",
        "credential_process = false, process",
    })
    void saysWhyAProfileHasFailed(String property, String cause) throws IOException {
        useProfile(property);
        assertThatIOException()
                .isThrownBy(() -> store(head -> listing("")).list("", "", ""))
                .isExactlyInstanceOf(IOException.class)
                .withMessageContainingAll("credentials of the AWS profile: ", cause)
                .withMessageNotContainingAny("hidden", "Provider", "ProfileFile");
    }

    @Test
    void usesAProfileWithSingleSignOn() throws Exception {
        Path home = Path.of(System.getenv().getOrDefault("HOME", ""));
        assertThat(home)
                .as("the build sets HOME, so that no real token is read")
                .endsWithRaw(Path.of("target", "home"));
        useProfile("""
                sso_session = work
                sso_account_id = 1
                sso_role_name = backup
                [sso-session work]
                sso_region = us-east-1
                sso_start_url = http://127.0.0.1:0
                """);
        set("aws.endpointUrlSso", "http://127.0.0.1:" + serve(head -> response(200, "", """
                {"roleCredentials": {"accessKeyId": "sso-id", "secretAccessKey": "k", "sessionToken": "t",
                "expiration": 32000000000000}}""")));
        String name =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest("work".getBytes(ISO_8859_1)));
        Path token = Files.createDirectories(home.resolve(".aws/sso/cache")).resolve(name + ".json");
        Files.deleteIfExists(token);
        assertThatIOException()
                .isThrownBy(() -> store(head -> listing("")).list("", "", ""))
                .withMessageContainingAll("AWS profile", "aws sso login");
        Files.writeString(token, "{\"accessToken\": \"a\", \"expiresAt\": \"2999-01-01T00:00:00Z\"}");
        store(head -> listing("")).list("", "", "");
        assertThat(requests).last().asString().contains("Credential=sso-id/");
    }

    private static String error(int status, String code, String message) {
        return response(status, "", "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>");
    }

    @ParameterizedTest
    @CsvSource({
        "500, InternalError, Try again, transient, transient",
        "502, '', '', transient, transient",
        "503, SlowDown, Reduce your request rate, transient, transient",
        "429, '', '', transient, transient",
        "400, RequestTimeout, Idle, transient, transient",
        "400, ExpiredToken, The token has expired, transient, transient",
        "400, KMS.ThrottlingException, Rate exceeded, transient, transient",
        "403, InvalidObjectState, Not valid for the storage class, object, location",
        "400, KMS.DisabledException, key/1 is disabled, object, location",
        "403, AccessDenied, not authorized to perform: kms:Decrypt, object, location",
        "403, AccessDenied, not authorized to perform: s3:GetObject on kms.example, location, location",
        "403, SignatureDoesNotMatch, Check your key, location, location",
        "404, NoSuchBucket, No such bucket, location, location",
        "501, NotImplemented, KMS is not configured, location, location",
    })
    void classifiesAndExplainsAResponse(int status, String code, String message, String read, String write)
            throws IOException {
        Map<String, Class<? extends IOException>> classes = Map.of(
                "transient",
                TransientException.class,
                "object",
                UnreadableException.class,
                "location",
                IOException.class);
        ObjectStore store = store(head -> error(status, code, message));
        ObjectStore resumed = store(head -> head.contains("Range: ")
                ? error(status, code, message)
                : head.contains("list-type")
                        ? listing(entry("p/a"))
                        : response(200, "ETag: e\r\n", "abcdef").replace("def", ""));
        for (ObjectStore each : List.of(store, resumed)) {
            assertThatIOException()
                    .isThrownBy(() -> each.get("a").readAllBytes())
                    .isExactlyInstanceOf(classes.get(read))
                    .withMessageContaining(message);
        }
        assertThatIOException()
                .isThrownBy(() ->
                        store.put("a", out -> assertThatIOException().isThrownBy(() -> out.write(new byte[9 << 20]))))
                .isExactlyInstanceOf(classes.get(write))
                .withMessageContaining(message);
    }

    @Test
    void takesALostConnectionForTransient() throws Exception {
        String whole = listing("");
        for (int missing : List.of(5, whole.length() - whole.indexOf('<'))) {
            ObjectStore store = store(head -> whole.substring(0, whole.length() - missing));
            assertThatIOException()
                    .isThrownBy(() -> store.list("", "", ""))
                    .isInstanceOf(TransientException.class)
                    .withMessageEndingWith("closed the connection before the end of its response");
        }
        try (RefusingPort port = new RefusingPort()) {
            try (ObjectStore refused = new S3Provider().open("s3://bucket" + parameters + port.number())) {
                assertThatIOException().isThrownBy(() -> refused.get("a")).isInstanceOf(TransientException.class);
            }
        }
        try (Credentials credentials = new Credentials()) {
            assertThat(S3Failures.translate("", new UnknownHostException("a"), true, credentials))
                    .isInstanceOf(TransientException.class);
        }
    }

    @Test
    void takesAnotherProtocolForAWrongLocation() throws IOException {
        ObjectStore store = store(head -> "SSH-2.0-OpenSSH\r\n\r\n");
        assertThatIOException()
                .isThrownBy(() -> store.list("", "", ""))
                .isExactlyInstanceOf(IOException.class)
                .withMessageContaining("not that of an S3 service");
    }

    @Test
    void quotesOneBoundedLineWithoutSecrets() throws IOException {
        set("aws.sessionToken", "hidden-token");
        for (String rest : List.of(
                "hidden-id hidden-key hidden-token",
                "\nhidden",
                "The Canonical String should have been 'GET hidden'",
                "AWS4-HMAC-SHA256 hidden",
                "hidden%2B".repeat(9),
                "a\t\u00c2\u009b ".repeat(999))) {
            ObjectStore store = store(head -> error(403, "SignatureDoesNotMatch", "Wrong signature. " + rest));
            assertThatIOException()
                    .isThrownBy(() -> store.list("", "", ""))
                    .withMessageContaining("Wrong signature.")
                    .withMessageNotContaining("hidden")
                    .withMessageMatching("[ -~]{1,800}");
        }
    }

    private static String acceptUpload(String head) {
        return response(
                200,
                "ETag: e\r\n",
                head.contains("?uploads") ? STARTED : head.startsWith("POST") ? "<Result><ETag>e</ETag></Result>" : "");
    }

    private static String header(String head, String name) {
        Matcher value = Pattern.compile("(?i)\n" + name + ": (.*)").matcher(head);
        return value.find() ? value.group(1) : "";
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', ''",
        "sse=AES256, AES256, ''",
        "sse=aws:kms, aws:kms, ''",
        "sse-kms-key-id=arn:aws:kms:a:1:key/2, aws:kms, arn:aws:kms:a:1:key/2",
    })
    void asksForServerSideEncryptionWhenItCreatesAnObject(String parameter, String algorithm, String key)
            throws IOException {
        parameters = "?" + parameter + "&endpoint=http://127.0.0.1:";
        ObjectStore store = store(FaultyServiceTest::acceptUpload);
        store.put("a", out -> out.write(1));
        store.put("a", out -> out.write(new byte[9 << 20]));
        assertThat(requests)
                .extracting(head -> header(head, "x-amz-server-side-encryption"))
                .containsExactly(algorithm, algorithm, "", "", "");
        assertThat(requests)
                .extracting(head -> header(head, "x-amz-server-side-encryption-aws-kms-key-id"))
                .containsExactly(key, key, "", "", "");
    }

    @ParameterizedTest
    @CsvSource({
        "200, 9437184, own, true, HEAD",
        "200, 9437184, none, true, HEAD",
        "200, 9437184, other, false, DELETE /bucket/p/a?uploadId",
        "200, 5, own, false, DELETE /bucket/p/a HTTP",
        "503, 0, none, false, DELETE /bucket/p/a HTTP",
    })
    void acceptsOrDeletesTheObjectAfterALostCompletion(
            int status, int bytes, String mark, boolean accepted, String last) throws IOException {
        AtomicInteger completions = new AtomicInteger();
        ObjectStore store = store(head -> {
            if (head.startsWith("HEAD")) {
                String value = mark.equals("own") ? header(requests.get(0), "x-amz-meta-upload") : mark;
                return response(status, mark.equals("none") ? "" : "X-Amz-Meta-Upload: " + value + "\r\n", "")
                        .replace("Length: 0", "Length: " + bytes);
            } else if (head.startsWith("POST") && head.contains("uploadId")) {
                return completions.getAndIncrement() == 0
                        ? acceptUpload(head).replace("</Result>", "")
                        : error(404, "NoSuchUpload", "");
            }
            return acceptUpload(head);
        });
        ObjectStore.Content content = out -> out.write(new byte[9 << 20]);
        if (accepted) {
            store.put("a", content);
        } else {
            assertThatIOException().isThrownBy(() -> store.put("a", content)).isInstanceOf(TransientException.class);
        }
        assertThat(requests).last().asString().startsWith(last);
    }

    /** Returns content that knows its expected size only once it writes. */
    static ObjectStore.Content expecting(long expected, byte[] bytes) {
        return new ObjectStore.Content() {
            private boolean started;

            @Override
            public void writeTo(OutputStream out) throws IOException {
                out.write(bytes, 0, 200); // as the header of age
                started = true;
                out.write(bytes, 200, bytes.length - 200);
            }

            @Override
            public long expectedBytes() {
                return started ? expected : 0;
            }
        };
    }

    @Test
    void choosesOnePartSizeAndRejectsTooLargeAnObjectAtOnce() throws IOException {
        ObjectStore store = store(FaultyServiceTest::acceptUpload);
        assertThatIOException()
                .isThrownBy(() -> store.put("a", expecting(1251L << 30, new byte[9 << 20])))
                .isExactlyInstanceOf(IOException.class)
                .withMessageContaining("limit is 1,250 GiB");
        assertThat(requests).isEmpty();
        store.put("a", expecting(100L << 30, new byte[27 << 20]));
        assertThat(requests)
                .filteredOn(head -> head.startsWith("PUT"))
                .extracting(head -> Integer.parseInt(header(head, "Content-Length")))
                .containsExactly(13 << 20, 13 << 20, 1 << 20);
    }

    private static String entry(String key) {
        return "<Contents><Key>" + key + "</Key><Size>3</Size></Contents>";
    }

    @Test
    void listsNamesThatXmlCannotHoldAndDecodesOnlyEncodedListings() throws IOException {
        ObjectStore encoding = store(head -> listing(
                head.contains("encoding-type=url")
                        ? "<EncodingType>url</EncodingType>" + entry("p/a%1B+%2B")
                                + "<CommonPrefixes><Prefix>p/b%01/</Prefix></CommonPrefixes>"
                        : entry("p/a&#x1b; +")));
        assertThat(encoding.list("", "", "").items()).extracting(Item::name).containsExactly("a\033 +", "b\001/");
        ObjectStore literal = store(head -> listing(entry("p/a+100%")));
        assertThat(literal.list("", "", "").items()).extracting(Item::name).containsExactly("a+100%");
    }

    private ObjectStore denyingReads(String listing) throws IOException {
        return store(head -> head.contains("list-type") ? listing : error(403, "AccessDenied", ""));
    }

    @Test
    void takesADeniedObjectForMissingOnlyIfACompleteListingLacksIt() {
        assertThatIOException()
                .isThrownBy(() -> denyingReads(listing(entry("p/ab"))).get("a"))
                .isInstanceOf(NoSuchFileException.class);
        assertThatIOException()
                .isThrownBy(() -> denyingReads(error(500, "InternalError", "")).get("a"))
                .isInstanceOf(TransientException.class);
        for (String listing : List.of(
                listing(entry("p/a")),
                listing("<NextContinuationToken>t</NextContinuationToken>"),
                error(403, "AccessDenied", ""))) {
            assertThatIOException()
                    .isThrownBy(() -> denyingReads(listing).get("a"))
                    .isExactlyInstanceOf(IOException.class)
                    .withMessageContainingAll("cannot read", "access is denied");
        }
    }

    @Test
    void readsAnObjectThatAppearsBetweenTheDenialAndTheListing() throws IOException {
        List<String> responses =
                List.of(error(403, "AccessDenied", ""), listing(entry("p/a")), response(200, "ETag: e\r\n", "abc"));
        assertThat(store(head -> responses.get(requests.size() - 1)).get("a")).hasContent("abc");
    }

    @Test
    void namesTheBucketInTheHostIfAsked() throws IOException {
        int port = serve(head -> listing(""));
        set("http.proxyHost", "127.0.0.1"); // so that no name is resolved
        set("http.proxyPort", String.valueOf(port));
        try (ObjectStore store =
                new S3Provider().open("s3://bucket?addressing-style=virtual&endpoint=http://localhost:" + port)) {
            store.list("", "", "");
        }
        assertThat(header(requests.get(0), "Host")).isEqualTo("bucket.localhost:" + port);
    }

    @Test
    void trustsTheDefaultCasOfTheOtherClientsAndChecksTheHost() throws Exception {
        assertThat(Adapters.INSTALLED.first(TlsProvider.class)).containsInstanceOf(PemTls.class);
        Path ca = useTls();
        set("quorate.authorities.file", folder.resolve("missing.pem").toString());
        parameters = "?endpoint=https://127.0.0.1:";
        assertThatIOException()
                .isThrownBy(() -> store(head -> listing("")).list("", "", ""))
                .withMessageContainingAll("not trusted", "missing.pem");
        set("quorate.authorities.file", ca.toString());
        assertThat(store(head -> listing("")).list("", "", "").items()).isEmpty();
        parameters = "?endpoint=https://localhost:";
        assertThatIOException()
                .isThrownBy(() -> store(head -> listing("")).list("", "", ""))
                .isExactlyInstanceOf(IOException.class)
                .withMessageContainingAll("not trusted", "x509");
    }

    @Test
    void reusesTheConnectionsOfSixteenReaders() throws Exception {
        parameters = "?ca-file=" + useTls() + "&endpoint=https://127.0.0.1:";
        ServerSocket listener = sockets.createServerSocket(0, 50, InetAddress.getLoopbackAddress());
        open.add(listener);
        AtomicInteger connections = new AtomicInteger();
        Phaser allAsked = new Phaser(16);
        byte[] object = response(200, "ETag: e\r\n", "abc")
                .replace("close", "keep-alive")
                .getBytes(ISO_8859_1);
        start(() -> {
            while (!listener.isClosed()) {
                Socket socket = listener.accept();
                open.add(socket);
                connections.incrementAndGet();
                start(() -> {
                    var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
                    for (String line = in.readLine(); line != null; line = in.readLine()) {
                        if (line.isEmpty()) {
                            allAsked.arriveAndAwaitAdvance();
                            socket.getOutputStream().write(object);
                        }
                    }
                    return 0;
                });
            }
            return 0;
        });
        try (ObjectStore store = new S3Provider().open("s3://bucket" + parameters + listener.getLocalPort())) {
            for (int round = 0; round < 3; round++) {
                List<FutureTask<Integer>> readers = new ArrayList<>();
                for (int i = 0; i < 16; i++) {
                    readers.add(start(() -> {
                        try (var in = store.get("a")) {
                            return in.readAllBytes().length;
                        }
                    }));
                }
                for (FutureTask<Integer> reader : readers) {
                    assertThat(reader.get()).isEqualTo(3);
                }
            }
        }
        assertThat(connections).hasValue(16);
    }

    private static FutureTask<Integer> start(Callable<Integer> work) {
        FutureTask<Integer> task = new FutureTask<>(work);
        new Thread(task, "concurrent").start();
        return task;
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
                .isExactlyInstanceOf(IOException.class)
                .withMessageContaining("found no credentials");
    }
}
