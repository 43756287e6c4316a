/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerTransport.SnapshotState;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.raft.spi.contract.Recorder;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares status codes and texts of the peer port with those of etcd. */
class PeerServerTest {
    private static final long LOCAL = 0xa1;
    private static final long PEER = 0xb2;

    private final HttpClient client = HttpClient.newHttpClient();
    private final String url = "http://127.0.0.1:" + FreePort.next();
    private final Peers peers = new HttpPeerTransportProvider()
            .open(
                    new PeerSettings(
                            new PeerIdentity(LOCAL, 0xc3, List.of(url), "3.7.1", "3.0.0"),
                            List.of(url),
                            null,
                            TimeUnit.SECONDS.toNanos(1),
                            1_572_864),
                    PeerObserver.NONE);

    @BeforeEach
    void start() throws IOException {
        failCalls(PeerCallNames.PROMOTE, "membership: ID not found");
        failCalls(PeerCallNames.KEEP_ALIVE, "lease not found");
        failCalls(PeerCallNames.TIME_TO_LIVE, "waiting for node to catch up its applied index has timed out");
        failCalls(PeerCallNames.HASH_KV, "mvcc: required revision is a future revision");
        peers.calls()
                .handle(
                        PeerCallNames.VERSION,
                        request -> CompletableFuture.completedFuture(Bytes.utf8("{\"etcdserver\":\"3.7.1\"}")));
        peers.transport().addPeer(PEER, List.of("http://127.0.0.1:" + FreePort.next()));
        peers.transport().removePeer(0xdead);
        peers.transport().start(new Recorder());
    }

    private void failCalls(String name, String text) {
        peers.calls()
                .handle(
                        name,
                        request -> CompletableFuture.failedFuture(
                                new PeerCallException(PeerCallException.Reason.REFUSED, text)));
    }

    @AfterEach
    void stop() {
        peers.transport().close();
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(url + path))
                .header("X-Server-From", "b2")
                .header("X-Server-Version", "3.7.1")
                .header("X-Min-Cluster-Version", "3.0.0")
                .header("X-Etcd-Cluster-ID", "c3");
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return client.send(request.build(), BodyHandlers.ofString());
    }

    private void assertResponse(HttpRequest.Builder request, int status, String body)
            throws IOException, InterruptedException {
        HttpResponse<String> response = send(request);
        assertThat(response.statusCode() + " " + response.body()).isEqualTo(status + " " + body);
    }

    private static BodyPublisher message(MessageType type, long from, long to) {
        ProtoWriter writer = new ProtoWriter();
        MessageBytes.write(writer, Message.of(type).from(from).to(to).build());
        return BodyPublishers.ofByteArray(writer.toArray());
    }

    @Test
    void respondsToMessagesLikeEtcd() throws Exception {
        assertResponse(request("/raft").GET(), 405, "Method Not Allowed\n");
        assertResponse(request("/raft").POST(message(MessageType.HEARTBEAT, PEER, LOCAL)), 204, "");
        assertResponse(request("/raft").POST(BodyPublishers.ofString("?")), 400, "error unmarshalling raft message\n");
        assertResponse(
                request("/raft").POST(message(MessageType.HEARTBEAT, 0xdead, LOCAL)),
                403,
                "{\"message\":\"cannot process message from removed member\"}");
        assertResponse(
                request("/raft").POST(message(MessageType.HEARTBEAT, PEER, 5)),
                403,
                "{\"message\":\"cannot process message to mismatch member\"}");
        assertResponse(
                request("/raft").setHeader("X-Etcd-Cluster-ID", "c4").POST(message(MessageType.HEARTBEAT, PEER, LOCAL)),
                412,
                "cluster ID mismatch\n");
        assertResponse(
                HttpRequest.newBuilder(URI.create(url + "/raft")).POST(message(MessageType.HEARTBEAT, PEER, LOCAL)),
                412,
                "incompatible version\n");
        assertResponse(
                request("/raft")
                        .setHeader("X-Min-Cluster-Version", "3.8.0")
                        .POST(message(MessageType.HEARTBEAT, PEER, LOCAL)),
                412,
                "incompatible version\n");
    }

    @Test
    void rejectsABrowserThatSendsNoOrigin() throws Exception {
        assertResponse(
                request("/raft/probing").header("User-Agent", "Mozilla/5.0").GET(),
                403,
                "no web page may call a peer port\n");
    }

    @Test
    void rejectsMessagesAboveTheLimit() throws Exception {
        List<byte[]> tooLong = new ArrayList<>(Collections.nCopies(64, new byte[1 << 20]));
        tooLong.add(new byte[1]);
        assertResponse(request("/raft").POST(BodyPublishers.ofByteArrays(tooLong)), 413, "request body too large\n");
    }

    @Test
    @Tag("slow")
    void respondsToStreamRequestsLikeEtcd() throws Exception {
        assertResponse(request("/raft/stream/other/b2").GET(), 404, "invalid path\n");
        assertResponse(request("/raft/stream/message/xyz").GET(), 404, "invalid from\n");
        assertResponse(request("/raft/stream/message/99").GET(), 404, "error sender not found\n");
        assertResponse(request("/raft/stream/message/dead").GET(), 410, "removed member\n");
        assertResponse(
                request("/raft/stream/message/b2").header("X-Raft-To", "a2").GET(), 412, "to field mismatch\n");
        assertResponse(request("/raft/stream/message/b2").POST(BodyPublishers.noBody()), 405, "Method Not Allowed\n");
        assertResponse(
                request("/raft/stream/msgapp/b2")
                        .setHeader("X-Etcd-Cluster-ID", "c4")
                        .GET(),
                412,
                "cluster ID mismatch\n");
        var open = client.send(
                request("/raft/stream/msgapp/b2")
                        .header("X-Raft-To", "a1")
                        .GET()
                        .build(),
                BodyHandlers.ofInputStream());
        try (var body = open.body()) {
            assertThat(open.statusCode()).isEqualTo(200);
            assertThat(open.headers().firstValue("X-Server-Version")).contains("3.7.1");
            assertThat(open.headers().firstValue("X-Etcd-Cluster-ID")).contains("c3");
            assertThat(body.read()).as("heartbeat of the stream").isZero();
        }
    }

    @Test
    void respondsToSnapshotsLikeEtcd() throws Exception {
        assertResponse(request("/raft/snapshot").GET(), 405, "Method Not Allowed\n");
        assertResponse(
                request("/raft/snapshot").POST(BodyPublishers.noBody()), 400, "failed to decode raft message (EOF)\n");
        ProtoWriter frame = new ProtoWriter();
        StreamEncoder.writeMessage(
                frame, Message.of(MessageType.HEARTBEAT).from(PEER).to(LOCAL).build());
        assertResponse(
                request("/raft/snapshot").POST(BodyPublishers.ofByteArray(frame.toArray())),
                400,
                "wrong raft message type\n");
    }

    private record Content(boolean agreed) implements SnapshotState {
        @Override
        public long length() {
            return 0;
        }

        @Override
        public InputStream open() {
            return InputStream.nullInputStream();
        }

        @Override
        public Optional<InputStream> openFor(long memberId) {
            return agreed ? Optional.of(open()) : Optional.empty();
        }

        @Override
        public void close() {}
    }

    /** etcd may have replaced the member that agreed, and installs whatever arrives at its own path. */
    @ParameterizedTest
    @CsvSource({"true,/raft/snapshot/agreed", "false,/raft/snapshot"})
    @Tag("slow")
    void sendsAnAgreedFormToAPathThatEtcdDoesNotServe(boolean agreed, String path) throws Exception {
        CompletableFuture<String> posted = new CompletableFuture<>();
        Vertx vertx = Vertx.vertx();
        try {
            HttpServer other = vertx.createHttpServer()
                    .requestHandler(request -> {
                        if (request.method().equals(HttpMethod.POST)) {
                            posted.complete(request.path());
                        }
                        PeerResponses.text(request.response(), PeerResponses.NOT_FOUND, PeerResponses.PAGE_NOT_FOUND);
                    })
                    .listen(0, "127.0.0.1")
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(30, TimeUnit.SECONDS);
            peers.transport().addPeer(0xd4, List.of("http://127.0.0.1:" + other.actualPort()));
            Message snapshot = Message.of(MessageType.SNAPSHOT)
                    .from(LOCAL)
                    .to(0xd4)
                    .snapshot(Snapshot.NONE)
                    .build();
            peers.transport().sendSnapshot(snapshot, new Content(agreed));
            assertThat(posted).succeedsWithin(30, TimeUnit.SECONDS).isEqualTo(path);
        } finally {
            vertx.close().toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
        }
        assertResponse(request(path).POST(BodyPublishers.noBody()), 400, "failed to decode raft message (EOF)\n");
    }

    @Test
    void respondsToCallsLikeEtcd() throws Exception {
        assertResponse(request("/version").GET(), 200, "{\"etcdserver\":\"3.7.1\"}");
        assertResponse(request("/version").POST(BodyPublishers.noBody()), 405, "Method Not Allowed\n");
        assertResponse(request("/nothing").GET(), 404, "404 page not found\n");
        assertResponse(request("/members").GET(), 404, "404 page not found\n");
        assertResponse(request("/members/promote/12").POST(BodyPublishers.noBody()), 404, "membership: ID not found\n");
        assertResponse(
                request("/members/promote/x").POST(BodyPublishers.noBody()), 404, "member x not found in cluster\n");
        assertResponse(request("/leases").POST(BodyPublishers.noBody()), 404, "lease not found\n");
        assertResponse(
                request("/leases").POST(BodyPublishers.ofByteArray(new byte[70_000])), 413, "request body too large\n");
        assertResponse(
                request("/leases/internal").POST(BodyPublishers.noBody()),
                408,
                "waiting for node to catch up its applied index has timed out\n");
        assertResponse(request("/members/hashkv").GET(), 400, "mvcc: required revision is a future revision\n");
        assertResponse(
                request("/members/hashkv").setHeader("X-Etcd-Cluster-ID", "c4").GET(), 412, "cluster ID mismatch\n");
        assertThat(send(request("/raft/probing").GET()).body())
                .startsWith("{\"OK\":true,\"Now\":\"2")
                .endsWith("Z\"}\n");
    }

    @Test
    void passesTheTokenOfAPromotionOn() throws Exception {
        peers.calls().handle(PeerCallNames.PROMOTE_AS, CompletableFuture::completedFuture);
        HttpRequest.Builder anonymous =
                HttpRequest.newBuilder(URI.create(url + "/members/promote/12")).POST(BodyPublishers.noBody());
        assertResponse(anonymous, 200, "12 ");
        assertResponse(anonymous.header("Authorization", "Bearer abc.7"), 200, "12 abc.7");
        // A member that sends no token reaches the handler of plain promotions.
        assertResponse(request("/members/promote/12").POST(BodyPublishers.noBody()), 404, "membership: ID not found\n");

        peers.transport().addPeer(0xd4, List.of(url));
        Bytes request = Bytes.utf8("12 abc.7");
        assertThat(peers.calls().call(0xd4, PeerCallNames.PROMOTE_AS, request, TimeUnit.SECONDS.toNanos(30)))
                .succeedsWithin(30, TimeUnit.SECONDS)
                .isEqualTo(request);
    }
}
