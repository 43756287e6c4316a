/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a file of keys or certificates, as editors and PowerShell save it. */
final class TextFile {
    private TextFile() {}

    static String read(String kind, Path file, ReadLimit limit) {
        try {
            byte[] bytes = limit.readAndClose(Files.newInputStream(file));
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
