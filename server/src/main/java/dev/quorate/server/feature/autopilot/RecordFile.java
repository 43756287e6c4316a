/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The file of an instance's record. It begins with a checksum, as a protobuf field that releases up to 0.0.6 skip and
 * do not write.
 */
final class RecordFile {
    private static final byte CHECKSUM_TAG = 14 << 3 | 5;
    private static final int CHECKSUM_BYTES = 1 + Integer.BYTES;

    private RecordFile() {}

    static void write(Path file, Bytes record) throws IOException {
        DurableFiles.write(file, checksum(record).concat(record).toArray());
    }

    /** Returns the record. If its checksum is wrong, the result is empty, which is no valid record either. */
    static Bytes read(Path file) throws IOException {
        Bytes content = Bytes.wrap(Files.readAllBytes(file));
        if (content.length() < CHECKSUM_BYTES || content.at(0) != CHECKSUM_TAG) {
            return content;
        }
        Bytes record = content.slice(CHECKSUM_BYTES, content.length());
        return content.startsWith(checksum(record)) ? record : Bytes.EMPTY;
    }

    private static Bytes checksum(Bytes record) {
        CRC32C crc = new CRC32C();
        crc.update(record.toArray());
        return Bytes.wrap(ByteBuffer.allocate(CHECKSUM_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(CHECKSUM_TAG)
                .putInt((int) crc.getValue())
                .array());
    }
}
