/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.RequestMemory;
import dev.quorate.transport.grpc.call.CallStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Memory of what a client sends on one stream. The request of a call counts until it is answered; in a call with
 * several requests, each counts until its handler has got it. Confined to the event loop of the connection.
 *
 * <p>The prefix of a message states its length. gRPC gets no byte of a large message before there is room for all of
 * it, so flow control stops the client meanwhile.
 *
 * <p>Source: gRPC, {@code doc/PROTOCOL-HTTP2.md}, Length-Prefixed-Message.
 */
final class InboundCall extends RequestMemory.Reservation implements CallStream.Source {
    /** Memory of an open call, in Netty, gRPC and the member. */
    private static final int CALL_BYTES = 1792;

    /** Memory of a buffer that gRPC keeps, beside its content. It is ignored for long frames. */
    private static final int BUFFER_BYTES = 128;

    private static final int LONG_FRAME_BYTES = 2 << 10;

    /** Room for the few short frames that a large message has. */
    private static final int SPARE_BYTES = 16 * BUFFER_BYTES;

    /** Longer headers let a call be displaced for as long as it keeps them. */
    private static final int USUAL_HEADER_BYTES = 16 << 10;

    /**
     * Room for messages that a call with several requests has in the share for connections. So lease renewals and watch
     * requests pass while other calls fill the share for requests.
     */
    private static final int OWN_BYTES = 2 << 10;

    private static final int PREFIX_BYTES = 5;
    private static final int LARGE_WINDOW_BYTES = 1 << 20;

    /** The connection of a call. */
    interface Owner extends StreamOwner {
        int messageBytesMax();

        CallStream streamOf(Http2Stream stream);

        /** Starts a direct call, or gives data to gRPC, which returns it to the stream's window as it reads. */
        void pass(InboundCall call, Http2Stream stream, ByteBuf data, boolean endOfStream) throws Http2Exception;

        void widen(Http2Stream stream, int bytes) throws Http2Exception;

        /** Ends a call with {@link #NO_ROOM}. For gRPC, the client has cancelled it. */
        void refuse(Http2Stream stream) throws Http2Exception;
    }

    /** Headers that wait for the first data; null once the call has started. */
    DirectMethods.@Nullable Head head;
    /** Null if gRPC serves the call. */
    @Nullable
    DirectCall direct;

    /** Time limit of a call that began as a direct one, until its timer starts; not positive if there is none. */
    long timeoutNanos;

    /** The frames so far of a request that is collected for a direct call; its capacity is that of the whole. */
    private @Nullable ByteBuf collected;

    private @Nullable Future<?> timer;
    private boolean expired;

    private final Owner calls;
    private final Http2Stream stream;
    private int headerBytes;
    private boolean open = true;

    /** Bytes that a call with several requests has in the share for connections; 0 for other calls. */
    private int streamBytes;

    /** Position in the current message. */
    private int prefixBytes;

    private long messageBytes;
    private long missingBytes;

    /** Messages that have arrived completely; in a call with several, only those that the handler has not got. */
    private int messages;

    /** Counted bytes of messages, and the part of them that has not arrived yet. */
    private long heldBytes;

    private long reservedBytes;
    private boolean tooLarge;
    private boolean roomRequested;

    /** Frames that wait for room for {@link #wantedBytes} of their message; null while there is room. */
    private @Nullable Queue<ByteBuf> waiting;

    private long wantedBytes;

    /** Frames of a call with several requests that gRPC has not read to their end. */
    private @Nullable Queue<ByteBuf> unread;

    private long parsedBytes;
    private boolean halfClosed;
    private boolean answered;
    private boolean widened;
    private boolean displaceable;

    InboundCall(Owner calls, Http2Stream stream) {
        super(calls.memory());
        this.calls = calls;
        this.stream = stream;
    }

    /** Counts the call and its headers, and returns whether there is room. */
    boolean open(int bytesOfHeaders) {
        headerBytes = bytesOfHeaders;
        return grow(CALL_BYTES + bytesOfHeaders);
    }

    @Override
    public CallStream stream() {
        return calls.streamOf(stream);
    }

    boolean isOpen() {
        return open;
    }

    /** Called after each read of frames of this call. The deadline counts from the read that brought the headers. */
    void startTimer() {
        if (open && timeoutNanos > 0) {
            timer = calls.loop().schedule(this::expire, timeoutNanos, TimeUnit.NANOSECONDS);
            timeoutNanos = 0;
        }
    }

    private void expire() {
        expired = true;
        stream().reset(Http2Error.CANCEL);
    }

    /** Moves a call with several requests to the share for connections, and returns whether there is room. */
    boolean becomeStream() {
        int bytes = CALL_BYTES + (headerBytes > USUAL_HEADER_BYTES ? 0 : headerBytes);
        if (!calls.connection().takeForStream(bytes + OWN_BYTES, calls.hasManyStreams())) {
            return false;
        }
        streamBytes = bytes + OWN_BYTES;
        unread = new ArrayDeque<>(1);
        shrink(bytes);
        return true;
    }

    /**
     * Adds a DATA frame to a request that is collected in one array, and returns whether it has. That begins with a
     * first frame that states a longer message, which is not compressed and for which there is ample room.
     */
    boolean collect(ByteBuf data) throws Http2Exception {
        ByteBuf request = collected == null ? beginToCollect(data) : collected;
        if (request == null || data.readableBytes() > request.writableBytes()) {
            return false;
        }
        follow(data);
        reservedBytes -= data.readableBytes();
        arrived(data.readableBytes());
        request.writeBytes(data, data.readerIndex(), data.readableBytes());
        return true;
    }

    private @Nullable ByteBuf beginToCollect(ByteBuf first) throws Http2Exception {
        long length = DirectCall.plainLength(first);
        long bytes = PREFIX_BYTES + length;
        if (length < 0
                || bytes <= first.readableBytes()
                || length > Math.min(LARGE_WINDOW_BYTES, calls.messageBytesMax())
                || !calls.memory().hasAmpleRoom(bytes)
                || !grow(bytes)) {
            return null;
        }
        heldBytes = bytes;
        reservedBytes = bytes;
        roomRequested = true;
        if (bytes > StreamOwner.STREAM_WINDOW_BYTES) {
            widened = true;
            calls.widen(stream, LARGE_WINDOW_BYTES);
        }
        collected = Unpooled.wrappedBuffer(new byte[(int) bytes]).clear();
        return collected;
    }

    /** Returns whether a frame with data has arrived. */
    boolean isBegun() {
        return heldBytes > 0;
    }

    /** Returns whether {@link #collect} has got a whole message. */
    boolean isCollected() {
        return collected != null && !collected.isWritable();
    }

    /** Passes on the collected frames, if there are any. */
    void passCollected(boolean endOfStream) throws Http2Exception {
        ByteBuf request = collected;
        collected = null;
        if (request != null) {
            halfClosed = endOfStream;
            calls.pass(this, stream, request, endOfStream);
        }
    }

    /** Called with each DATA frame that is not collected. */
    void receive(ByteBuf data, boolean endOfStream) throws Http2Exception {
        int length = data.readableBytes();
        boolean first = heldBytes == 0 && unread == null;
        halfClosed = endOfStream;
        follow(data);
        boolean kept = length > 0 && !(first && messages == 1 && prefixBytes == 0);
        long bytes = kept ? memoryOf(length) : length;
        if (!reserve(bytes - reservedBytes) || !prepareForLargeMessage()) {
            calls.refuse(stream);
            return;
        }
        reservedBytes -= bytes;
        arrived(length);
        // Without a copy, gRPC would keep the whole direct buffer in which the frame arrived.
        ByteBuf frame = kept ? Unpooled.wrappedBuffer(ByteBufUtil.getBytes(data)) : data;
        if (kept && unread != null) {
            unread.add(frame);
        }
        if (waiting != null) {
            if (kept) {
                waiting.add(frame);
            }
        } else if (length > 0 || endOfStream) {
            calls.pass(this, stream, frame, endOfStream);
        }
    }

    private static int memoryOf(int frameBytes) {
        return frameBytes < LONG_FRAME_BYTES ? frameBytes + BUFFER_BYTES : frameBytes;
    }

    private boolean reserve(long bytes) {
        if (bytes <= 0) {
            return true;
        }
        long before = bytesInShare();
        heldBytes += bytes;
        reservedBytes += bytes;
        return bytesInShare() == before || grow(bytesInShare() - before);
    }

    /** Returns the bytes of messages that count in the share for requests. */
    private long bytesInShare() {
        return unread == null ? heldBytes : Math.max(0, heldBytes - OWN_BYTES);
    }

    /** Reserves what the client can send at once, and queues for the rest. Returns whether there is room to wait. */
    private boolean prepareForLargeMessage() {
        if (prefixBytes == PREFIX_BYTES && messageBytes > calls.messageBytesMax() && !tooLarge) {
            tooLarge = true;
            calls.connection().tooLarge();
        }
        if (roomRequested
                || waiting != null
                || prefixBytes < PREFIX_BYTES
                || messageBytes <= MemoryShare.SMALL_BYTES
                || messageBytes > calls.messageBytesMax()) {
            return true;
        }
        roomRequested = true;
        long atOnce = Math.max(0, StreamOwner.STREAM_WINDOW_BYTES - (messageBytes - missingBytes));
        if (!reserve(atOnce + SPARE_BYTES)) {
            return false;
        }
        waiting = new ArrayDeque<>();
        wantedBytes = missingBytes - atOnce;
        await(wantedBytes);
        return true;
    }

    /** Follows the boundaries of messages. */
    private void follow(ByteBuf data) {
        int at = data.readerIndex();
        while (at < data.writerIndex()) {
            if (prefixBytes < PREFIX_BYTES) {
                messageBytes = prefixBytes == 0 ? 0 : messageBytes << Byte.SIZE | data.getUnsignedByte(at);
                missingBytes = messageBytes;
                prefixBytes++;
                at++;
            } else {
                int count = (int) Math.min(missingBytes, data.writerIndex() - at);
                missingBytes -= count;
                at += count;
            }
            if (prefixBytes == PREFIX_BYTES && missingBytes == 0) {
                prefixBytes = 0;
                roomRequested = false;
                messages++;
            }
        }
    }

    @Override
    protected void admitted() {
        calls.later(this::resume);
    }

    private void resume() throws Http2Exception {
        Queue<ByteBuf> frames = waiting;
        if (frames == null) {
            return;
        }
        waiting = null;
        heldBytes += wantedBytes;
        reservedBytes += wantedBytes;
        unfinished(displaceable); // the time to make progress starts when the client may send
        if (!widened) {
            widened = true;
            calls.widen(stream, LARGE_WINDOW_BYTES);
        }
        while (open && !frames.isEmpty()) {
            calls.pass(this, stream, frames.remove(), frames.isEmpty() && halfClosed);
        }
        settle();
    }

    /** Drops the frames that gRPC has read. Their memory stays counted, for the copy. */
    @Override
    public void parsed() {
        while (unread != null && !unread.isEmpty() && !unread.element().isReadable()) {
            parsedBytes += memoryOf(unread.remove().capacity());
        }
    }

    /**
     * Called when the handler gets a message.
     *
     * @param length of the message after decompression
     * @return whether there is room for it
     */
    boolean delivered(int length) {
        if (unread == null) {
            return reserve(length - heldBytes);
        }
        messages--;
        parsed();
        long unneeded = parsedBytes;
        parsedBytes = 0;
        if (prefixBytes == 0) {
            unneeded += reservedBytes;
            reservedBytes = 0;
        }
        long before = bytesInShare();
        heldBytes -= unneeded;
        shrink(before - bytesInShare());
        if (displaceable) {
            displaceable = false; // it has made progress, so it becomes the newest
            unfinished(false);
            settle();
        }
        return true;
    }

    /** Called when the handler has closed the call. May be called on any thread. */
    void answered() {
        if (!calls.connection().channel().eventLoop().inEventLoop()) {
            calls.later(this::answered);
        } else if (open) {
            answered = true;
            if (heldBytes > SPARE_BYTES && prefixBytes == 0 && waiting == null && unread == null) {
                shrink(heldBytes); // a client that does not read the response keeps the stream open
                heldBytes = 0;
                reservedBytes = 0;
            }
            settle();
        }
    }

    /** Lets the call be displaced for as long as it holds memory that only its client can free. */
    void settle() {
        boolean pending = prefixBytes > 0 || messages != (unread == null ? 1 : 0);
        boolean now = (pending && (unread == null || bytesInShare() > 0))
                || headerBytes > USUAL_HEADER_BYTES
                || (answered && !halfClosed);
        if (open && now != displaceable) {
            displaceable = now;
            unfinished(now);
        }
    }

    @Override
    protected void displaced() {
        calls.later(() -> calls.refuse(stream));
    }

    /** Called when the stream is closed or refused. */
    void end() {
        open = false;
        waiting = null;
        collected = null;
        close();
        calls.connection().releaseForStream(streamBytes);
        if (timer != null) {
            timer.cancel(false);
        }
        if (direct != null) {
            direct.streamEnded(expired);
        }
    }
}
