/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.digest.WriteComparison;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The file {@code member/differences}, which exists only while this member knows that a peer differs from it. */
@API(status = API.Status.INTERNAL)
public final class DifferencesFile implements WriteComparison.Storage {
    private final @Nullable Path file;

    /** @param member the directory {@code member}; null for a member in memory */
    public DifferencesFile(@Nullable Path member) {
        file = member == null ? null : member.resolve("differences");
    }

    @Override
    public Bytes read() {
        try {
            return file == null ? Bytes.EMPTY : Checksums.strip(Files.readAllBytes(file));
        } catch (NoSuchFileException e) {
            return Bytes.EMPTY;
        } catch (IOException | MalformedProtoException e) {
            throw new UncheckedIOException(
                    "cannot read " + file, e instanceof IOException io ? io : new IOException(e.getMessage()));
        }
    }

    @Override
    public void write(Bytes content) {
        try {
            if (file != null && content.isEmpty()) {
                Files.deleteIfExists(file);
            } else if (file != null) {
                DurableFiles.write(file, Checksums.append(content).toArray());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }
}
