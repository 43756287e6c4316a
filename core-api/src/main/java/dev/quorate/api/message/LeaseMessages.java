/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.message;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoShape;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveRequest;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeRequest;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveRequest;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.ResponseHeader;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Codecs of the messages of {@code etcdserverpb.Lease}.
 *
 * <p>Each {@code write} method appends the fields of one message. Each other method decodes one message; the reader
 * must be at its start. Decoders throw {@link dev.quorate.api.bytes.MalformedProtoException} and nothing else.
 * Stateless.
 */
@API(status = API.Status.INTERNAL)
public final class LeaseMessages {
    private static final ProtoShape GRANT_REQUEST = ProtoShape.ofNumbers(1, 2);
    private static final ProtoShape TIME_TO_LIVE_REQUEST = ProtoShape.ofNumbers(1, 2);
    private static final ProtoShape LEASE_RESPONSE = ProtoShape.ofBytes(1).numbers(2, 3);
    private static final ProtoShape TIME_TO_LIVE_RESPONSE =
            ProtoShape.ofBytes(1, 5).numbers(2, 3, 4);
    private static final ProtoShape LEASES_RESPONSE = ProtoShape.ofBytes(1, 2);

    private LeaseMessages() {}

    /**
     * Writes a {@code LeaseGrantRequest}.
     *
     * @param writer target
     * @param request the message
     */
    public static void write(ProtoWriter writer, LeaseGrantRequest request) {
        writer.varint(1, request.ttlSeconds()).varint(2, request.id());
    }

    /**
     * Decodes a {@code LeaseGrantRequest}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseGrantRequest grantRequest(ProtoReader reader) {
        long ttl = 0;
        long id = 0;
        while (reader.next(GRANT_REQUEST)) {
            switch (reader.field()) {
                case 1 -> ttl = reader.varint();
                case 2 -> id = reader.varint();
                default -> reader.skip();
            }
        }
        return new LeaseGrantRequest(ttl, id);
    }

    /**
     * Writes a {@code LeaseGrantResponse}.
     *
     * @param writer target
     * @param response the message
     */
    public static void write(ProtoWriter writer, LeaseGrantResponse response) {
        ResponseMessages.header(writer, 1, response.header());
        writer.varint(2, response.id()).varint(3, response.ttlSeconds());
    }

    /**
     * Decodes a {@code LeaseGrantResponse}. Ignores the field {@code error}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseGrantResponse grantResponse(ProtoReader reader) {
        LeaseKeepAliveResponse fields = keepAliveResponse(reader);
        return new LeaseGrantResponse(fields.header(), fields.id(), fields.ttlSeconds());
    }

    /**
     * Writes a {@code LeaseRevokeRequest}.
     *
     * @param writer target
     * @param request the message
     */
    public static void write(ProtoWriter writer, LeaseRevokeRequest request) {
        writer.varint(1, request.id());
    }

    /**
     * Decodes a {@code LeaseRevokeRequest}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseRevokeRequest revokeRequest(ProtoReader reader) {
        return new LeaseRevokeRequest(SingleField.number(reader));
    }

    /**
     * Writes a {@code LeaseRevokeResponse}.
     *
     * @param writer target
     * @param response the message
     */
    public static void write(ProtoWriter writer, LeaseRevokeResponse response) {
        ResponseMessages.header(writer, 1, response.header());
    }

    /**
     * Decodes a {@code LeaseRevokeResponse}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseRevokeResponse revokeResponse(ProtoReader reader) {
        return new LeaseRevokeResponse(SingleField.header(reader));
    }

    /**
     * Writes a {@code LeaseKeepAliveRequest}.
     *
     * @param writer target
     * @param request the message
     */
    public static void write(ProtoWriter writer, LeaseKeepAliveRequest request) {
        writer.varint(1, request.id());
    }

    /**
     * Decodes a {@code LeaseKeepAliveRequest}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseKeepAliveRequest keepAliveRequest(ProtoReader reader) {
        return new LeaseKeepAliveRequest(SingleField.number(reader));
    }

    /**
     * Writes a {@code LeaseKeepAliveResponse}.
     *
     * @param writer target
     * @param response the message
     */
    public static void write(ProtoWriter writer, LeaseKeepAliveResponse response) {
        ResponseMessages.header(writer, 1, response.header());
        writer.varint(2, response.id()).varint(3, response.ttlSeconds());
    }

    /**
     * Decodes a {@code LeaseKeepAliveResponse}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseKeepAliveResponse keepAliveResponse(ProtoReader reader) {
        ResponseHeader header = ResponseMessages.NO_HEADER;
        long id = 0;
        long ttl = 0;
        while (reader.next(LEASE_RESPONSE)) {
            switch (reader.field()) {
                case 1 -> header = ResponseMessages.header(reader.message());
                case 2 -> id = reader.varint();
                case 3 -> ttl = reader.varint();
                default -> reader.skip();
            }
        }
        return new LeaseKeepAliveResponse(header, id, ttl);
    }

    /**
     * Writes a {@code LeaseTimeToLiveRequest}.
     *
     * @param writer target
     * @param request the message
     */
    public static void write(ProtoWriter writer, LeaseTimeToLiveRequest request) {
        writer.varint(1, request.id()).bool(2, request.keys());
    }

    /**
     * Decodes a {@code LeaseTimeToLiveRequest}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseTimeToLiveRequest timeToLiveRequest(ProtoReader reader) {
        long id = 0;
        boolean keys = false;
        while (reader.next(TIME_TO_LIVE_REQUEST)) {
            switch (reader.field()) {
                case 1 -> id = reader.varint();
                case 2 -> keys = reader.bool();
                default -> reader.skip();
            }
        }
        return new LeaseTimeToLiveRequest(id, keys);
    }

    /**
     * Writes a {@code LeaseTimeToLiveResponse}.
     *
     * @param writer target
     * @param response the message
     */
    public static void write(ProtoWriter writer, LeaseTimeToLiveResponse response) {
        ResponseMessages.header(writer, 1, response.header());
        writer.varint(2, response.id()).varint(3, response.ttlSeconds()).varint(4, response.grantedTtlSeconds());
        for (Bytes key : response.keys()) {
            writer.bytesAlways(5, key);
        }
    }

    /**
     * Decodes a {@code LeaseTimeToLiveResponse}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseTimeToLiveResponse timeToLiveResponse(ProtoReader reader) {
        ResponseHeader header = ResponseMessages.NO_HEADER;
        long id = 0;
        long ttl = 0;
        long granted = 0;
        List<Bytes> keys = new ArrayList<>();
        while (reader.next(TIME_TO_LIVE_RESPONSE)) {
            switch (reader.field()) {
                case 1 -> header = ResponseMessages.header(reader.message());
                case 2 -> id = reader.varint();
                case 3 -> ttl = reader.varint();
                case 4 -> granted = reader.varint();
                case 5 -> keys.add(reader.bytes());
                default -> reader.skip();
            }
        }
        return new LeaseTimeToLiveResponse(header, id, ttl, granted, keys);
    }

    /**
     * Writes a {@code LeaseLeasesResponse}.
     *
     * @param writer target
     * @param response the message
     */
    public static void write(ProtoWriter writer, LeaseLeasesResponse response) {
        ResponseMessages.header(writer, 1, response.header());
        for (long id : response.ids()) {
            int mark = writer.begin(2);
            writer.varint(1, id).end(mark);
        }
    }

    /**
     * Decodes a {@code LeaseLeasesResponse}.
     *
     * @param reader source
     * @return the message
     */
    public static LeaseLeasesResponse leasesResponse(ProtoReader reader) {
        ResponseHeader header = ResponseMessages.NO_HEADER;
        List<Long> ids = new ArrayList<>();
        while (reader.next(LEASES_RESPONSE)) {
            switch (reader.field()) {
                case 1 -> header = ResponseMessages.header(reader.message());
                case 2 -> ids.add(SingleField.number(reader.message()));
                default -> reader.skip();
            }
        }
        return new LeaseLeasesResponse(header, ids);
    }
}
