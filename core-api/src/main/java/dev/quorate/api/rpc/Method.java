/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.EmptyRequest;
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
 */
@API(status = API.Status.INTERNAL)
public record Method<Q, A>(
        String name, String path, Kind kind, boolean idempotent, Codec<Q> request, Codec<A> response) {
    static final boolean IDEMPOTENT = true;

    /** Holds for every write, also for those that etcd's client repeats, such as the grant of a lease. */
    static final boolean NOT_IDEMPOTENT = false;

    static <Q, A> Method<Q, A> unary(
            String name, String path, boolean idempotent, Codec<Q> request, Codec<A> response) {
        return new Method<>(name, path, Kind.UNARY, idempotent, request, response);
    }

    static <Q, A> Method<Q, A> serverStream(
            String name, String path, boolean idempotent, Codec<Q> request, Codec<A> response) {
        return new Method<>(name, path, Kind.SERVER_STREAMING, idempotent, request, response);
    }

    static <Q, A> Method<Q, A> bidiStream(
            String name, String path, boolean idempotent, Codec<Q> request, Codec<A> response) {
        return new Method<>(name, path, Kind.BIDI_STREAMING, idempotent, request, response);
    }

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
     */
    public record Codec<T>(Function<ProtoReader, T> reader, BiConsumer<ProtoWriter, T> writer) {
        static final Codec<EmptyRequest> EMPTY = constant(new EmptyRequest());

        /** As in etcd, the responses to Defragment and MoveLeader have no header. They are decoded as null. */
        @SuppressWarnings("NullAway")
        static final Codec<Void> NOTHING = constant(null);

        private static <T> Codec<T> constant(T message) {
            return new Codec<>(
                    in -> {
                        in.skipAll();
                        return message;
                    },
                    (out, ignored) -> {});
        }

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
