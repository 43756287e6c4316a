/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.wire.etcdserverpb.AuthRoleAddRequest;
import dev.quorate.wire.etcdserverpb.Compare;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import java.nio.charset.StandardCharsets;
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
}
