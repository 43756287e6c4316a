/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * One damage to one file.
 *
 * @param file path, relative to the data directory
 * @param position the number of the flipped bit, or the length after the truncation
 */
record Damage(String file, Kind kind, long position) {
    enum Kind {
        FLIP,
        TRUNCATION,
        DELETION
    }

    void apply(Path data) throws IOException {
        Path path = data.resolve(file);
        if (kind == Kind.DELETION) {
            Files.delete(path);
            return;
        }
        try (RandomAccessFile content = new RandomAccessFile(path.toFile(), "rw")) {
            if (kind == Kind.TRUNCATION) {
                content.setLength(position);
            } else {
                content.seek(position / 8);
                int flipped = content.read() ^ (1 << (position % 8));
                content.seek(position / 8);
                content.write(flipped);
            }
        }
    }

    /** Flips the bit back in whatever the file has become, or else puts the original file back. */
    void undo(Path data, byte[] original) throws IOException {
        Path path = data.resolve(file);
        if (kind == Kind.FLIP && Files.exists(path) && Files.size(path) > position / 8) {
            apply(data);
        } else {
            Files.write(path, original);
        }
    }

    @Override
    public String toString() {
        return switch (kind) {
            case FLIP -> "bit " + position % 8 + " of byte " + position / 8 + " flipped in " + file;
            case TRUNCATION -> file + " truncated to " + position + " bytes";
            case DELETION -> file + " deleted";
        };
    }
}
