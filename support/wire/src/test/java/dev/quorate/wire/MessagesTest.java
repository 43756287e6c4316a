/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.model.WatchCancelRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchProgressRequest;
import dev.quorate.api.model.WatchRequest;
import org.junit.jupiter.api.Test;

/** Cases of the codecs that the samples of {@link MethodsTest} do not reach. */
class MessagesTest {
    @Test
    void encodesAndDecodesWatchRequestsLikeTheGeneratedClass() {
        Seeds.each(values -> {
            var request = dev.quorate.wire.etcdserverpb.WatchRequest.newBuilder();
            WatchCreateRequest create = RecordMessages.random(WatchCreateRequest.class, values);
            compare(
                    create,
                    request.setCreateRequest(generated(
                                    create, dev.quorate.wire.etcdserverpb.WatchCreateRequest.getDefaultInstance()))
                            .build());
            WatchCancelRequest cancel = RecordMessages.random(WatchCancelRequest.class, values);
            compare(
                    cancel,
                    request.setCancelRequest(generated(
                                    cancel, dev.quorate.wire.etcdserverpb.WatchCancelRequest.getDefaultInstance()))
                            .build());
            compare(
                    new WatchProgressRequest(),
                    request.setProgressRequest(dev.quorate.wire.etcdserverpb.WatchProgressRequest.getDefaultInstance())
                            .build());
        });
    }

    @SuppressWarnings("unchecked")
    private static <M extends Message> M generated(Record value, M type) {
        return (M) RecordMessages.message(value, type);
    }

    private static void compare(WatchRequest value, Message message) {
        byte[] expected = message.toByteArray();
        ProtoWriter writer = new ProtoWriter();
        WatchMessages.write(writer, value);

        assertThat(writer.toArray()).isEqualTo(expected);
        assertThat(WatchMessages.request(new ProtoReader(expected, 0, expected.length)))
                .isEqualTo(value);
    }

    @Test
    void acceptsWatchFiltersThatAreNotPacked() {
        ProtoWriter message = new ProtoWriter();
        int mark = message.begin(1);
        message.varintAlways(5, 1).varintAlways(5, 0).varintAlways(5, 9).end(mark);

        assertThat(WatchMessages.request(new ProtoReader(message.toBytes())))
                .isInstanceOfSatisfying(
                        WatchCreateRequest.class,
                        create -> assertThat(create.filters())
                                .containsExactly(WatchFilter.NO_DELETE, WatchFilter.NO_PUT));
    }

    @Test
    void returnsNoWatchRequestForAnEmptyMessage() {
        assertThat(WatchMessages.request(new ProtoReader(new byte[0], 0, 0))).isNull();
    }

    @Test
    void boundsTheSizeOfSnapshotChunks() {
        Seeds.each(values -> {
            SnapshotResponse chunk = RecordMessages.random(SnapshotResponse.class, values);
            ProtoWriter writer = new ProtoWriter();
            MaintenanceMessages.write(writer, chunk);

            assertThat(MaintenanceMessages.sizeMax(chunk)).isGreaterThanOrEqualTo(writer.size());
        });
    }
}
