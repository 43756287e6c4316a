/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.transport.grpc.call.ResponseFrames;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A unary call that is served on the HTTP/2 stream itself, without the transport of gRPC (ADR 0034). Its handler is the
 * one that gRPC would call, so admission, permissions and metrics are the same. Confined to the event loop.
 */
final class DirectCall extends ServerCall<Bytes, Bytes> implements ChannelFutureListener {
    private static final Listener<Bytes> NOBODY = new Listener<>() {};

    private final ServerMethodDefinition<Bytes, Bytes> method;
    private final StreamOwner calls;
    private final Http2Stream stream;
    private Listener<Bytes> listener = NOBODY;
    private @Nullable Bytes response;
    private boolean closed;
    private boolean cancelled;

    @SuppressWarnings("unchecked") // the methods of ResponseFrames.UNARY_TYPE pass bytes
    DirectCall(ServerMethodDefinition<?, ?> method, StreamOwner calls, Http2Stream stream) {
        this.method = (ServerMethodDefinition<Bytes, Bytes>) method;
        this.calls = calls;
        this.stream = stream;
    }

    /** Returns whether data is exactly one message that is not compressed. */
    static boolean isOneMessage(ByteBuf data) {
        long length = plainLength(data);
        return length >= 0 && length == data.readableBytes() - ResponseFrames.PREFIX_BYTES;
    }

    /** Returns the length of the message that data begins with; -1 if it is compressed or its prefix is incomplete. */
    static long plainLength(ByteBuf data) {
        return data.readableBytes() >= ResponseFrames.PREFIX_BYTES && data.getByte(data.readerIndex()) == 0
                ? data.getUnsignedInt(data.readerIndex() + 1)
                : -1;
    }

    /**
     * Starts the handler, and gives it the request in data, which {@link #isOneMessage is one message}.
     *
     * @param owned whether data has an array that the handler may keep
     */
    void serve(DirectMethods.Head head, ByteBuf data, boolean owned) {
        int from = data.readerIndex() + ResponseFrames.PREFIX_BYTES;
        int length = data.writerIndex() - from;
        Bytes request = owned
                ? Bytes.wrap(data.array(), data.arrayOffset() + from, length)
                : Bytes.wrap(ByteBufUtil.getBytes(data, from, length));
        listener = method.getServerCallHandler().startCall(this, head.metadata());
        if (!closed) {
            listener.onMessage(request);
        }
    }

    /** Called when the stream is closed or refused, or has reached its deadline. */
    void streamEnded(boolean expired) {
        if (closed) {
            return;
        }
        closed = true;
        cancelled = true;
        if (expired) { // handlers learn the cause from the context, as under gRPC
            try (Context.CancellableContext late =
                    Context.ROOT.withDeadlineAfter(0, TimeUnit.NANOSECONDS, calls.loop())) {
                late.run(listener::onCancel);
            }
        } else {
            listener.onCancel();
        }
    }

    @Override
    public void request(int messages) {
        // the only message has arrived
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // they are always the same, and are written with the first data
    }

    @Override
    public void sendMessage(Bytes message) {
        response = message;
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (closed) {
            return;
        }
        Bytes message = response;
        response = null;
        closed = true;
        ChannelFuture written;
        try {
            written = calls.responses().end(stream, message, status);
        } catch (RuntimeException | Error e) {
            closed = false; // CallGuard closes the call again, with the failure
            throw e;
        }
        written.addListener(this);
    }

    @Override
    public void operationComplete(ChannelFuture written) {
        listener.onComplete();
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public Attributes getAttributes() {
        return calls.attributes();
    }

    @Override
    public MethodDescriptor<Bytes, Bytes> getMethodDescriptor() {
        return method.getMethodDescriptor();
    }
}
