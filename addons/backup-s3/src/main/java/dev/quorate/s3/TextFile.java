/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a file of keys or certificates, as editors and PowerShell save it. */
final class TextFile {
    private static final int BYTES_MAX = 4 << 20;

    private TextFile() {}

    static String read(String kind, Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(BYTES_MAX + 1);
            if (bytes.length > BYTES_MAX) {
                throw new IOException("it has more than 4 MiB");
            }
            boolean wide = bytes.length > 0 && (bytes[0] & 0xfe) == 0xfe; // the byte order mark of UTF-16
            return new String(bytes, wide ? UTF_16 : UTF_8)
                    .replace("\uFEFF", "")
                    .replace('\u00A0', ' ');
        } catch (IOException e) {
            String cause = FailureText.of(e).replace(file + ": ", "");
            throw new IllegalArgumentException("cannot read the " + kind + " " + file + ": " + cause);
        }
    }
}
