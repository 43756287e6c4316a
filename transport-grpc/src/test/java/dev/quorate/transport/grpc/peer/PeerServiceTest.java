/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.wire.peer.Frame;
import dev.quorate.wire.peer.SnapshotEnd;
import dev.quorate.wire.peer.SnapshotPiece;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the peer port with hand-written requests. */
class PeerServiceTest {
    private final AtomicInteger receiveFailures = new AtomicInteger();
    private static final long LOCAL = 0xa1;
    private static final long REMOTE = 0xb2;
    private static final long REMOVED = 0xdead;

    private final String url = "http://127.0.0.1:0";
    private final QueueingReceiver receiver = new QueueingReceiver();
    private final Peers peers = new GrpcPeerTransportProvider()
            .open(
                    new PeerSettings(
                            new PeerIdentity(LOCAL, 0xc3, List.of(), "3.7.1", "3.0.0"),
                            List.of(url),
                            null,
                            TimeUnit.SECONDS.toNanos(1),
                            1_572_864),
                    new PeerObserver() {
                        @Override
                        public void receiveFailed(long memberId) {
                            receiveFailures.incrementAndGet();
                        }
                    });
    private @Nullable ManagedChannel channel;

    /** Queues messages and snapshots. */
    private static final class QueueingReceiver implements PeerTransport.Receiver {
        private final BlockingQueue<Message> messages = new LinkedBlockingQueue<>();
        private final BlockingQueue<String> snapshots = new LinkedBlockingQueue<>();

        @Override
        public void receive(Message message) {
            messages.add(message);
        }

        @Override
        public void receiveSnapshot(Message message, InputStream content) throws IOException {
            try {
                snapshots.add(Bytes.wrap(content.readAllBytes()).toUtf8());
            } catch (IOException e) {
                snapshots.add(FailureText.of(e));
                throw e;
            }
        }

        @Override
        public void unreachable(long memberId) {}

        @Override
        public void snapshotSent(long memberId, boolean arrived) {}

        @Override
        public void removed() {}

        @Override
        public void failed(Throwable cause) {
            throw new AssertionError(cause);
        }
    }

    /** A gRPC call of another member, and the responses to it. */
    private static final class TestCall extends ClientCall.Listener<EncodedMessage> {
        private final BlockingQueue<EncodedMessage> responses = new LinkedBlockingQueue<>();
        private final BlockingQueue<Status> results = new LinkedBlockingQueue<>();
        private final ClientCall<EncodedMessage, EncodedMessage> call;

        TestCall(ClientCall<EncodedMessage, EncodedMessage> call, Metadata headers) {
            this.call = call;
            call.start(this, headers);
            call.request(1_000);
        }

        @Override
        public void onMessage(EncodedMessage message) {
            responses.add(message);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            results.add(status);
        }

        void send(com.google.protobuf.Message message) {
            call.sendMessage(new EncodedMessage(List.of(Bytes.wrap(message.toByteArray()))));
        }

        Status result() throws InterruptedException {
            Status result = results.poll(30, TimeUnit.SECONDS);
            assertThat(result).isNotNull();
            return result;
        }

        Frame nextFrame() throws InterruptedException, IOException {
            EncodedMessage response = responses.poll(30, TimeUnit.SECONDS);
            assertThat(response).isNotNull();
            return Frame.parseFrom(response.bytes().toArray());
        }
    }

    @BeforeEach
    void start() throws IOException {
        peers.transport().removePeer(REMOVED);
        peers.transport().start(receiver);
        int port = ((GrpcPeerTransport) peers.transport()).ports().get(0);
        channel =
                NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    }

    @AfterEach
    void stop() {
        if (channel != null) {
            channel.shutdownNow();
        }
        peers.transport().close();
    }

    private static Metadata headers(long from, long to, long cluster, String version, String minVersion) {
        Metadata headers = new Metadata();
        headers.put(IdentityMetadata.FROM, Long.toHexString(from));
        headers.put(IdentityMetadata.TO, Long.toHexString(to));
        headers.put(IdentityMetadata.CLUSTER, Long.toHexString(cluster));
        headers.put(IdentityMetadata.VERSION, version);
        headers.put(IdentityMetadata.MIN_CLUSTER_VERSION, minVersion);
        return headers;
    }

    private static Metadata headers(long from) {
        return headers(from, LOCAL, 0xc3, "3.7.1", "3.0.0");
    }

    private TestCall open(MethodDescriptor<EncodedMessage, EncodedMessage> method, Metadata headers) {
        ManagedChannel open = Objects.requireNonNull(channel);
        return new TestCall(open.newCall(method, CallOptions.DEFAULT), headers);
    }

    private Status rejection(Metadata headers) throws InterruptedException {
        return open(PeerMethods.MESSAGES, headers).result();
    }

    private static boolean hasCommit(Frame frame, long commit) {
        return frame.getMessagesList().stream().anyMatch(message -> message.getCommit() == commit);
    }

    @Test
    void rejectsStreamsWithTheTextsOfEtcd() throws InterruptedException {
        assertThat(rejection(headers(REMOTE, LOCAL, 0xc4, "3.7.1", "3.0.0")))
                .matches(Rejection.CLUSTER_MISMATCH::matches)
                .extracting(Status::getDescription)
                .isEqualTo("cluster ID mismatch");
        assertThat(rejection(headers(REMOTE, LOCAL, 0xc3, "2.3.0", "2.1.0")))
                .matches(Rejection.INCOMPATIBLE_VERSION::matches)
                .extracting(Status::getDescription)
                .isEqualTo("incompatible version");
        assertThat(rejection(headers(REMOTE, LOCAL, 0xc3, "3.9.0", "3.8.0")))
                .matches(Rejection.INCOMPATIBLE_VERSION::matches);
        assertThat(rejection(headers(REMOTE, LOCAL + 1, 0xc3, "3.7.1", "3.0.0")))
                .matches(Rejection.RECEIVER_MISMATCH::matches);
        assertThat(rejection(headers(REMOVED)))
                .matches(Rejection.REMOVED::matches)
                .extracting(Status::getDescription)
                .isEqualTo("the member has been permanently removed from the cluster");
        assertThat(rejection(new Metadata()).isOk()).isFalse();
        assertThat(open(PeerMethods.SNAPSHOT, headers(REMOVED)).result()).matches(Rejection.REMOVED::matches);
        assertThat(receiver.messages).isEmpty();
    }

    /** After an outage, a member may not know the current leader yet, but has to answer it to catch up. */
    @Test
    void answersAnUnknownPeerOverItsOwnStream() throws InterruptedException, IOException {
        TestCall unknown = open(PeerMethods.MESSAGES, headers(REMOTE));
        unknown.send(Frame.newBuilder()
                .addMessages(dev.quorate.wire.raftpb.Message.newBuilder()
                        .setType(dev.quorate.wire.raftpb.MessageType.MsgHeartbeat)
                        .setFrom(REMOTE)
                        .setTo(LOCAL)
                        .setCommit(5))
                .setPing(77)
                .build());
        assertThat(receiver.messages.poll(30, TimeUnit.SECONDS)).matches(message -> message.commit() == 5);
        assertThat(peers.transport().connectedNanos(REMOTE)).isEqualTo(-1);
        Message answer = Message.of(MessageType.HEARTBEAT_RESPONSE)
                .from(LOCAL)
                .to(REMOTE)
                .commit(6)
                .build();
        peers.transport().send(List.of(answer));

        boolean pong = false;
        boolean answered = false;
        while (!pong || !answered) {
            Frame frame = unknown.nextFrame();
            pong |= frame.getPong() == 77;
            answered |= hasCommit(frame, 6);
        }
        peers.transport().addPeer(REMOTE, List.of("http://127.0.0.1:1"));
        assertThat(peers.transport().connectedNanos(REMOTE))
                .as("connected as a member")
                .isNotNegative();
        peers.transport().removePeer(REMOTE);
        assertThat(unknown.result()).matches(Rejection.REMOVED::matches);
    }

    @Test
    void closesAStreamAfterAMalformedFrame() throws InterruptedException {
        TestCall call = open(PeerMethods.MESSAGES, headers(REMOTE));
        call.call.sendMessage(new EncodedMessage(List.of(Bytes.utf8("nonsense"))));

        assertThat(call.result().getDescription()).contains("malformed frame");
        assertThat(receiveFailures).hasValue(1);
        assertThat(receiver.messages).isEmpty();
    }

    private SnapshotPiece message(long from) {
        SnapshotMark mark = new SnapshotMark(9, 1, ConfState.of(List.of(LOCAL, REMOTE), List.of()));
        var writer = new dev.quorate.api.bytes.ProtoWriter();
        dev.quorate.raft.spi.MessageBytes.write(
                writer,
                Message.of(MessageType.SNAPSHOT)
                        .from(from)
                        .to(LOCAL)
                        .snapshot(new Snapshot(mark, Bytes.EMPTY))
                        .build());
        try {
            return SnapshotPiece.newBuilder()
                    .setMessage(dev.quorate.wire.raftpb.Message.parseFrom(writer.toArray()))
                    .build();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static SnapshotPiece data(String text) {
        return SnapshotPiece.newBuilder()
                .setData(com.google.protobuf.ByteString.copyFromUtf8(text))
                .build();
    }

    private static SnapshotPiece end(int length, int crc) {
        return SnapshotPiece.newBuilder()
                .setEnd(SnapshotEnd.newBuilder().setLength(length).setCrc(crc))
                .build();
    }

    @Test
    void receivesSnapshots() throws InterruptedException {
        TestCall call = open(PeerMethods.SNAPSHOT, headers(REMOTE));
        call.send(message(REMOTE));
        call.send(data("1234"));
        call.send(data("56789"));
        call.send(end(9, 0xe306_9283)); // check value of CRC-32C
        call.call.halfClose();

        assertThat(call.result().isOk()).isTrue();
        assertThat(receiver.snapshots.poll(30, TimeUnit.SECONDS)).isEqualTo("123456789");
    }

    @Test
    void rejectsIncompleteSnapshots() throws InterruptedException {
        TestCall corrupted = open(PeerMethods.SNAPSHOT, headers(REMOTE));
        corrupted.send(message(REMOTE));
        corrupted.send(data("123456788"));
        corrupted.send(end(9, 0xe306_9283));
        corrupted.call.halfClose();
        assertThat(corrupted.result().getDescription())
                .contains("failed to save KV snapshot")
                .contains("checksum");
        assertThat(receiver.snapshots.poll(30, TimeUnit.SECONDS)).contains("checksum mismatch");

        TestCall otherSender = open(PeerMethods.SNAPSHOT, headers(REMOTE));
        otherSender.send(message(REMOTE + 1));
        assertThat(otherSender.result().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);

        TestCall empty = open(PeerMethods.SNAPSHOT, headers(REMOTE));
        empty.call.halfClose();
        assertThat(empty.result().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        assertThat(receiver.snapshots).isEmpty();
    }
}
