/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.dist.settings.EtcdSetting;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Behaviour of the etcd process on which users, supervisors and test suites depend: process structure, version output,
 * readiness, flags, log format, HTTP on the client port, signals, quota and systemd notification.
 *
 * <p>{@link DataDirIT} covers the data directory and {@link InvalidSettingsIT} invalid settings.
 */
class ProcessContractIT {
    private static final String OURS = TestPrograms.quorate().toString();
    private static final int TERMINATED = 128 + 15;
    private static final int KILLED = 128 + 9;

    @TempDir
    Path work;

    private ServerProcess start(String... flags) throws IOException, InterruptedException {
        return ServerProcess.start(TestPrograms.quorate(), work, List.of(flags));
    }

    private static String etcdctl(ServerProcess server, String... words) throws IOException, InterruptedException {
        Program program = server.etcdctl(words);
        return program.exitCode() == 0 ? program.out() : program.err();
    }

    @Test
    void launcherIsReplacedByJvmAndNeedsOnlyPath() throws IOException, InterruptedException {
        ServerCommand command = ServerCommand.quorate(work)
                .process(builder -> builder.environment().keySet().retainAll(List.of("PATH")));
        try (ServerProcess server = command.start()) {
            assertThat(server.handle().info().command().orElseThrow()).endsWith("/java");
            assertThat(server.handle().descendants()).isEmpty();
            assertThat(server.stop()).isEqualTo(TERMINATED);
        }
    }

    @Test
    void showsItsBuildInTheVersionTheLogAndAMetric() throws IOException, InterruptedException {
        String printed = Program.run(List.of(OURS, "--version")).out();
        String version = printed.substring(printed.lastIndexOf(' ')).strip();
        assertThat(version).containsPattern("\\+\\d{14}\\.");
        assertThat(Program.run(List.of(OURS, "--version=true")).out()).isEqualTo(printed);
        Path ctl = TestPrograms.quorate().resolveSibling("../bin/quoratectl");
        assertThat(Program.run(List.of(ctl.toString(), "version")).out())
                .endsWith("Quorate Version: " + version + "\n");
        try (ServerProcess server = start()) {
            assertThat(server.log()).anyMatch(line -> line.contains("\"quorate-version\":\"" + version + "\""));
            HttpRequest metrics = HttpRequest.newBuilder(URI.create("http://" + server.endpoint() + "/metrics"))
                    .version(HttpClient.Version.HTTP_1_1)
                    .build();
            assertThat(HttpClient.newHttpClient()
                            .send(metrics, HttpResponse.BodyHandlers.ofString())
                            .body())
                    .contains("quorate_build_info{version=\"" + version + "\"} 1", "quorate_log_info{kind=\"raft\"} 1");
        }
    }

    @Test
    void printsEtcdVersionFirst() throws IOException, InterruptedException {
        for (String word : List.of("--version", "-version", "--version=true")) {
            Program program = Program.run(List.of(OURS, word));
            assertThat(program.out().lines()).as(word).first().isEqualTo("etcd Version: 3.7.5");
            assertThat(program.out()).contains("\nQuorate Version: ");
            assertThat(program.err()).isEmpty();
            assertThat(program.exitCode()).isZero();
        }
    }

    @Test
    void warmUpIsNotVisible() throws Exception {
        try (ServerProcess server = start()) {
            assertThat(server.log().stream().filter(line -> line.contains("serving client traffic")))
                    .hasSize(1);
            HttpResponse<String> metrics = HttpClient.newHttpClient()
                    .send(
                            HttpRequest.newBuilder(URI.create("http://" + server.endpoint() + "/metrics"))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString());
            assertThat(metrics.body().lines())
                    .filteredOn(line -> line.startsWith("grpc_server_started_total{")
                            && line.contains("grpc_service=\"etcdserverpb.KV\""))
                    .isNotEmpty()
                    .allMatch(line -> line.endsWith(" 0") || line.endsWith(" 0.0"))
                    .anyMatch(line -> line.contains("grpc_method=\"Put\""));
            assertThat(work.resolve("unused-by-warm-up")).doesNotExist();
        }
    }

    @Test
    void servesAllRequestsOnceReady() throws Exception {
        try (ServerProcess server = start()) {
            HttpClient http = HttpClient.newHttpClient();
            URI health = URI.create("http://" + server.endpoint() + "/health");
            HttpResponse<String> response =
                    http.send(HttpRequest.newBuilder(health).build(), HttpResponse.BodyHandlers.ofString());
            assertThat(response.body()).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
            ManagedChannel channel = Rpc.channel(server.endpoint());
            try {
                assertThat(HealthGrpc.newBlockingStub(channel)
                                .check(HealthCheckRequest.getDefaultInstance())
                                .getStatus())
                        .isEqualTo(ServingStatus.SERVING);
            } finally {
                channel.shutdownNow();
            }
            assertThat(etcdctl(server, "put", "a", "b")).isEqualTo("OK\n");
        }
    }

    @Test
    void acceptsEveryFlagWithItsDefault() throws IOException, InterruptedException {
        List<String> flags = new ArrayList<>();
        for (EtcdSetting setting : EtcdSetting.all()) {
            boolean setByHarness =
                    setting.flag().endsWith("-urls") || setting.flag().equals("initial-cluster");
            if (!setByHarness
                    && !List.of("-", "version").contains(setting.flag())
                    && !setting.fallback().isEmpty()) {
                flags.add("--" + setting.flag() + "=" + setting.fallback());
            }
        }
        assertThat(flags).hasSizeGreaterThan(60);
        try (ServerProcess real = ServerProcess.start(
                TestPrograms.etcdProgramOrSkip("etcd"), Files.createDirectories(work.resolve("real")), flags)) {
            assertThat(real.handle().isAlive())
                    .as("real etcd accepts the same flags")
                    .isTrue();
        }
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, flags)) {
            assertThat(linesWith(server, "\"level\":\"warn\""))
                    .hasSize(3)
                    .allMatch(line -> line.contains("--max-snapshots is deprecated in 3.6")
                            || line.contains("--v2-deprecation is deprecated")
                            || line.contains("simple token is not cryptographically signed"));
        }
    }

    @Test
    void acceptsSampleConfigFileAndWarnsAboutUnknownVariables() throws IOException, InterruptedException {
        int port = Ports.next();
        String url = "http://127.0.0.1:" + port;
        Path file = Files.writeString(work.resolve("etcd.conf.yml"), sampleFile(url));
        ProcessBuilder command = new ProcessBuilder(OURS, "--config-file=" + file);
        try (ServerProcess server = ServerProcess.launch(command, work, port)) {
            assertThat(etcdctl(server, "member", "list")).contains(", started, sample, http://localhost:2380, " + url);
        }
        ServerCommand withVariable = ServerCommand.quorate(work)
                .dataDir(work.resolve("other"))
                .process(builder -> builder.environment().put("ETCD_NO_SUCH_THING", "secret"));
        try (ServerProcess server = withVariable.start()) {
            assertThat(linesWith(server, "unrecognized environment variable"))
                    .singleElement()
                    .asString()
                    .contains("\"level\":\"warn\"", "ETCD_NO_SUCH_THING\"");
            assertThat(linesWith(server, "secret")).isEmpty();
        }
    }

    /**
     * Returns the sample file shipped with etcd, {@code etcd.conf.yml.sample}, with the same keys and values except for
     * the addresses.
     */
    private String sampleFile(String url) {
        return String.join(
                "\n",
                "# This is the configuration file for the etcd server.",
                "name: 'sample'",
                "data-dir: '" + work.resolve("data") + "'",
                "wal-dir:",
                "snapshot-count: 10000",
                "heartbeat-interval: 100",
                "election-timeout: 1000",
                "quota-backend-bytes: 0",
                "listen-peer-urls: " + ServerCommand.url(Ports.next()),
                "listen-client-urls: " + url,
                "max-snapshots: 5",
                "max-wals: 5",
                "cors:",
                "initial-advertise-peer-urls: http://localhost:2380",
                "advertise-client-urls: " + url,
                "discovery:",
                "discovery-fallback: 'proxy'",
                "discovery-proxy:",
                "discovery-srv:",
                "initial-cluster:",
                "initial-cluster-token: 'etcd-cluster'",
                "initial-cluster-state: 'new'",
                "strict-reconfig-check: false",
                "enable-pprof: true",
                "proxy: 'off'",
                "proxy-failure-wait: 5000",
                "client-transport-security:",
                "  cert-file:",
                "  key-file:",
                "  client-cert-auth: false",
                "  trusted-ca-file:",
                "  auto-tls: false",
                "peer-transport-security:",
                "  cert-file:",
                "  key-file:",
                "  client-cert-auth: false",
                "  trusted-ca-file:",
                "  auto-tls: false",
                "  allowed-cn:",
                "  allowed-hostname:",
                "self-signed-cert-validity: 1",
                "log-level: debug",
                "logger: zap",
                "log-outputs: [stderr]",
                "force-new-cluster: false",
                "auto-compaction-mode: periodic",
                "auto-compaction-retention: \"1\"",
                "cipher-suites: []",
                "tls-min-version: 'TLS1.2'",
                "tls-max-version: 'TLS1.3'",
                "");
    }

    @Test
    void logsJsonObjects() throws IOException, InterruptedException {
        try (ServerProcess server = start("--log-level=debug")) {
            etcdctl(server, "put", "a", "b");
            etcdctl(server, "get", "a", "--rev=100");
            server.stop();
            assertThat(server.log()).hasSizeGreaterThan(5);
            for (String line : server.log()) {
                Map<String, String> fields = fieldsOf(line);
                assertThat(fields.keySet()).as(line).startsWith("level", "ts", "caller", "msg");
                assertThat(fields.get("level")).as(line).isIn("debug", "info", "warn");
                assertThat(fields.get("ts")).matches("[0-9-]{10}T[0-9:]{8}\\.[0-9]{6}(Z|[+-][0-9]{4})");
            }
        }
    }

    private static Map<String, String> fieldsOf(String line) throws IOException {
        Map<String, String> fields = new LinkedHashMap<>();
        try (JsonParser parser = new JsonFactory().createParser(line)) {
            assertThat(parser.nextToken()).as(line).isEqualTo(JsonToken.START_OBJECT);
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                fields.put(name, parser.nextToken().isScalarValue() ? parser.getText() : "");
                parser.skipChildren();
            }
            assertThat(parser.nextToken())
                    .as("content after the JSON object: " + line)
                    .isNull();
        }
        return fields;
    }

    @Test
    void respectsLogFormatOutputsAndLevel() throws IOException, InterruptedException {
        Path file = work.resolve("server.log");
        try (ServerProcess server = start("--log-format=console", "--log-outputs=stdout," + file)) {
            assertThat(linesWith(server, "ready to serve client requests"))
                    .singleElement()
                    .asString()
                    .matches("[0-9-]{10}T[0-9:]{8}\\.[0-9]{6}Z\tinfo\tMain\tready to serve client requests");
            // Each output has its own lock, so the lines of two threads may swap.
            Conditions.await(
                    "the same lines in the file",
                    () -> Files.readAllLines(file).stream()
                            .sorted()
                            .toList()
                            .equals(server.log().stream().sorted().toList()));
        }
        Program quiet = Program.run(
                List.of(OURS, "--log-level=error", "--data-dir=" + work.resolve("other"), "--storage=nonsense"));
        assertThat(quiet.err().lines()).singleElement().asString().contains("\"level\":\"error\"");
        assertThat(quiet.out()).isEmpty();
    }

    private static List<String> linesWith(ServerProcess server, String part) throws IOException {
        return server.log().stream().filter(line -> line.contains(part)).toList();
    }

    /**
     * Acts as an HTTP/2 client that waits for the server's SETTINGS frame before it sends a request, as some clients
     * do.
     */
    @Test
    void servesHttp2RequestsWithoutGrpc() throws Exception {
        ByteBuf request = Unpooled.buffer();
        Http2Headers headers = new DefaultHttp2Headers()
                .method("GET")
                .scheme("http")
                .path("/health")
                .authority("localhost");
        new DefaultHttp2HeadersEncoder().encodeHeaders(1, headers, request);
        try (ServerProcess server = start("--storage=memory");
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.setSoTimeout(60_000);
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            out.write(new byte[] {0, 0, 0, Http2FrameTypes.SETTINGS, 0, 0, 0, 0, 0});
            out.flush();
            assertThat(readFrame(in)[3]).as("type of the server's first frame").isEqualTo(Http2FrameTypes.SETTINGS);
            out.write(new byte[] {0, 0, (byte) request.readableBytes(), Http2FrameTypes.HEADERS, 5, 0, 0, 0, 1});
            out.write(ByteBufUtil.getBytes(request));
            out.flush();
            byte[] frame = readFrame(in);
            while (frame[3] != Http2FrameTypes.DATA) {
                frame = readFrame(in);
            }
            assertThat(new String(frame, 9, frame.length - 9, StandardCharsets.UTF_8))
                    .isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
            assertThat(etcdctl(server, "put", "a", "b"))
                    .as("gRPC request on the same port")
                    .isEqualTo("OK\n");
        }
    }

    private static byte[] readFrame(DataInputStream in) throws IOException {
        byte[] head = in.readNBytes(9);
        int length = ((head[0] & 0xff) << 16) | ((head[1] & 0xff) << 8) | (head[2] & 0xff);
        byte[] frame = Arrays.copyOf(head, 9 + length);
        in.readFully(frame, 9, length);
        return frame;
    }

    @Test
    void doesNotLogThatItHasJoinedIfItIsStoppedWithoutAQuorum() throws IOException, InterruptedException {
        String peer = ServerCommand.url(Ports.next());
        ServerCommand command = ServerCommand.quorate(work)
                .member("a", peer)
                .cluster("a=" + peer + ",b=" + ServerCommand.url(Ports.next()))
                .flags("--listen-metrics-urls=" + ServerCommand.url(Ports.next()));
        try (ServerProcess server = command.spawn()) {
            server.awaitLine("serving metrics"); // the last step before it publishes itself
            server.stop();
            assertThat(server.log()).noneMatch(line -> line.contains("published local member"));
        }
    }

    @Test
    void exitsLikeEtcdAfterSignals() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        Path etcdWork = Files.createDirectories(work.resolve("real"));
        try (ServerProcess real = ServerProcess.start(etcd, etcdWork, List.of());
                ServerProcess server = start()) {
            int expected = real.stop();
            assertThat(server.stop()).isEqualTo(expected).isEqualTo(TERMINATED);
        }
        try (ServerProcess server = start()) {
            server.kill();
            assertThat(server.stop()).isEqualTo(KILLED);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "h2", "memory"})
    void rejectsWritesWhenQuotaIsExceeded(String storage) throws IOException, InterruptedException {
        try (ServerProcess server = start("--storage=" + storage, "--quota-backend-bytes=150000")) {
            assertThat(size(server)).as("size of an empty store").isLessThan(53_248);
            String full = "Error: etcdserver: mvcc: database space exceeded";
            String value = "x".repeat(4096);
            String output = "";
            for (int i = 0; i < 200 && !output.contains(full); i++) {
                output = etcdctl(server, "put", "key", value);
            }
            assertThat(output).contains(full);
            long before = size(server);
            assertThat(before).isGreaterThan(53_248);
            assertThat(etcdctl(server, "alarm", "list")).matches("memberID:[0-9]+ +alarm:NOSPACE ?\n");
            assertThat(etcdctl(server, "get", "key", "--keys-only")).startsWith("key\n");
            String status = etcdctl(server, "get", "key", "-w", "json");
            String revision = status.replaceAll(".*\"revision\":([0-9]+).*\n", "$1");
            assertThat(etcdctl(server, "compaction", "--physical", revision))
                    .contains("compacted revision " + revision);
            assertThat(etcdctl(server, "defrag")).contains("Finished defragmenting etcd member");
            assertThat(size(server)).isLessThan(before).isLessThan(150_000);
            assertThat(etcdctl(server, "put", "key", "small")).contains(full);
            assertThat(etcdctl(server, "alarm", "disarm")).contains("alarm:NOSPACE");
            assertThat(etcdctl(server, "alarm", "list")).isEmpty();
            assertThat(etcdctl(server, "put", "key", "small")).isEqualTo("OK\n");
        }
    }

    private static long size(ServerProcess server) throws IOException, InterruptedException {
        String status = etcdctl(server, "endpoint", "status", "-w", "fields");
        return Long.parseLong(status.replaceAll("(?s).*\"DBSize\" : ([0-9]+).*", "$1"));
    }

    /** Native libraries cannot be unpacked to a file, just as they cannot be loaded from a folder with noexec. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void notifiesSystemdWhenReadyWithoutUnpackingALibrary() throws Exception {
        Path noFolder = Files.createFile(work.resolve("no-folder"));
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        CompletableFuture<String> notice = new CompletableFuture<>();
        Path socket = work.resolve("notify");
        try {
            Channel supervisor = new Bootstrap()
                    .group(loop)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext context, DomainDatagramPacket packet) {
                            notice.complete(packet.content().toString(StandardCharsets.UTF_8));
                        }
                    })
                    .bind(new DomainSocketAddress(socket.toString()))
                    .sync()
                    .channel();
            ServerCommand command = ServerCommand.quorate(work)
                    .javaOptions("-Dio.netty.native.workdir=" + noFolder)
                    .process(builder -> builder.environment().put("NOTIFY_SOCKET", socket.toString()));
            try (ServerProcess server = command.start()) {
                assertThat(notice.get(30, TimeUnit.SECONDS)).isEqualTo("READY=1");
                assertThat(server.handle().isAlive()).isTrue();
            }
            supervisor.close().sync();
        } finally {
            loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
        }
    }
}
