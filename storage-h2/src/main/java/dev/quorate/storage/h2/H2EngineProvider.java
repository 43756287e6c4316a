/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.h2.store.fs.FilePath;
import org.jspecify.annotations.Nullable;

/** The engine {@code h2}: MVStore on one file. */
@API(status = API.Status.INTERNAL)
public final class H2EngineProvider implements StorageEngineProvider {
    static final String FILE = "quorate.mv.db";
    static final String SCHEMES = AtomicFilePath.SCHEME + ":" + SteadyFilePath.SCHEME + ":";

    static {
        FilePath.register(new SteadyFilePath());
        FilePath.register(new AtomicFilePath());
    }

    /** Creates the provider; called by {@link java.util.ServiceLoader}. */
    public H2EngineProvider() {}

    @Override
    public String name() {
        return "h2";
    }

    @Override
    public boolean durable() {
        return true;
    }

    @Override
    public StorageEngine open(Path directory, List<Bucket> buckets) {
        return open(directory, buckets, EngineContext.unmeasured(CommitSettings.DEFAULTS));
    }

    @Override
    @API(status = API.Status.INTERNAL)
    public StorageEngine open(Path directory, List<Bucket> buckets, EngineContext context) {
        H2Limits limits = H2Limits.of(context.memory());
        context.memory().share(MemoryBudget.Use.CACHES).take(limits.totalBytes());
        LongSupplier free = Objects.requireNonNullElse(context.freeBytes(), () -> DurableFiles.freeBytes(directory));
        return open(SCHEMES, directory, buckets, false, limits, free);
    }

    @Override
    public StorageEngine openReadOnly(Path directory, List<Bucket> buckets) {
        return open(SCHEMES, directory, buckets, true);
    }

    static StorageEngine open(String scheme, Path directory, List<Bucket> buckets, boolean readOnly) {
        return open(scheme, directory, buckets, readOnly, H2Limits.ofJvm(), () -> Long.MAX_VALUE);
    }

    static StorageEngine open(
            String scheme, Path directory, List<Bucket> buckets, boolean readOnly, H2Limits limits, LongSupplier free) {
        Path file = directory.resolve(FILE);
        String name = scheme + file.toAbsolutePath();
        FilePath path = FilePath.get(name);
        if (readOnly ? !path.exists() : path.exists() && !path.canWrite()) {
            throw new StorageException(
                    "cannot open the store " + file + (readOnly ? ": it does not exist" : ": it is not writable"),
                    null);
        }
        ChunkFile chunks = new ChunkFile(limits, free);
        MVStore store = null;
        try {
            chunks.open(name, readOnly, null);
            store = new MVStore.Builder()
                    .adoptFileStore(chunks)
                    .autoCommitDisabled()
                    .autoCommitBufferSize(0)
                    .open();
            store.setVersionsToKeep(0);
            return new MvStoreEngine(store, file, buckets, limits.unsavedBytesMax());
        } catch (MVStoreException | IllegalArgumentException | OverlappingFileLockException e) {
            discard(store, chunks);
            RuntimeException cause = chunks.causeOf(e);
            throw new StorageException("cannot open the store " + file + ": " + reason(cause), cause);
        } catch (Error e) { // an open file would keep its lock from the next start
            discard(store, chunks);
            throw e;
        }
    }

    private static void discard(@Nullable MVStore store, ChunkFile chunks) {
        if (store != null) {
            store.closeImmediately();
        } else {
            chunks.discard();
        }
    }

    /** Opens an empty file for the content of a store. */
    static FileChannel create(Path directory) throws IOException {
        Path file = directory.resolve(FILE).toAbsolutePath();
        if (Files.exists(file)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        return FilePath.get(SCHEMES + file).open("rw");
    }

    private static String reason(RuntimeException e) {
        if (e instanceof OverlappingFileLockException
                || (e instanceof MVStoreException store && store.getErrorCode() == DataUtils.ERROR_FILE_LOCKED)) {
            return "it is in use by another engine";
        }
        return FailureText.of(e);
    }
}
