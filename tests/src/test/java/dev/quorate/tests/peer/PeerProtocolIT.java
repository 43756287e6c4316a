/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two-member cluster of real etcd and a fake follower, which the test runs on the peer transport {@code http}. */
class PeerProtocolIT {
    private static final String TOKEN = "peer-protocol";
    private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final PeerTransportProvider HTTP = ServiceLoader.load(PeerTransportProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(provider -> provider.name().equals("http"))
            .findFirst()
            .orElseThrow();

    @TempDir
    private Path work;

    private final HttpClient client = HttpClient.newHttpClient();

    private final String realUrl = "http://127.0.0.1:" + Ports.next();
    private final String realClientUrl = "http://127.0.0.1:" + Ports.next();
    private final String ourUrl = "http://127.0.0.1:" + Ports.next();
    private final long realId = firstEightBytes((realUrl + TOKEN).getBytes(StandardCharsets.UTF_8));
    private final long ourId = firstEightBytes((ourUrl + TOKEN).getBytes(StandardCharsets.UTF_8));
    private final long clusterId = clusterIdOf(realId, ourId);
    private @Nullable Process real;
    private final Peers peers = HTTP.open(
            new PeerSettings(
                    new PeerIdentity(ourId, clusterId, List.of(ourUrl), "3.7.5", "3.0.0"),
                    List.of(ourUrl),
                    null,
                    TimeUnit.SECONDS.toNanos(1),
                    1_572_864),
            PeerObserver.NONE);
    private final FakeFollower follower = new FakeFollower(ourId, peers.transport());

    @BeforeEach
    void start() throws IOException {
        startReal();
        peers.calls()
                .handle(
                        PeerCallNames.VERSION,
                        asked -> CompletableFuture.completedFuture(Bytes.utf8(
                                "{\"etcdserver\":\"3.7.5\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\"}")));
        peers.transport().addPeer(realId, List.of(realUrl));
        peers.transport().start(follower);
    }

    private void startReal() throws IOException {
        Path program = TestPrograms.etcdProgramOrSkip("etcd");
        ServerCommand command = ServerCommand.of(program, work)
                .dataDir(work.resolve("real"))
                .member("real", realUrl)
                .cluster("real=" + realUrl + ",ours=" + ourUrl)
                .clients(realClientUrl, URI.create(realClientUrl).getPort())
                .flags("--initial-cluster-token=" + TOKEN, "--snapshot-count=10", "--snapshot-catchup-entries=5");
        real = new ProcessBuilder(command.words()) // the log of all starts is kept
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        work.resolve("real.log").toFile()))
                .start();
    }

    @AfterEach
    void stop() throws InterruptedException {
        peers.transport().close();
        stopReal();
    }

    private void stopReal() throws InterruptedException {
        Process running = real;
        if (running != null) {
            running.destroy();
            running.waitFor();
        }
    }

    @Test
    void followsRealEtcd() throws Exception {
        await("first append from the leader", () -> follower.receivedTypes().contains(MessageType.APPEND));
        assertThat(follower.receivedTypes())
                .contains(MessageType.PRE_VOTE, MessageType.VOTE)
                .doesNotContain(MessageType.SNAPSHOT);
        await("heartbeat", () -> follower.receivedTypes().contains(MessageType.HEARTBEAT));
        assertThat(peers.transport().connectedNanos(realId)).isNotNegative();

        long before = follower.commit();
        assertThat(etcdctl("put", "greeting", "hello from a client").strip()).isEqualTo("OK");
        await("replicated entry", () -> follower.hasEntryContaining("hello from a client"));
        await("commit index after the entry", () -> follower.commit() > before);
        assertThat(follower.removals()).isZero();
    }

    @Test
    void receivesSnapshotAndLaterEntriesFromRealEtcd() throws Exception {
        await("first append from the leader", () -> follower.receivedTypes().contains(MessageType.APPEND));
        for (int i = 0; i < 150; i++) { // etcd truncates its in-memory log every hundred entries
            put("value" + i);
        }
        stopReal();
        follower.loseLog();
        startReal(); // a leader keeps the progress of its followers until the next election
        await("snapshot from the leader", () -> follower.receivedTypes().contains(MessageType.SNAPSHOT));

        byte[] snapshot = follower.snapshot();
        assertThat(snapshot.length)
                .isGreaterThan(8192)
                .satisfies(length -> assertThat(length % 4096).isZero());
        assertThat(ByteBuffer.wrap(snapshot).order(ByteOrder.LITTLE_ENDIAN).getInt(16))
                .as("magic of a bbolt file")
                .isEqualTo(0xED0CDAED);
        await(
                "client port of real etcd",
                () -> etcdctl("put", "key", "after the snapshot").startsWith("OK"));
        await("replicated entry", () -> follower.hasEntryContaining("after the snapshot"));
    }

    @Test
    void callsPeerEndpointsOfRealEtcd() throws Exception {
        await("first append from the leader", () -> follower.receivedTypes().contains(MessageType.APPEND));
        await("cluster version", () -> call(PeerCallNames.VERSION, "").contains("\"etcdcluster\":\"3.7.0\""));

        Answer members = HTTP.ask(realUrl, PeerCallNames.MEMBERS, Bytes.EMPTY, null, PeerSockets.DEFAULTS, CALL_NANOS)
                .toCompletableFuture()
                .get(20, TimeUnit.SECONDS);
        assertThat(members.clusterId()).isEqualTo(clusterId);
        assertThat(members.body().toUtf8())
                .contains(Long.toUnsignedString(realId), Long.toUnsignedString(ourId), realUrl, ourUrl);
        assertThat(call(PeerCallNames.DOWNGRADE_ENABLED, "")).isEqualTo("false");
        assertThat(call(PeerCallNames.HASH_KV, "{\"revision\":0}"))
                .contains("\"hash\":1084519789", "\"compact_revision\":-1");
        assertRejected(PeerCallNames.PROMOTE, "12", PeerCallException.Reason.REFUSED, "membership: ID not found");
        assertRejected(PeerCallNames.KEEP_ALIVE, "", PeerCallException.Reason.REFUSED, "lease not found");
        assertRejected("nothing", "", PeerCallException.Reason.NOT_HANDLED, "404 page not found");
    }

    @Test
    void reportsRemovalByRealEtcd() throws Exception {
        await("first append from the leader", () -> follower.receivedTypes().contains(MessageType.APPEND));
        await("healthy cluster", () -> call(PeerCallNames.VERSION, "").contains("3.7.0"));
        // Strict reconfiguration checks reject the removal of a member that has connected only recently.
        await("member removal", () -> {
            String output = etcdctl("member", "remove", Long.toHexString(ourId));
            return output.contains("removed from cluster") || output.contains("member not found");
        });

        await("removal notice to the follower", () -> follower.removals() > 0);
    }

    /** Uses the JSON gateway, because starting an etcdctl process for each write is slow. */
    private void put(String value) {
        Base64.Encoder encoder = Base64.getEncoder();
        String body = "{\"key\":\"" + encoder.encodeToString("key".getBytes(StandardCharsets.UTF_8)) + "\",\"value\":\""
                + encoder.encodeToString(value.getBytes(StandardCharsets.UTF_8)) + "\"}";
        HttpRequest request = HttpRequest.newBuilder(URI.create(realClientUrl + "/v3/kv/put"))
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        try {
            HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private String call(String name, String request) {
        try {
            return peers.calls()
                    .call(realId, name, Bytes.utf8(request), CALL_NANOS)
                    .toCompletableFuture()
                    .get(20, TimeUnit.SECONDS)
                    .toUtf8();
        } catch (ExecutionException | TimeoutException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private void assertRejected(String name, String request, PeerCallException.Reason reason, String text) {
        CompletableFuture<Bytes> response = peers.calls()
                .call(realId, name, Bytes.utf8(request), CALL_NANOS)
                .toCompletableFuture();
        assertThatThrownBy(() -> response.get(20, TimeUnit.SECONDS))
                .hasMessageContaining(text)
                .cause()
                .isInstanceOfSatisfying(
                        PeerCallException.class,
                        failure -> assertThat(failure.reason()).isEqualTo(reason));
    }

    private String etcdctl(String... arguments) {
        try {
            List<String> command = new ArrayList<>(
                    List.of(TestPrograms.etcdProgramOrSkip("etcdctl").toString(), "--endpoints=" + realClientUrl));
            command.addAll(List.of(arguments));
            Process process = Conditions.killedAfterLimit(
                    new ProcessBuilder(command).redirectErrorStream(true).start());
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            process.waitFor();
            return output;
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Like {@link Conditions#await}, but adds the log of real etcd to the failure. */
    private void await(String description, Conditions.Condition condition) throws IOException {
        try {
            Conditions.await(description, condition);
        } catch (AssertionError e) {
            throw new AssertionError(
                    e.getMessage() + "; log of real etcd:\n" + Files.readString(work.resolve("real.log")), e);
        }
    }

    private static long clusterIdOf(long... ids) {
        ByteBuffer bytes = ByteBuffer.allocate(ids.length * Long.BYTES);
        LongStream.of(ids).boxed().sorted(Long::compareUnsigned).forEach(bytes::putLong);
        return firstEightBytes(bytes.array());
    }

    private static long firstEightBytes(byte[] bytes) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-1").digest(bytes))
                    .getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }
}
