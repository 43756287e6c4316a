/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.apiguardian.api.API;

/** Size limit of an input that is read whole, so that a wrong file cannot exhaust the heap. */
@API(status = API.Status.INTERNAL)
public record ReadLimit(int mebibytes) {
    public static final ReadLimit PASSWORD = new ReadLimit(1);
    public static final ReadLimit QUOTA_RULES = new ReadLimit(1);
    public static final ReadLimit CONFIGURATION = new ReadLimit(4);
    public static final ReadLimit BACKUP_KEYS = new ReadLimit(4);
    public static final ReadLimit CERTIFICATES_AND_KEYS = new ReadLimit(16);
    public static final ReadLimit REVOCATION_LIST = new ReadLimit(32);
    public static final ReadLimit REQUEST = new ReadLimit(16);

    /** Returns the limit in bytes. */
    public long bytes() {
        return (long) mebibytes << 20;
    }

    /**
     * Reads a stream to its end. It does not ask for the size, which pipes and the files in {@code /proc} lack.
     *
     * @throws IOException also if the stream exceeds the limit; the caller adds the name of the input
     */
    public byte[] read(InputStream in) throws IOException {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        byte[] buffer = new byte[8192];
        int count;
        do {
            count = in.readNBytes(buffer, 0, buffer.length);
            if (content.size() > bytes() - count) {
                throw new IOException(exceeded());
            }
            content.write(buffer, 0, count);
        } while (count == buffer.length);
        return content.toByteArray();
    }

    /** Reads as {@link #read}, and closes the stream. */
    public byte[] readAndClose(InputStream in) throws IOException {
        try (in) {
            return read(in);
        }
    }

    /** Returns the reason for refusing an input. */
    public String exceeded() {
        return "it is larger than " + mebibytes + " MiB";
    }
}
