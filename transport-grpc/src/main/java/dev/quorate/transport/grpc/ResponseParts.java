/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.bytes.Bytes;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;

/**
 * Encoded response of a unary call, in consecutive parts. gRPC passes them to the connection without joining them. Can
 * be read once. Not thread-safe.
 */
final class ResponseParts extends InputStream implements Drainable, KnownLength {
    static final Marshaller<ResponseParts> MARSHALLER = new Marshaller<>() {
        @Override
        public InputStream stream(ResponseParts response) {
            return response;
        }

        @Override
        public ResponseParts parse(InputStream stream) {
            throw new UnsupportedOperationException("a server does not read responses");
        }
    };

    private final List<Bytes> parts;
    private int index;
    private int position; // in the part at index
    private int remaining;

    ResponseParts(List<Bytes> parts) {
        this.parts = parts;
        for (int i = 0; i < parts.size(); i++) {
            remaining = Math.addExact(remaining, parts.get(i).length());
        }
    }

    @Override
    public int available() {
        return remaining;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
        int drained = remaining;
        while (remaining > 0) {
            Bytes part = currentPart();
            int count = part.length() - position;
            target.write(part.sharedArray(), part.sharedOffset() + position, count);
            advance(count);
        }
        return drained;
    }

    @Override
    public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (remaining == 0) {
            return length == 0 ? 0 : -1;
        }
        Bytes part = currentPart();
        int count = Math.min(length, part.length() - position);
        System.arraycopy(part.sharedArray(), part.sharedOffset() + position, target, offset, count);
        advance(count);
        return count;
    }

    /** Returns the first part with unread bytes. There must be one. */
    private Bytes currentPart() {
        while (position == parts.get(index).length()) {
            index++;
            position = 0;
        }
        return parts.get(index);
    }

    private void advance(int count) {
        position += count;
        remaining -= count;
    }
}
