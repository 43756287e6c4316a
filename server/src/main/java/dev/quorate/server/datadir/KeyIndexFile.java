/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.files.DurableFiles;
import dev.quorate.mvcc.IndexFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.apiguardian.api.API;

/** The saved key index in the directory {@code member}, where neither etcd nor an earlier release looks for files. */
@API(status = API.Status.INTERNAL)
public final class KeyIndexFile implements IndexFile {
    /** Free space that stays for the log and the store, which end the member if they find none. */
    private static final long SPARE_BYTES = 128 << 20;

    private final Path member;
    private final Path file;

    /** Creates the adapter; touches no file. */
    public KeyIndexFile(Path member) {
        this.member = member;
        this.file = member.resolve("key-index");
    }

    @Override
    public long newId() {
        return Ids.RANDOM.nextLong();
    }

    /** Initialized by the first save, not by each start. */
    private static final class Ids {
        static final SecureRandom RANDOM = new SecureRandom();
    }

    @Override
    public long length() throws IOException {
        return Files.isRegularFile(file) ? Files.size(file) : 0;
    }

    @Override
    public InputStream open() throws IOException {
        return Files.newInputStream(file);
    }

    @Override
    public void replace(long expectedBytes, Content content) throws IOException {
        try {
            if (DurableFiles.freeBytes(member) < expectedBytes + SPARE_BYTES) {
                throw new IOException("the disk of " + member + " is nearly full");
            }
            DurableFiles.write(file, content::writeTo);
        } finally {
            Files.deleteIfExists(DurableFiles.temporary(file));
        }
    }

    @Override
    public void delete() throws IOException {
        Files.deleteIfExists(DurableFiles.temporary(file));
        Files.deleteIfExists(file);
    }
}
