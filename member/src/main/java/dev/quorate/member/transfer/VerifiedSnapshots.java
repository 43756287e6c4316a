/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.LongConsumer;
import org.apiguardian.api.API;

/**
 * Opens and writes snapshot files that may end with a hash. Pages of etcd have no checksum, so only the hash covers
 * values.
 */
@API(status = API.Status.INTERNAL)
public final class VerifiedSnapshots {
    private VerifiedSnapshots() {}

    /**
     * Opens a file, and verifies its pages and its hash, if it has one. The caller closes it.
     *
     * @throws dev.quorate.api.snapshot.SnapshotException if the file is damaged
     */
    public static SnapshotFile open(SnapshotFormat format, Path path) {
        SnapshotFile file = format.open(path);
        try {
            if (file.hasHash()) {
                file.verifyHash();
            }
            return file;
        } catch (RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /** Writes a snapshot with its hash. The file appears complete and durable. */
    public static void write(SnapshotImage image, Path file, LongConsumer progress) throws IOException {
        MessageDigest hash = sha256();
        byte[] buffer = new byte[1 << 20];
        try (InputStream content = new DigestInputStream(image.content(), hash)) {
            DurableFiles.write(file, out -> {
                long written = 0;
                for (int read = content.read(buffer); read >= 0; read = content.read(buffer)) {
                    out.write(buffer, 0, read);
                    written += read;
                    progress.accept(written);
                }
                out.write(hash.digest());
            });
        }
    }

    /** Returns a new digest for the hash with which a snapshot ends. */
    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }
}
