/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.transport.peer.EntryBlock;
import dev.quorate.transport.peer.OutboundMessage;
import dev.quorate.transport.peer.PeerQueue;
import dev.quorate.wire.peer.Frame;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link FrameWriter} and {@link FrameReader} together, against the generated classes and with corrupted data.
 */
class FrameCodecTest {
    private static final long SEED = TestSeed.VALUE;

    private final PeerQueue urgent = new PeerQueue();
    private final PeerQueue bulk = new PeerQueue();
    private final FrameWriter writer = new FrameWriter(urgent, bulk);
    private final List<Message> received = new ArrayList<>();
    private final List<Long> pings = new ArrayList<>();
    private final List<Long> pongs = new ArrayList<>();
    private final FrameReader.KeepAliveListener listener = new FrameReader.KeepAliveListener() {
        @Override
        public void ping(long number) {
            pings.add(number);
        }

        @Override
        public void pong(long number, long clockMillis) {
            pongs.add(number);
            pongs.add(clockMillis);
        }
    };
    private static final long MESSAGE_BYTES_MAX = 64L << 20;

    private final FrameReader reader = new FrameReader(listener, MESSAGE_BYTES_MAX);

    private static Message heartbeat(long commit) {
        return Message.of(MessageType.HEARTBEAT).from(1).to(2).commit(commit).build();
    }

    private static Message append(long index, int... lengths) {
        List<Entry> entries = new ArrayList<>();
        for (int length : lengths) {
            byte[] data = new byte[length];
            new Random(index + length).nextBytes(data);
            entries.add(new Entry(7, index + 1 + entries.size(), EntryType.NORMAL, Bytes.wrap(data)));
        }
        return Message.of(MessageType.APPEND)
                .from(1)
                .to(2)
                .term(7)
                .at(7, index)
                .entries(entries)
                .commit(index)
                .build();
    }

    private void offer(Message message) {
        EntryBlock entries =
                message.entries().isEmpty() ? null : new EntryBlock(message.entries(), FrameWriter.FRAMING);
        PeerQueue queue = message.type() == MessageType.APPEND ? bulk : urgent;
        assertThat(queue.offer(new OutboundMessage(message, entries))).isTrue();
    }

    private Bytes next() {
        return transmit(Objects.requireNonNull(writer.next()));
    }

    /** Serializes a frame in both ways that gRPC may use. */
    private static Bytes transmit(EncodedMessage frame) {
        try (var drained = EncodedMessage.MARSHALLER.stream(frame);
                var read = EncodedMessage.MARSHALLER.stream(frame)) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            ((io.grpc.Drainable) drained).drainTo(out);
            assertThat(out.size()).isEqualTo(frame.size());
            assertThat(read.readAllBytes()).isEqualTo(out.toByteArray());
            return Bytes.wrap(out.toByteArray());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void encodesFramesAsDefinedInTheProtoFile() throws InvalidProtocolBufferException {
        writer.ping(3);
        writer.pong(4, 5);
        offer(append(9, 10, 5_000, 0));
        offer(heartbeat(8));
        Frame frame = Frame.parseFrom(next().toArray());

        assertThat(frame.getPing()).isEqualTo(3);
        assertThat(frame.getPong()).isEqualTo(4);
        assertThat(frame.getClockMillis()).isEqualTo(5);
        assertThat(frame.getMessages(0).getCommit()).isEqualTo(8);
        assertThat(frame.getMessages(1).getEntriesList())
                .extracting(entry -> entry.getData().size())
                .containsExactly(10, 5_000, 0);
        assertThat(frame.getUnknownFields().asMap()).isEmpty();
        assertThat(writer.next()).isNull();

        received.addAll(reader.read(Bytes.wrap(frame.toByteArray())));
        assertThat(received).containsExactly(heartbeat(8), append(9, 10, 5_000, 0));
        assertThat(pings).containsExactly(3L);
        assertThat(pongs).containsExactly(4L, 5L);
    }

    @Test
    void sendsUrgentMessagesBetweenThePartsOfALongOne() {
        Message large = append(1, FrameWriter.PART_BYTES * 3);
        Message next = append(2, 1);
        offer(large);
        offer(next);
        received.addAll(reader.read(next()));
        offer(heartbeat(1));
        received.addAll(reader.read(next()));
        assertThat(received).containsExactly(heartbeat(1));
        for (EncodedMessage frame = writer.next(); frame != null; frame = writer.next()) {
            assertThat(frame.size()).isLessThan(FrameWriter.FRAME_BYTES + FrameWriter.PART_BYTES);
            received.addAll(reader.read(transmit(frame)));
        }

        assertThat(received).containsExactly(heartbeat(1), large, next);
    }

    @Test
    void decodesEncodedMessages() {
        Random random = new Random(SEED);
        List<Message> urgentOnes = new ArrayList<>();
        List<Message> bulkOnes = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            if (random.nextBoolean()) {
                urgentOnes.add(heartbeat(i));
                offer(heartbeat(i));
            } else {
                Message append = append(i, 1 << random.nextInt(20), random.nextInt(3_000));
                bulkOnes.add(append);
                offer(append);
            }
            if (random.nextInt(4) == 0) {
                received.addAll(reader.read(next()));
            }
        }
        for (EncodedMessage frame = writer.next(); frame != null; frame = writer.next()) {
            received.addAll(reader.read(transmit(frame)));
        }

        assertThat(received.stream().filter(message -> message.type() == MessageType.HEARTBEAT))
                .as("seed %s", SEED)
                .containsExactlyElementsOf(urgentOnes);
        assertThat(received.stream().filter(message -> message.type() == MessageType.APPEND))
                .as("seed %s", SEED)
                .containsExactlyElementsOf(bulkOnes);
    }

    @Test
    void rejectsAMessageAboveTheLimit() {
        FrameReader strict = new FrameReader(listener, FrameWriter.PART_BYTES);
        offer(append(1, FrameWriter.PART_BYTES * 2));
        received.addAll(strict.read(next()));
        Bytes second = next();

        assertThatThrownBy(() -> strict.read(second)).isInstanceOf(MalformedProtoException.class);
        assertThat(received).isEmpty();
    }

    /** The text "next" separates the frames of an input. */
    @Test
    void decodesOrRejectsMutatedFrames() {
        writer.ping(3);
        writer.pong(4, 5);
        offer(heartbeat(1));
        offer(append(9, 10, 30));
        Mutations mutations = new Mutations(MalformedProtoException.class, frames -> {
            pings.clear();
            pongs.clear();
            FrameReader fresh = new FrameReader(listener, MESSAGE_BYTES_MAX);
            for (String frame : frames.split("next")) {
                fresh.read(Bytes.wrap(Mutations.bytes(frame)));
            }
        });
        String frame = Mutations.input(next());

        mutations.checkMutationsOf(frame, frame + "next" + frame);
    }
}
