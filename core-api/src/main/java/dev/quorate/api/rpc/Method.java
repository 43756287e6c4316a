/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * Description of one RPC.
 *
 * @param name full gRPC name, such as {@code etcdserverpb.KV/Put}
 * @param path path in the JSON gateway
 * @param kind which sides send streams
 * @param idempotent whether a client may send the request again although a member may have processed it
 * @param request codec of the requests
 * @param response codec of the responses
 * @param <Q> type of the requests
 * @param <A> type of the responses
 */
@API(status = API.Status.INTERNAL)
public record Method<Q, A>(
        String name, String path, Kind kind, boolean idempotent, Codec<Q> request, Codec<A> response) {
    /** Which sides of a call send more than one message. */
    public enum Kind {
        UNARY,
        SERVER_STREAMING,
        BIDI_STREAMING
    }

    /**
     * Protobuf form of a message.
     *
     * @param reader decodes the message
     * @param writer encodes the message
     * @param <T> type of the message
     */
    public record Codec<T>(Function<ProtoReader, T> reader, BiConsumer<ProtoWriter, T> writer) {
        /** Returns the bytes of a message. */
        public Bytes encode(T message) {
            ProtoWriter out = new ProtoWriter();
            writer.accept(out, message);
            return out.toBytes();
        }

        /** Returns the message of some bytes, or throws {@link dev.quorate.api.bytes.MalformedProtoException}. */
        public T decode(Bytes message) {
            return reader.apply(new ProtoReader(message));
        }
    }
}
