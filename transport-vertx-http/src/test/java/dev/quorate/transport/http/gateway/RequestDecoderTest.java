/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.wire.etcdserverpb.AuthRoleAddRequest;
import dev.quorate.wire.etcdserverpb.Compare;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestDecoderTest {
    private static RangeRequest range(String json) throws InvalidProtocolBufferException {
        return RangeRequest.parseFrom(RequestDecoder.decode(RangeRequest.getDescriptor(), Bytes.utf8(json))
                .toArray());
    }

    @Test
    void decodesNestedMessages() throws InvalidProtocolBufferException {
        String json = """
            {"compare":[{"target":"VALUE","key":"YQ==","value":"Yg==","result":"LESS"},{"key":"YQ==","version":0}],
             "success":[{"requestPut":{"key":"YQ==","value":"Yg=="}},{"request_txn":{"failure":[{}]}}]}\
            """;
        TxnRequest expected = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setKey(ByteString.copyFromUtf8("a"))
                        .setValue(ByteString.copyFromUtf8("b"))
                        .setResult(Compare.CompareResult.LESS))
                .addCompare(Compare.newBuilder()
                        .setKey(ByteString.copyFromUtf8("a"))
                        .setVersion(0))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setValue(ByteString.copyFromUtf8("b"))))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestTxn(TxnRequest.newBuilder().addFailure(RequestOp.getDefaultInstance())))
                .build();

        assertThat(TxnRequest.parseFrom(RequestDecoder.decode(TxnRequest.getDescriptor(), Bytes.utf8(json))
                        .toArray()))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "5, 5",
        "'\"5\"', 5",
        "-9223372036854775808, -9223372036854775808",
        "5.0e0, 5",
        "'\"0.05e2\"', 5",
        "50e-1, 5",
        "0e99999, 0",
        "null, 0",
    })
    void acceptsIntegersInAllNotations(String json, long value) throws InvalidProtocolBufferException {
        assertThat(range("{\"limit\":" + json + "}").getLimit()).isEqualTo(value);
    }

    @ParameterizedTest
    @CsvSource({"9223372036854775808", "1.5", "1e999999999", "1e99999999999", "'\"\"'", "'\" 5\"'", "'\"5x\"'", "true"})
    void refusesOtherNumbers(String json) {
        assertThatThrownBy(() -> range("{\"limit\":" + json + "}"))
                .isInstanceOf(JsonException.class)
                .hasMessage("proto: (line 1:10): invalid value for int64 field limit: " + json);
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void convertsNumbersOfTheLargestSize() throws InvalidProtocolBufferException {
        String zeros = "0".repeat(4_000_000);
        assertThat(range("{\"limit\":\"7" + zeros + "e-4000000\"}").getLimit()).isEqualTo(7);
        for (String number : new String[] {"1" + zeros, "\"1" + zeros + "\"", "100e2147483647", "0.1e-2147483648"}) {
            assertThatThrownBy(() -> range("{\"limit\":" + number + "}")).isInstanceOf(JsonException.class);
        }
    }

    @Test
    void decodesBothAlphabetsOfBase64() throws InvalidProtocolBufferException {
        ByteString content = ByteString.copyFrom(new byte[] {-1, -17});
        for (String text : new String[] {"/+8=", "/+8", "_-8=", "_-8", "\\/+8=", "\\u002f+8", "/+8\\n="}) {
            assertThat(range("{\"key\":\"" + text + "\"}").getKey()).as(text).isEqualTo(content);
        }
        assertThatThrownBy(() -> range("{\"key\":\"_+8=\"}"))
                .hasMessage("proto: (line 1:8): invalid value for bytes field key: \"_+8=\"");
    }

    @Test
    void reportsThePlaceOfAnErrorInCharacters() {
        assertThatThrownBy(() -> range("{\n\"\u00e9\":1, \"key\":5}"))
                .hasMessage("proto: (line 2:14): invalid value for bytes field key: 5");
    }

    @Test
    void refusesStringsThatAreNotUnicode() {
        for (String name : new String[] {"x\\ud83d", "\\ude00x", "\300\200", "\355\240\275", "\377"}) {
            Bytes text = Bytes.wrap(("{\"name\":\"" + name + "\"}").getBytes(StandardCharsets.ISO_8859_1));
            assertThatThrownBy(() -> RequestDecoder.decode(AuthRoleAddRequest.getDescriptor(), text))
                    .hasMessageStartingWith("invalid JSON: ");
        }
    }

    @Test
    void limitsTheDepthOfMessages() {
        String nested = "{\"success\":[{\"request_txn\":".repeat(600) + "{}" + "}]}".repeat(600);
        assertThatThrownBy(() -> RequestDecoder.decode(TxnRequest.getDescriptor(), Bytes.utf8(nested)))
                .hasMessageStartingWith("invalid JSON: Document nesting depth (1501) exceeds");
    }

    /** The first byte chooses the method. */
    @Test
    void decodesOrRefusesMutatedRequestsOfEachMethod() {
        List<Descriptor> types = new TreeMap<>(GatewayMethod.byPath())
                .values().stream().map(GatewayMethod::request).distinct().toList();
        Mutations mutations = new Mutations(JsonException.class, input -> {
            if (!input.isEmpty()) {
                Descriptor type = types.get(input.charAt(0) % types.size());
                Bytes message = RequestDecoder.decode(type, Bytes.wrap(Mutations.bytes(input.substring(1))));
                assertThat(DynamicMessage.parseFrom(type, message.toArray())
                                .getUnknownFields()
                                .asMap())
                        .isEmpty();
            }
        });

        mutations.checkMutationsOf(IntStream.range(0, types.size())
                .mapToObj(i -> (char) i + example(types.get(i), 2))
                .toArray(String[]::new));
    }

    /** Returns an object with each field of a message, but only the first of alternatives. */
    private static String example(Descriptor type, int depth) {
        StringJoiner fields = new StringJoiner(",", "{", "}");
        for (FieldDescriptor field : type.getFields()) {
            String value = switch (field.getJavaType()) {
                case MESSAGE -> depth == 0 ? "{}" : example(field.getMessageType(), depth - 1);
                case ENUM -> "\"" + field.getEnumType().getValues().get(0).getName() + "\"";
                case BOOLEAN -> "true";
                case STRING, BYTE_STRING -> "\"YQ==\"";
                default -> "1";
            };
            if (field.getContainingOneof() == null
                    || field.getContainingOneof().getField(0).equals(field)) {
                fields.add("\"" + field.getName() + "\":" + (field.isRepeated() ? "[" + value + "]" : value));
            }
        }
        return fields.toString();
    }
}
