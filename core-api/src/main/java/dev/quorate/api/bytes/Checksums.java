/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apiguardian.api.API;

/** The frame of a small stored file: a protobuf message, and then its CRC-32C. */
@API(status = API.Status.INTERNAL)
public final class Checksums {
    private Checksums() {}

    public static Bytes append(Bytes message) {
        CRC32C crc = new CRC32C();
        crc.update(message.toArray());
        return message.concat(Bytes.wrap(
                ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array()));
    }

    /** Returns the message. Throws {@link MalformedProtoException} if it is empty, or its checksum is wrong. */
    public static Bytes strip(byte[] content) {
        Bytes message = Bytes.wrap(content, 0, Math.max(0, content.length - Integer.BYTES));
        if (message.isEmpty() || !append(message).equals(Bytes.wrap(content))) {
            throw new MalformedProtoException("its checksum is wrong");
        }
        return message;
    }
}
