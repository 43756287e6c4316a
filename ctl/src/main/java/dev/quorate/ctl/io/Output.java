/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/**
 * Buffered output of text and bytes. Text is written in UTF-8 whatever the locale, and bytes are written unchanged.
 *
 * <p>Thread-safe. All methods throw {@link OutputException} when the stream cannot be written.
 */
@API(status = API.Status.INTERNAL)
public final class Output {
    private static final int CAPACITY = 8192;

    private final OutputStream target;
    private final boolean messages;
    private final byte[] buffer = new byte[CAPACITY];
    private int used;

    /**
     * Creates the output.
     *
     * @param target stream that receives the bytes; needs no buffer of its own
     */
    public Output(OutputStream target) {
        this(target, false);
    }

    private Output(OutputStream target, boolean messages) {
        this.target = target;
        this.messages = messages;
    }

    /**
     * Returns an output for progress and warnings, which writes each line at once. It fails only for a closed pipe, so
     * that a full log file does not interrupt a command.
     */
    public static Output forMessages(OutputStream target) {
        return new Output(target, true);
    }

    public synchronized Output print(String text) {
        int length = text.length();
        if (length <= CAPACITY - used) {
            int at = used;
            int i = 0;
            while (i < length && text.charAt(i) < 0x80) {
                buffer[at++] = (byte) text.charAt(i++);
            }
            if (i == length) {
                used = at;
                return this;
            }
        }
        return print(Bytes.wrap(text.getBytes(StandardCharsets.UTF_8)));
    }

    public synchronized Output print(Bytes bytes) {
        if (bytes.length() > CAPACITY - used) {
            drain();
        }
        if (bytes.length() > CAPACITY) {
            try {
                bytes.writeTo(target);
            } catch (IOException e) {
                fail(e);
            }
        } else {
            bytes.copyTo(buffer, used);
            used += bytes.length();
        }
        return this;
    }

    /** Writes text and the end of the line. */
    public synchronized Output println(String text) {
        return print(text).endLine();
    }

    /** Writes bytes and the end of the line. */
    public synchronized Output println(Bytes bytes) {
        return print(bytes).endLine();
    }

    private Output endLine() {
        print("\n");
        if (messages) {
            flush();
        }
        return this;
    }

    /** Passes all buffered bytes to the stream. */
    public synchronized void flush() {
        drain();
        try {
            target.flush();
        } catch (IOException e) {
            fail(e);
        }
    }

    private void fail(IOException cause) {
        OutputException failure = new OutputException(cause);
        if (!messages || failure.isClosedPipe()) {
            throw failure;
        }
    }

    private void drain() {
        int length = used;
        used = 0;
        try {
            target.write(buffer, 0, length);
        } catch (IOException e) {
            fail(e);
        }
    }
}
