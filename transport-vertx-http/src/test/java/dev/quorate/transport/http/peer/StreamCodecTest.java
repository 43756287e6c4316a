/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.transport.peer.EntryBlock;
import dev.quorate.transport.peer.OutboundMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class StreamCodecTest {
    private static final long LOCAL = 2;
    private static final long PEER = 1;

    private static Message append(long term, long logTerm, long index, long commit, Entry... entries) {
        return Message.of(MessageType.APPEND)
                .from(PEER)
                .to(LOCAL)
                .term(term)
                .at(logTerm, index)
                .entries(List.of(entries))
                .commit(commit)
                .build();
    }

    private static Entry entry(long term, long index, String data) {
        return new Entry(term, index, EntryType.NORMAL, Bytes.utf8(data));
    }

    private static byte[] encode(StreamType type, List<Message> messages) {
        StreamEncoder encoder = new StreamEncoder(type);
        ProtoWriter out = new ProtoWriter();
        for (Message message : messages) {
            encoder.write(out, new OutboundMessage(message, new EntryBlock(message.entries(), StreamEncoder.FRAMING)));
            encoder.writeHeartbeat(out);
        }
        return out.toArray();
    }

    private static List<Message> decode(StreamType type, byte[] bytes, Random random) {
        List<Message> read = new ArrayList<>();
        StreamDecoder decoder = new StreamDecoder(type, LOCAL, PEER);
        int at = 0;
        while (at < bytes.length) {
            int end = Math.min(bytes.length, at + 1 + random.nextInt(random.nextInt(4) == 0 ? 3 : 400));
            decoder.feed(Arrays.copyOfRange(bytes, at, end));
            read.addAll(decoder.take());
            at = end;
        }
        return read;
    }

    private static List<Message> randomMessages(Random random) {
        List<Message> messages = new ArrayList<>();
        long term = 1;
        long index = 0;
        for (int i = 0; i < 50; i++) {
            long logTerm = term;
            if (random.nextInt(8) == 0) {
                term += random.nextInt(3);
                index = Math.max(0, index - random.nextInt(5));
            }
            Entry[] entries = new Entry[random.nextInt(4)];
            for (int k = 0; k < entries.length; k++) {
                entries[k] = entry(term, index + k + 1, "x".repeat(random.nextInt(500)));
            }
            messages.add(append(term, logTerm, index, random.nextInt(100), entries));
            index += entries.length;
        }
        return messages;
    }

    @ParameterizedTest
    @EnumSource(StreamType.class)
    void decodesEncodedMessagesFromChunksOfAnyLength(StreamType type) {
        for (long seed : TestSeed.range(200).toArray()) {
            Random random = new Random(seed);
            List<Message> messages = randomMessages(random);
            assertThat(decode(type, encode(type, messages), random))
                    .as("seed %s", seed)
                    .isEqualTo(messages);
        }
    }

    /** Bytes recorded from etcd: a complete message, then entries only, with a stream heartbeat after each. */
    @Test
    void encodesAppendsLikeEtcd() {
        byte[] written = encode(
                StreamType.APPEND, List.of(append(1, 1, 0, 0, entry(1, 1, "a")), append(1, 1, 1, 1, entry(1, 2, "b"))));

        assertThat(HexFormat.of().formatHex(written))
                .isEqualTo("02" + "0000000000000015" + "080310021801200128013a09" + "080010011801" + "220161" + "00"
                        + "01" + "0000000000000001" + "0000000000000009" + "080010011802220162"
                        + "0000000000000001" + "00");
    }

    @ParameterizedTest
    @ValueSource(strings = {"03", "01ffffffffffffffff", "017fffffffffffffff", "020000000040000000"})
    void rejectsMalformedAppendStreams(String hex) {
        StreamDecoder decoder = new StreamDecoder(StreamType.APPEND, LOCAL, PEER);

        assertThatThrownBy(() -> decoder.feed(HexFormat.of().parseHex(hex)))
                .isInstanceOf(MalformedProtoException.class);
    }

    /** The announced length must not allocate memory. */
    @Test
    void acceptsIncompleteLongFrames() {
        StreamDecoder decoder = new StreamDecoder(StreamType.MESSAGE, LOCAL, PEER);
        decoder.feed(HexFormat.of().parseHex("0000000020000000"));
        decoder.feed(new byte[100]);
        assertThat(decoder.take()).isEmpty();
    }

    @Test
    void decodesOrRejectsMutatedStreams() {
        List<Message> messages = List.of(append(1, 1, 0, 0, entry(1, 1, "a")), append(1, 1, 1, 1, entry(1, 2, "b")));
        List<Consumer<Bytes>> decoders = new ArrayList<>();
        List<String> valid = new ArrayList<>();
        for (StreamType type : StreamType.values()) {
            decoders.add(bytes -> assertThat(decode(type, bytes.toArray(), new Random(1)))
                    .isEqualTo(decode(type, bytes.toArray(), new Random(2))));
            valid.add(Mutations.input(encode(type, messages)));
        }

        Mutations.ofFamily(MalformedProtoException.class, decoders).checkMutationsOf(valid.toArray(String[]::new));
    }
}
