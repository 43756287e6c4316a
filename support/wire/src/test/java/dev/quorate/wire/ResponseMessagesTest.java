/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.wire.etcdserverpb.RangeStreamResponse;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Compares the hand-written codecs of KV and watch responses with generated classes, in both directions. */
class ResponseMessagesTest {
    private static <T> int compare(
            T value, MessageLite message, BiConsumer<ProtoWriter, T> write, Function<ProtoReader, T> read) {
        byte[] expected = message.toByteArray();
        ProtoWriter writer = new ProtoWriter(8);
        write.accept(writer, value);

        assertThat(writer.toArray()).isEqualTo(expected);
        assertThat(read.apply(new ProtoReader(expected, 0, expected.length))).isEqualTo(value);
        return writer.size();
    }

    @Test
    void encodesAndDecodesRanges() {
        Seeds.each(values -> {
            var response = values.rangeResponse();
            int size = compare(response, Protos.of(response), ResponseMessages::write, ResponseMessages::range);
            assertThat(ResponseMessages.sizeMax(response)).isGreaterThanOrEqualTo(size);
        });
    }

    @Test
    void encodesAndDecodesChunksOfRanges() {
        Seeds.each(values -> {
            RangeResponse last = values.rangeResponse();
            if (last.header().revision() == 0) {
                return; // would not be the last chunk
            }
            RangeResponse earlier =
                    new RangeResponse(new ResponseHeader(0, 0, 0, 0), last.kvs(), last.more(), last.count());
            var generated = Protos.of(last);
            int size = compare(
                    last,
                    RangeStreamResponse.newBuilder().setRangeResponse(generated).build(),
                    ResponseMessages::writeChunk,
                    ResponseMessages::chunk);
            assertThat(ResponseMessages.sizeMax(last)).isGreaterThanOrEqualTo(size);
            compare(
                    earlier,
                    RangeStreamResponse.newBuilder()
                            .setRangeResponse(generated.toBuilder().clearHeader())
                            .build(),
                    ResponseMessages::writeChunk,
                    ResponseMessages::chunk);
        });
    }

    @Test
    void encodesAndDecodesPuts() {
        Seeds.each(values -> {
            var response = values.putResponse();
            compare(response, Protos.of(response), ResponseMessages::write, ResponseMessages::put);
        });
    }

    @Test
    void encodesAndDecodesDeletions() {
        Seeds.each(values -> {
            var response = values.deleteRangeResponse();
            compare(response, Protos.of(response), ResponseMessages::write, ResponseMessages::deleteRange);
        });
    }

    @Test
    void encodesAndDecodesTransactions() {
        Seeds.each(values -> {
            var response = values.txnResponse();
            compare(response, Protos.of(response), ResponseMessages::write, ResponseMessages::txn);
        });
    }

    @Test
    void encodesAndDecodesWatchResponses() {
        Seeds.each(values -> {
            var response = values.watchResponse();
            int size = compare(response, Protos.of(response), WatchMessages::write, WatchMessages::response);
            assertThat(WatchMessages.sizeMax(response)).isGreaterThanOrEqualTo(size);
        });
    }
}
