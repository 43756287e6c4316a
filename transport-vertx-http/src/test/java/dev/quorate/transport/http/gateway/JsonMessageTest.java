/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.EncodedResponse;
import dev.quorate.wire.etcdserverpb.AlarmMember;
import dev.quorate.wire.etcdserverpb.AlarmResponse;
import dev.quorate.wire.etcdserverpb.AlarmType;
import dev.quorate.wire.etcdserverpb.HashKVResponse;
import dev.quorate.wire.etcdserverpb.MemberListResponse;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.etcdserverpb.ResponseHeader;
import dev.quorate.wire.etcdserverpb.ResponseOp;
import dev.quorate.wire.etcdserverpb.TxnResponse;
import dev.quorate.wire.mvccpb.KeyValue;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class JsonMessageTest {
    private static String json(Message message) {
        JsonText text = new JsonText(64);
        JsonMessage.write(message.getDescriptorForType(), new ProtoReader(Bytes.wrap(message.toByteArray())), text);
        return text.take().toUtf8();
    }

    @Test
    void writesEachTypeOfField() {
        assertThat(json(RangeResponse.newBuilder()
                        .setHeader(ResponseHeader.newBuilder().setClusterId(-1).setRevision(-1))
                        .addKvs(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("a")))
                        .addKvs(KeyValue.getDefaultInstance())
                        .setMore(true)
                        .build()))
                .isEqualTo("{\"header\":{\"cluster_id\":\"18446744073709551615\",\"revision\":\"-1\"},"
                        + "\"kvs\":[{\"key\":\"YQ==\"},{}],\"more\":true}");
        assertThat(json(HashKVResponse.newBuilder().setHash(-1).build())).isEqualTo("{\"hash\":4294967295}");
        assertThat(json(AlarmResponse.newBuilder()
                        .addAlarms(AlarmMember.newBuilder().setAlarm(AlarmType.NOSPACE))
                        .addAlarms(AlarmMember.newBuilder().setAlarmValue(9))
                        .build()))
                .isEqualTo("{\"alarms\":[{\"alarm\":\"NOSPACE\"},{\"alarm\":9}]}");
    }

    @Test
    void escapesStrings() {
        assertThat(json(MemberListResponse.newBuilder()
                        .addMembers(dev.quorate.wire.etcdserverpb.Member.newBuilder()
                                .setName("\u00e9<\"\\\n\u0001")
                                .addPeerURLs("")
                                .addPeerURLs("x"))
                        .build()))
                .isEqualTo("{\"members\":[{\"name\":\"\u00e9<\\\"\\\\\\n\\u0001\",\"peerURLs\":[\"\",\"x\"]}]}");
    }

    /** etcd writes fields in the order of the .proto file, this converter in that of the encoded message. */
    @Test
    void fieldsAreNumberedInTheirOrder() {
        Set<Descriptor> seen = new HashSet<>();
        GatewayMethod.byPath().values().forEach(method -> check(method.response(), seen));
        assertThat(seen).hasSizeGreaterThan(40);
    }

    private static void check(Descriptor type, Set<Descriptor> seen) {
        if (seen.add(type)) {
            List<Integer> numbers =
                    type.getFields().stream().map(FieldDescriptor::getNumber).toList();
            assertThat(numbers).as(type.getFullName()).isSorted();
            type.getFields().stream()
                    .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
                    .forEach(field -> check(field.getMessageType(), seen));
        }
    }

    @Test
    void convertsALongMessageInPieces() {
        RangeResponse.Builder response = RangeResponse.newBuilder();
        for (int i = 0; i < 10_000; i++) {
            response.addKvs(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("key " + i)));
        }
        LongMessage body = new LongMessage(
                RangeResponse.getDescriptor(),
                EncodedResponse.of(Bytes.wrap(response.build().toByteArray())),
                new ResponseMemory(new MemoryShare(1 << 20)),
                Runnable::run,
                Runnable::run);
        StringBuilder text = new StringBuilder();
        int pieces = 0;
        for (Bytes piece = body.next().join();
                !piece.isEmpty();
                piece = body.next().join()) {
            text.append(piece.toUtf8());
            pieces++;
        }
        assertThat(text).hasToString(json(response.build()));
        body.close();
        assertThat(pieces).isGreaterThan(2);
    }

    @Test
    void convertsPiecesThatEndAnywhere() {
        RangeResponse.Builder range = RangeResponse.newBuilder().setCount(1L << 40);
        for (int length : new int[] {0, 1, 3071, 3072, 3073, 3074, 10_000}) {
            ByteString content =
                    ByteString.copyFromUtf8("abcdefg".repeat(length).substring(0, length));
            range.addKvs(KeyValue.newBuilder().setKey(content).setVersion(300).setValue(content));
        }
        ResponseOp op = ResponseOp.newBuilder().setResponseRange(range).build();
        TxnResponse response =
                TxnResponse.newBuilder().addResponses(op).addResponses(op).build();
        for (int pieceBytes : new int[] {1, 2, 7, 4096, 1 << 20}) {
            EncodedResponse encoded = EncodedResponse.of(Bytes.wrap(response.toByteArray()));
            JsonText text = new JsonText(16);
            JsonPieces json = new JsonPieces(TxnResponse.getDescriptor(), encoded.lengthBytes(), text);
            while (!encoded.isRead()) {
                json.add(encoded.next(pieceBytes));
                while (json.step()) {
                    // step does the work
                }
            }
            assertThat(text.take().toUtf8()).isEqualTo(json(response));
        }
    }
}
