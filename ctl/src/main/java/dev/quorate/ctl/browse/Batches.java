/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Transactions of an import that wait until the whole input is checked.
 *
 * <p>The first ones stay in memory. Later ones go to a private temporary file, each as the number of its keys and then
 * the length and the bytes of each key and value. On POSIX systems the file has no name, so a killed process leaves
 * nothing behind.
 */
@API(status = API.Status.INTERNAL)
public final class Batches implements AutoCloseable {
    private static final int OBJECT_BYTES = 128;

    private final Path folder;
    private final List<List<PutRequest>> inMemory = new ArrayList<>();
    private long memoryLeft;
    private @Nullable FileChannel file;
    private long inFile;

    Batches(Path folder, long memoryBytesMax) {
        this.folder = folder;
        this.memoryLeft = memoryBytesMax;
    }

    void add(List<PutRequest> batch) throws IOException {
        for (PutRequest put : batch) {
            memoryLeft -= OBJECT_BYTES + put.key().length() + put.value().length();
        }
        if (memoryLeft >= 0) {
            inMemory.add(batch);
            return;
        }
        if (file == null) {
            file = FileChannel.open(
                    Files.createTempFile(folder, "quoratectl-import", null),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        }
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
        out.writeInt(batch.size());
        for (PutRequest put : batch) {
            write(out, put.key());
            write(out, put.value());
        }
        out.flush();
        inFile++;
    }

    public static void write(DataOutputStream out, Bytes bytes) throws IOException {
        out.writeInt(bytes.length());
        bytes.writeTo(out);
    }

    /** Passes the transactions to a consumer in the order in which they were added. */
    void forEach(Consumer<List<PutRequest>> consumer) throws IOException {
        inMemory.forEach(consumer);
        if (file == null) {
            return;
        }
        DataInputStream in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(file.position(0))));
        for (long i = 0; i < inFile; i++) {
            List<PutRequest> batch = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                batch.add(PutRequest.of(read(in), read(in)));
            }
            consumer.accept(batch);
        }
    }

    public static Bytes read(DataInputStream in) throws IOException {
        byte[] bytes = new byte[in.readInt()];
        in.readFully(bytes);
        return Bytes.wrap(bytes);
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
