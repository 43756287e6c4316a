/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits large responses into fragments, between events.
 *
 * <p>Sizes are those of the encoded message {@code etcdserverpb.WatchResponse}. Source: etcd v3.7.1,
 * {@code server/etcdserver/api/v3rpc/watch.go}, {@code sendFragments}.
 */
final class Fragments {
    /** Upper bound of the size of a response without its events. */
    static final int FRAME_BYTES_MAX = 64;

    private static final int FLAG_BYTES = 2;

    private Fragments() {}

    /** Creates a response with events. */
    static WatchResponse response(ResponseHeader header, long watchId, boolean fragment, Events events) {
        return new WatchResponse(header, watchId, false, false, 0, "", fragment, events);
    }

    /** Returns the responses for a batch of events; all but the last one have the fragment flag. */
    static List<WatchResponse> split(
            ResponseHeader header, long watchId, EventBatches.Batch batch, long fragmentBytes) {
        long frame = frameBytes(header, watchId);
        if (frame + batch.bytes() < fragmentBytes || batch.events().size() < 2) {
            return List.of(response(header, watchId, false, batch.events()));
        }
        List<WatchResponse> fragments = new ArrayList<>();
        List<Bytes> events = batch.events().encoded();
        int from = 0;
        long bytes = frame + FLAG_BYTES;
        for (int i = 0; i < events.size(); i++) {
            long eventBytes = EventBatches.encodedSize(events.get(i));
            if (i > from && bytes + eventBytes >= fragmentBytes) {
                fragments.add(response(header, watchId, true, Events.ofEncoded(events.subList(from, i))));
                from = i;
                bytes = frame + FLAG_BYTES;
            }
            bytes += eventBytes;
        }
        fragments.add(response(header, watchId, false, Events.ofEncoded(events.subList(from, events.size()))));
        return List.copyOf(fragments);
    }

    private static long frameBytes(ResponseHeader header, long watchId) {
        int headerBytes = fieldBytes(header.clusterId())
                + fieldBytes(header.memberId())
                + fieldBytes(header.revision())
                + fieldBytes(header.raftTerm());
        return 1L + ProtoWriter.varintSize(headerBytes) + headerBytes + fieldBytes(watchId);
    }

    private static int fieldBytes(long number) {
        return number == 0 ? 0 : 1 + ProtoWriter.varintSize(number);
    }
}
