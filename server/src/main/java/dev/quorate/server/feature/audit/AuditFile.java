/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.files.DurableFiles;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/**
 * File to which the audit log appends. If the file was renamed or deleted, as log rotation does, a new one is created.
 *
 * <p>Not thread-safe.
 */
final class AuditFile {
    private static final String STANDARD_OUTPUT = "stdout";

    /** Null for the standard output. */
    private final @Nullable Path path;

    private @Nullable OutputStream stream;

    /** Identifies the open file, also after it was renamed; null if the platform has no such key. */
    private @Nullable Object fileKey;

    private AuditFile(@Nullable Path path) {
        this.path = path;
    }

    static AuditFile open(String target) throws IOException {
        AuditFile file = new AuditFile(target.equals(STANDARD_OUTPUT) ? null : Path.of(target));
        file.openStream();
        return file;
    }

    private OutputStream openStream() throws IOException {
        OutputStream opened;
        if (path == null) {
            opened = new FileOutputStream(FileDescriptor.out);
        } else {
            if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
                DurableFiles.createPrivateFile(path); // keys may be confidential
            }
            opened = Files.newOutputStream(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            fileKey = keyOf(path);
        }
        stream = opened;
        return opened;
    }

    private static @Nullable Object keyOf(Path path) throws IOException {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    /** Appends complete lines. After an exception, the next call opens the file again. */
    void append(byte... lines) throws IOException {
        OutputStream target = stream;
        if (target != null && path != null && (fileKey == null || !fileKey.equals(keyOf(path)))) {
            close();
            target = null;
        }
        if (target == null) {
            target = openStream();
        }
        try {
            target.write(lines);
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    void close() {
        OutputStream open = stream;
        stream = null;
        if (open != null && path != null) {
            try {
                open.close();
            } catch (IOException e) {
                // writes are not buffered, so nothing is lost
            }
        }
    }
}
