/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.text.FailureText;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Reads a snapshot file and creates the exceptions that report errors in it. Uses {@link java.io.RandomAccessFile},
 * because an interrupt closes a {@link java.nio.channels.FileChannel}. Confined to one thread.
 */
final class DataFile implements PageSource, AutoCloseable {
    private final Path path;
    private final RandomAccessFile file;
    private final long length;
    private int pageBytes = Layout.PAGE_BYTES;

    DataFile(Path path) {
        this.path = path;
        try {
            file = new RandomAccessFile(path.toFile(), "r");
        } catch (FileNotFoundException e) {
            throw new SnapshotException("snapshot " + path + " cannot be opened: " + FailureText.of(e), e);
        }
        try {
            length = file.length();
        } catch (IOException e) {
            close();
            throw unreadable(e);
        }
    }

    /**
     * Returns whether the file ends with a hash: the size of pages is a multiple of 512 bytes, and the hash is the
     * remainder.
     */
    boolean hasHash() {
        return length % 512 == Layout.HASH_BYTES;
    }

    /** Returns the number of bytes before the hash. */
    long dataBytes() {
        return hasHash() ? length - Layout.HASH_BYTES : length;
    }

    /** Sets the page size, which {@link #damaged} uses to calculate offsets. */
    void setPageBytes(int bytes) {
        pageBytes = bytes;
    }

    @Override
    public int pageBytes() {
        return pageBytes;
    }

    @Override
    public byte[] read(long offset, int count) {
        byte[] bytes = new byte[count];
        read(offset, bytes, count);
        return bytes;
    }

    private void read(long offset, byte[] into, int count) {
        try {
            file.seek(offset);
            file.readFully(into, 0, count);
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    void verifyHash() {
        if (!hasHash()) {
            throw new IllegalStateException("no hash follows snapshot " + path);
        }
        MessageDigest digest;
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
        long data = dataBytes();
        byte[] piece = new byte[64 << 10];
        for (long at = 0; at < data; at += piece.length) {
            int count = (int) Math.min(piece.length, data - at);
            read(at, piece, count);
            digest.update(piece, 0, count);
        }
        byte[] expected = read(data, Layout.HASH_BYTES);
        byte[] actual = digest.digest();
        if (!Arrays.equals(expected, actual)) {
            throw new SnapshotException(
                    "expected sha256 " + shown(expected) + ", got " + shown(actual) + ": snapshot " + path
                            + " has changed since it was saved, probably in a faulty copy or download."
                            + " Copy it again, or use another snapshot",
                    null);
        }
    }

    /** Returns unsigned numbers in brackets, as Go prints bytes. */
    private static String shown(byte[] bytes) {
        return IntStream.range(0, bytes.length)
                .mapToObj(i -> String.valueOf(bytes[i] & 0xFF))
                .collect(Collectors.joining(" ", "[", "]"));
    }

    @Override
    public SnapshotException damaged(long page, String what) {
        return new SnapshotException(
                "snapshot " + path + " is damaged: page " + page + " at offset " + page * pageBytes + ": " + what,
                null);
    }

    @Override
    public SnapshotException wrong(String what) {
        return new SnapshotException("snapshot " + path + " " + what, null);
    }

    private SnapshotException unreadable(IOException e) {
        return new SnapshotException("snapshot " + path + " cannot be read: " + FailureText.of(e), e);
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            throw unreadable(e);
        }
    }
}
