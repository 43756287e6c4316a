/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.memory.JvmMemory;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageException;
import dev.quorate.storage.rocksdb.RocksEngine.Access;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/** The engine {@code rocksdb}. */
@API(status = API.Status.INTERNAL)
public final class RocksEngineProvider implements StorageEngineProvider {
    /**
     * System property: directory of RocksDB's native library. Without it, the library is extracted from its jar at each
     * start.
     */
    static final String LIBRARY = "quorate.rocksdb.library";

    /** After this failure, RocksDB takes its library to be still loading, and another attempt would only time out. */
    private static volatile @Nullable Throwable unpackedFailure;

    /** Creates the provider; called by {@link java.util.ServiceLoader}. */
    public RocksEngineProvider() {}

    @Override
    public String name() {
        return "rocksdb";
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
    public StorageEngine open(
            Path directory, List<Bucket> buckets, CommitSettings commits, Clock clock, Metrics metrics) {
        return open(directory, buckets, EngineContext.ofJvm(commits, clock, metrics));
    }

    @Override
    @API(status = API.Status.INTERNAL)
    public StorageEngine open(Path directory, List<Bucket> buckets, EngineContext context) {
        load();
        return RocksEngine.open(
                directory,
                buckets,
                Access.WRITE,
                context.clock(),
                context.metrics(),
                context.memory().heapBytes());
    }

    @Override
    public StorageEngine openReadOnly(Path directory, List<Bucket> buckets) {
        return read(directory, buckets, Access.READ);
    }

    @Override
    @API(status = API.Status.INTERNAL)
    public Optional<StorageEngine> preview(Path directory, List<Bucket> buckets) {
        return Files.exists(directory.resolve("CURRENT"))
                ? Optional.of(read(directory, buckets, Access.PREVIEW))
                : Optional.empty();
    }

    private static StorageEngine read(Path directory, List<Bucket> buckets, Access access) {
        load();
        return RocksEngine.open(
                directory, buckets, access, EngineContext.STOPPED_CLOCK, Metrics.NONE, JvmMemory.heapBytes());
    }

    private static void load() {
        String library = System.getProperty(LIBRARY, "");
        if (library.isEmpty() || !Files.exists(Path.of(library))) {
            loadFromJar();
            return;
        }
        try {
            RocksDB.loadLibrary(List.of(library));
        } catch (UnsatisfiedLinkError e) {
            throw new StorageException("cannot load RocksDB's native library from " + library, e);
        } catch (IllegalCallerException e) {
            throw denied(e);
        }
    }

    @SuppressWarnings("StaticAssignmentOfThrowable") // the library reports its cause only at the first attempt
    private static void loadFromJar() {
        Throwable failure = unpackedFailure;
        if (failure == null) {
            try {
                RocksDB.loadLibrary();
                return;
            } catch (UnsatisfiedLinkError | IllegalCallerException e) {
                unpackedFailure = e;
                failure = e;
            } catch (RuntimeException e) {
                failure = e;
            }
        }
        if (failure instanceof IllegalCallerException) {
            throw denied(failure);
        }
        throw new StorageException(
                "cannot load RocksDB's native library, which is unpacked into java.io.tmpdir, or into ROCKSDB_SHAREDLIB_DIR"
                        + " if that environment variable is set. Start the JVM with a writable directory that is not mounted noexec",
                failure);
    }

    private static StorageException denied(Throwable cause) {
        String module = Objects.requireNonNullElse(RocksDB.class.getModule().getName(), "ALL-UNNAMED");
        return new StorageException(
                "cannot load RocksDB's native library, because the JVM denies native access; allow it with"
                        + " --enable-native-access=" + module,
                cause);
    }
}
