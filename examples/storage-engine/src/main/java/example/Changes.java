/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.bytes.Bytes;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes a mark, and then keys and values, each after its length. The length -1 stands for a deletion. */
final class Changes {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    Changes(long mark) {
        out.writeBytes(ByteBuffer.allocate(Long.BYTES).putLong(mark).array());
    }

    void add(Bytes key, @Nullable Bytes value) {
        write(key);
        write(value);
    }

    private void write(@Nullable Bytes bytes) {
        out.writeBytes(ByteBuffer.allocate(Integer.BYTES)
                .putInt(bytes == null ? -1 : bytes.length())
                .array());
        out.writeBytes(bytes == null ? new byte[0] : bytes.toArray());
    }

    int size() {
        return out.size();
    }

    byte[] toArray() {
        return out.toByteArray();
    }

    static @Nullable Bytes read(ByteBuffer in) {
        int length = in.getInt();
        if (length < 0) {
            return null;
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return Bytes.wrap(bytes);
    }
}
