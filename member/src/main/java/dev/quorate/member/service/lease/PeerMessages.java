/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoShape;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.model.LeaseKeepAliveRequest;
import dev.quorate.api.model.LeaseTimeToLiveRequest;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.lease.LeaseTime;
import org.apiguardian.api.API;

/**
 * Encodes and decodes the lease requests between members, in the format of {@code etcdserverpb} and {@code leasepb}.
 * Source: etcd v3.7.1, {@code server/lease/leasehttp/http.go}.
 */
@API(status = API.Status.INTERNAL)
public final class PeerMessages {
    private static final ProtoShape INTERNAL = ProtoShape.ofBytes(1);

    private PeerMessages() {}

    /**
     * Request for the remaining TTL of a lease.
     *
     * @param keys whether to return the attached keys
     */
    public record TimeToLiveRequest(long id, boolean keys) {}

    static Bytes encodeKeepAliveRequest(long id) {
        ProtoWriter writer = new ProtoWriter(16);
        LeaseMessages.write(writer, new LeaseKeepAliveRequest(id));
        return writer.toBytes();
    }

    public static long decodeKeepAliveRequest(Bytes request) {
        return LeaseMessages.keepAliveRequest(new ProtoReader(request)).id();
    }

    public static Bytes encodeKeepAliveResponse(long id, long ttlSeconds) {
        // Not by LeaseMessages: etcd omits the header here.
        return new ProtoWriter(32).varint(2, id).varint(3, ttlSeconds).toBytes();
    }

    static long decodeKeepAliveResponse(Bytes response) {
        return LeaseMessages.keepAliveResponse(new ProtoReader(response)).ttlSeconds();
    }

    static Bytes encodeTimeToLiveRequest(long id, boolean keys) {
        ProtoWriter writer = new ProtoWriter(32);
        int mark = writer.begin(1);
        LeaseMessages.write(writer, new LeaseTimeToLiveRequest(id, keys));
        return writer.end(mark).toBytes();
    }

    public static TimeToLiveRequest decodeTimeToLiveRequest(Bytes request) {
        LeaseTimeToLiveRequest inner = LeaseMessages.timeToLiveRequest(nested(request));
        return new TimeToLiveRequest(inner.id(), inner.keys());
    }

    public static Bytes encodeTimeToLiveResponse(long id, LeaseTime time) {
        ProtoWriter writer = new ProtoWriter(64);
        int mark = writer.begin(1);
        ResponseHeader empty = new ResponseHeader(0, 0, 0, 0); // as in etcd
        LeaseMessages.write(
                writer,
                new LeaseTimeToLiveResponse(empty, id, time.ttlSeconds(), time.grantedTtlSeconds(), time.keys()));
        return writer.end(mark).toBytes();
    }

    static LeaseTime decodeTimeToLiveResponse(Bytes response) {
        LeaseTimeToLiveResponse inner = LeaseMessages.timeToLiveResponse(nested(response));
        return new LeaseTime(inner.ttlSeconds(), inner.grantedTtlSeconds(), inner.keys());
    }

    /** Returns a reader for the only field of a {@code LeaseInternalRequest} or {@code LeaseInternalResponse}. */
    private static ProtoReader nested(Bytes message) {
        ProtoReader outer = new ProtoReader(message);
        ProtoReader inner = new ProtoReader(Bytes.EMPTY);
        while (outer.next(INTERNAL)) {
            inner = outer.message();
        }
        return inner;
    }
}
