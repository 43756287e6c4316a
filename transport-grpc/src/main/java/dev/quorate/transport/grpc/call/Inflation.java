/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import io.grpc.Context;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Inflates compressed requests: short ones on the event loop, and others on a pool. A call gets its messages and its
 * half-close in order. A message counts with its full size only once its call has it, so each event loop has only one
 * on the pool at a time. Thread-safe.
 */
final class Inflation implements ServerInterceptor {
    private static final String GZIP = "gzip";

    /** Makes gRPC accept gzip, and pass such messages on as they are. */
    static final DecompressorRegistry DEFERRED = DecompressorRegistry.getDefaultInstance()
            .with(
                    new Decompressor() {
                        @Override
                        public String getMessageEncoding() {
                            return GZIP;
                        }

                        @Override
                        public InputStream decompress(InputStream compressed) {
                            return compressed;
                        }
                    },
                    true);

    private static final Metadata.Key<String> ENCODING =
            Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER);

    /** Longest message, before and after it is inflated, that stays on the event loop. */
    private static final int BYTES_ON_LOOP_MAX = 8 << 10;

    private final int messageBytesMax;
    private final Executor pool;
    private final FastThreadLocal<Turns> turns = new FastThreadLocal<>() {
        @Override
        protected Turns initialValue() {
            return new Turns();
        }
    };

    Inflation(int messageBytesMax, Executor pool) {
        this.messageBytesMax = messageBytesMax;
        this.pool = pool;
    }

    @Override
    @SuppressWarnings("unchecked") // all methods of a client port take bytes
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> handler = next.startCall(call, headers);
        return GZIP.equals(headers.get(ENCODING))
                ? (ServerCall.Listener<Q>) new Requests(call, (ServerCall.Listener<Bytes>) handler)
                : handler;
    }

    /** Returns the content of a message, or a marker of {@link RawMarshaller}; null if it is longer than a limit. */
    private static @Nullable Bytes inflate(Bytes message, int bytesMax) {
        try (InputStream content = new GZIPInputStream(
                new ByteArrayInputStream(message.sharedArray(), message.sharedOffset(), message.length()))) {
            byte[] bytes = content.readNBytes(bytesMax);
            return content.read() < 0 ? Bytes.wrap(bytes) : null;
        } catch (IOException | StackOverflowError e) { // the JDK recurses for each empty member of a gzip file
            return RawMarshaller.corrupt();
        }
    }

    /** The calls of one event loop that wait for the pool. Confined to that loop. */
    private final class Turns {
        private final ReplyQueue replies = ReplyQueue.ofThisLoop();
        private final Set<Requests> waiting = new LinkedHashSet<>();
        private boolean busy;

        void startNext() {
            while (!busy && !waiting.isEmpty()) {
                Requests next = waiting.iterator().next();
                waiting.remove(next);
                Bytes message = next.messages.element();
                busy = true;
                try {
                    pool.execute(() -> {
                        Bytes content = inflate(message, messageBytesMax);
                        replies.offer(next.call, () -> finish(next, content));
                    });
                } catch (RejectedExecutionException e) {
                    try {
                        next.inflated(RawMarshaller.poolFull());
                    } finally {
                        busy = false;
                    }
                }
            }
        }

        private void finish(Requests requests, @Nullable Bytes content) {
            try {
                requests.inflated(content == null ? RawMarshaller.tooLarge() : content);
            } finally {
                busy = false;
                startNext();
            }
        }
    }

    /** Listener of a call that may have compressed requests. Confined to the event loop. */
    private final class Requests extends SimpleForwardingServerCallListener<Bytes> {
        private final ServerCall<?, ?> call;
        private final Turns loop = turns.get();

        /** Tells the handlers of gRPC's own services when the call is cancelled. */
        private final Context context = Context.current();

        /** At most as many as the handler has asked for. The first one waits for the pool. */
        private final Queue<Bytes> messages = new ArrayDeque<>(2);

        private final CallStream.@Nullable Source source = CallStream.starting();
        private boolean passing;
        private boolean halfClosed;
        private boolean ended;

        Requests(ServerCall<?, ?> call, ServerCall.Listener<Bytes> handler) {
            super(handler);
            this.call = call;
        }

        @Override
        public void onMessage(Bytes message) {
            if (source != null) {
                source.parsed();
            }
            if (!ended) {
                messages.add(message);
                pass();
            }
        }

        @Override
        public void onHalfClose() {
            halfClosed = true;
            pass();
        }

        void inflated(Bytes content) {
            if (!ended) {
                context.run(() -> {
                    messages.remove();
                    super.onMessage(content); // may add further messages
                    passing = false;
                    pass();
                });
            }
        }

        /** Gives the handler all that need not wait for the pool. */
        private void pass() {
            if (passing) {
                return;
            }
            passing = true;
            while (!messages.isEmpty()) {
                Bytes content = contentAtOnce(messages.element());
                if (content == null) {
                    loop.waiting.add(this);
                    loop.startNext();
                    return;
                }
                messages.remove();
                super.onMessage(content);
            }
            passing = false;
            if (halfClosed && !ended) {
                halfClosed = false;
                super.onHalfClose();
            }
        }

        private @Nullable Bytes contentAtOnce(Bytes message) {
            if (!RawMarshaller.isCompressed(message) || message.length() > messageBytesMax) {
                return message; // the handler refuses one that is too long
            }
            return message.length() > BYTES_ON_LOOP_MAX
                    ? null
                    : inflate(message, Math.min(BYTES_ON_LOOP_MAX, messageBytesMax));
        }

        @Override
        public void onCancel() {
            end();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            end();
            super.onComplete();
        }

        private void end() {
            ended = true;
            messages.clear();
            loop.waiting.remove(this);
        }
    }
}
