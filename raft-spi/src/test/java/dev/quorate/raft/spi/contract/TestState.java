/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.PeerTransport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/** Content of a snapshot, complete or with an error. Counts calls of {@link #close}. */
final class TestState implements PeerTransport.SnapshotState {
    private final byte[] content;
    private final long length;
    private final End end;
    private final AtomicInteger closes = new AtomicInteger();

    /** Runs when the content has been read. */
    private interface End {
        void reach() throws IOException;
    }

    private TestState(byte[] content, long length, End end) {
        this.content = content;
        this.length = length;
        this.end = end;
    }

    static TestState of(int length) {
        byte[] content = new byte[length];
        new Random(length).nextBytes(content);
        return new TestState(content, length, () -> {});
    }

    /** Returns content whose end cannot be read. */
    static TestState failing(int length, Runnable beforeEnd) {
        return new TestState(of(length).content, length, () -> {
            beforeEnd.run();
            throw new IOException("disk failure");
        });
    }

    /** Returns content that is shorter than {@link #length}. */
    static TestState truncated(int length, Runnable beforeEnd) {
        return new TestState(of(length).content, length + 1L, beforeEnd::run);
    }

    Bytes content() {
        return Bytes.wrap(content);
    }

    int closes() {
        return closes.get();
    }

    @Override
    public long length() {
        return length;
    }

    @Override
    public InputStream open() {
        return new SequenceInputStream(new ByteArrayInputStream(content), new InputStream() {
            @Override
            public int read() throws IOException {
                end.reach();
                return -1;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return read();
            }
        });
    }

    @Override
    public void close() {
        closes.incrementAndGet();
    }
}
