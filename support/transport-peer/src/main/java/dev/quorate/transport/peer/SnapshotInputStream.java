/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Objects;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Received snapshot data: the event loop appends chunks, a snapshot thread reads them and blocks while there are none.
 * Subclasses apply back pressure, so that memory is bounded. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public abstract class SnapshotInputStream extends InputStream {
    private final ArrayDeque<Bytes> chunks = new ArrayDeque<>();
    private int position; // in the first chunk
    private long receivedBytes;
    private long readBytes;
    private boolean complete;
    private @Nullable String failure;

    /** Creates an empty stream. */
    protected SnapshotInputStream() {}

    /** Called by the reading thread after it has read the last byte of a chunk, with the lock of this stream. */
    protected abstract void chunkRead();

    /**
     * Appends data. Does nothing after a failure.
     *
     * @param chunk one byte or more
     */
    protected synchronized void append(Bytes chunk) {
        if (failure == null) {
            chunks.add(chunk);
            receivedBytes += chunk.length();
            notifyAll();
        }
    }

    /** Marks the data as complete: the reader reaches the end of the stream after the last chunk. */
    protected final synchronized void complete() {
        complete = true;
        notifyAll();
    }

    /**
     * Returns whether all data was received.
     *
     * @return true after {@link #complete}
     */
    protected final synchronized boolean isComplete() {
        return complete;
    }

    /**
     * Makes the reader fail, even if the data was complete. Unread data is dropped.
     *
     * @param reason message of the exception
     */
    protected final synchronized void fail(String reason) {
        if (failure == null) {
            failure = reason;
            chunks.clear();
            notifyAll();
        }
    }

    /**
     * Makes the reader fail unless the data is complete. Called when no more data will arrive.
     *
     * @param reason message of the exception
     */
    public final synchronized void abort(String reason) {
        if (!complete) {
            fail(reason);
        }
    }

    /** Returns the amount of received data. */
    public final synchronized long receivedBytes() {
        return receivedBytes;
    }

    /** Returns the amount of data that the reader has not read yet. */
    protected final synchronized long unreadBytes() {
        return receivedBytes - readBytes;
    }

    /**
     * Returns whether the reader has to wait for the network.
     *
     * @return false if there is unread data, or if the data is complete
     */
    public final synchronized boolean isAwaitingData() {
        return chunks.isEmpty() && !complete;
    }

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public final synchronized int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (length == 0) {
            return 0;
        }
        if (!awaitChunk()) {
            return -1;
        }
        Bytes first = chunks.element();
        int count = Math.min(length, first.length() - position);
        System.arraycopy(first.sharedArray(), first.sharedOffset() + position, target, offset, count);
        position += count;
        readBytes += count;
        if (position == first.length()) {
            chunks.remove();
            position = 0;
            chunkRead();
        }
        return count;
    }

    /** Returns false at the end of the stream. */
    private synchronized boolean awaitChunk() throws IOException {
        try {
            while (chunks.isEmpty()) {
                if (failure != null) {
                    throw new IOException("snapshot transfer failed: " + failure);
                }
                if (complete) {
                    return false;
                }
                wait();
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("stopped");
        }
    }
}
