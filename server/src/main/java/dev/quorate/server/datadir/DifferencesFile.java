/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.member.digest.ComparisonRecord;
import dev.quorate.member.digest.WriteComparison;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code member/differences} with the {@link ComparisonRecord}, which only the member writes, and
 * {@code member/lifted-verdicts}, which only {@code quoratectl lift-verdict} writes. Neither exists while it is empty.
 */
@API(status = API.Status.INTERNAL)
public final class DifferencesFile implements WriteComparison.Storage {
    private final @Nullable Path file;
    private final @Nullable Path lifts;

    /** @param member the directory {@code member}; null for a member in memory */
    public DifferencesFile(@Nullable Path member) {
        file = member == null ? null : member.resolve("differences");
        lifts = member == null ? null : member.resolve("lifted-verdicts");
    }

    @Override
    public Bytes read() {
        return read(file);
    }

    @Override
    public Bytes readLifts() {
        return read(lifts);
    }

    /** Returns the record with the lifted verdicts. An unreadable file is logged, and must not prevent a recovery. */
    public Bytes readForRecovery() {
        Bytes record = Bytes.EMPTY;
        try {
            record = read();
            return record.concat(readLifts());
        } catch (UncheckedIOException e) {
            Logs.of(DifferencesFile.class)
                    .atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .log("cannot read all verdicts on this data");
            return record;
        }
    }

    private static Bytes read(@Nullable Path file) {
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
        write(file, content);
    }

    public void writeLifts(Bytes content) {
        write(lifts, content);
    }

    private static void write(@Nullable Path file, Bytes content) {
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
