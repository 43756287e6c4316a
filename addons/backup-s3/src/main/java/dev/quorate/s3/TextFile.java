/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.api.text.Utf8Text;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a file of keys or certificates. */
final class TextFile {
    private TextFile() {}

    static String read(String kind, Path file, ReadLimit limit) {
        try {
            return Utf8Text.decode(limit.readAndClose(Files.newInputStream(file)));
        } catch (IOException | IllegalArgumentException e) {
            String cause = FailureText.of(e).replace(file + ": ", "");
            throw new IllegalArgumentException("cannot read the " + kind + " " + file + ": " + cause);
        }
    }
}
