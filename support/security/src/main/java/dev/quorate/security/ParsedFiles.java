/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.text.ReadLimit;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A value that is parsed from files. The files are read whenever the value is requested, and are parsed again only if
 * they have changed. This detects every change, unlike a comparison of file times, and costs little, since certificates
 * are small and cached by the operating system. Thread-safe.
 */
final class ParsedFiles<T> {
    /** Parses the contents of the files, in the order of the files. */
    interface Parser<T> {
        T parse(List<byte[]> contents) throws IOException;
    }

    /** Result of the last parsing: either a value or a failure. */
    private record Parsed<T>(
            List<byte[]> contents,
            @Nullable T value,
            @Nullable IOException failure) {
        boolean isOf(List<byte[]> others) {
            for (int i = 0; i < others.size(); i++) {
                if (!Arrays.equals(contents.get(i), others.get(i))) {
                    return false;
                }
            }
            return true;
        }
    }

    private static final Map<String, byte[]> PIPES = new ConcurrentHashMap<>();

    private final List<String> files;
    private final ReadLimit limit;
    private final Parser<T> parser;
    private volatile @Nullable Parsed<T> last;

    ParsedFiles(List<String> files, ReadLimit limit, Parser<T> parser) {
        this.files = List.copyOf(files);
        this.limit = limit;
        this.parser = parser;
    }

    /** Returns the value of the current files. Blocks on disk access. */
    T get() throws IOException {
        List<byte[]> contents = new ArrayList<>();
        for (String file : files) {
            contents.add(read(file, limit));
        }
        Parsed<T> known = last;
        if (known == null || !known.isOf(contents)) {
            known = parse(contents);
            last = known;
        }
        if (known.value == null) {
            IOException failure = known.failure;
            throw new IOException(failure == null ? "" : failure.getMessage(), failure);
        }
        return known.value;
    }

    private Parsed<T> parse(List<byte[]> contents) {
        try {
            return new Parsed<>(contents, parser.parse(contents), null);
        } catch (IOException e) {
            return new Parsed<>(contents, null, e);
        }
    }

    /** Reads a file. If it is a pipe, its content also serves all later readings. */
    static synchronized byte[] readAndKeepPipe(String file) throws IOException {
        byte[] content = read(file);
        if (!new File(file).isFile()) {
            PIPES.put(file, content);
        }
        return content;
    }

    /** Reads a file of certificates or keys. Error messages are those of Go. */
    static byte[] read(String file) throws IOException {
        return read(file, ReadLimit.CERTIFICATES_AND_KEYS);
    }

    private static byte[] read(String file, ReadLimit limit) throws IOException {
        try {
            byte[] kept = PIPES.get(file);
            return kept != null ? kept : limit.readAndClose(Files.newInputStream(Path.of(file)));
        } catch (NoSuchFileException e) {
            throw new IOException("open " + file + ": no such file or directory", e);
        } catch (AccessDeniedException e) {
            throw new IOException("open " + file + ": permission denied", e);
        } catch (IOException | InvalidPathException e) {
            throw new IOException("open " + file + ": " + e.getMessage(), e);
        }
    }
}
