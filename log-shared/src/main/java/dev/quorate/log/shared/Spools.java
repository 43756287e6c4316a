/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.files.DurableFiles;
import dev.quorate.log.shared.log.Spool;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Enumeration;
import java.util.Queue;

final class Spools {
    private Spools() {}

    /** Releases each part when it has been read, so that the store can take its memory. */
    record InMemory(Queue<Bytes> parts) implements Spool {
        @Override
        public void add(Bytes part) {
            parts.add(part);
        }

        @Override
        @SuppressWarnings("JdkObsolete") // SequenceInputStream takes nothing else
        public InputStream open() {
            return new SequenceInputStream(new Enumeration<InputStream>() {
                @Override
                public boolean hasMoreElements() {
                    return !parts.isEmpty();
                }

                @Override
                public InputStream nextElement() {
                    Bytes part = parts.remove();
                    return new ByteArrayInputStream(part.sharedArray(), part.sharedOffset(), part.length());
                }
            });
        }

        @Override
        public void clear() {
            parts.clear();
        }
    }

    record InFile(Path file) implements Spool {
        @Override
        public void add(Bytes part) throws IOException {
            try (OutputStream out = Channels.newOutputStream(
                    DurableFiles.openPrivate(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND))) {
                out.write(part.sharedArray(), part.sharedOffset(), part.length());
            }
        }

        @Override
        public InputStream open() throws IOException {
            return Files.newInputStream(file);
        }

        @Override
        public void clear() throws IOException {
            Files.deleteIfExists(file);
        }
    }
}
