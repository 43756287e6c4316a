/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/** Factory of one kind of {@link StorageEngine}. Found by {@link java.util.ServiceLoader} and selected by name. */
@API(status = API.Status.STABLE)
public interface StorageEngineProvider {
    /**
     * Returns the name that selects the engine in a configuration.
     *
     * @return name in lower case: {@code rocksdb}, {@code bbolt}, {@code h2}, {@code memory}
     */
    String name();

    /**
     * Returns whether the store survives the process. A member whose engine is not durable has no WAL, must be the only
     * initial member, cannot join an existing cluster, and gets a default quota that fits the heap.
     *
     * @return false for a store in memory; its {@link #open} ignores the directory
     */
    boolean durable();

    /**
     * Opens the store in a directory, or creates an empty one.
     *
     * <p>An open store is locked against this process and all others. The message of a refusal contains the words "in
     * use", and the refusal leaves the lock in place. Only the owner of the files may have access to them: the engine
     * restricts either the directory or each file.
     *
     * @param directory existing directory; the engine owns all files in it
     * @param buckets all buckets that will be used
     * @throws StorageException if the files are damaged, truncated before their durable end, locked, or of another
     *     engine. The message has the path and the reason. Nothing is changed, apart from a file named {@code LOCK} and
     *     files whose names begin with {@code LOG}
     */
    StorageEngine open(Path directory, List<Bucket> buckets);

    /**
     * Opens the store like {@link #open(Path, List)}, with settings for its commits. An engine that has its own
     * schedule ignores them.
     *
     * @param directory existing directory; the engine owns all files in it
     * @param buckets all buckets that will be used
     * @param commits when the engine commits
     * @throws StorageException if the files are damaged, locked, or of another engine
     */
    default StorageEngine open(Path directory, List<Bucket> buckets, CommitSettings commits) {
        return open(directory, buckets);
    }

    /**
     * Opens the store like {@link #open(Path, List, CommitSettings)}, and measures it.
     *
     * @param directory existing directory; the engine owns all files in it
     * @param buckets all buckets that will be used
     * @param commits when the engine commits
     * @param clock source of time for the measurements
     * @param metrics receives metrics that only this engine has
     * @throws StorageException if the files are damaged, locked, or of another engine
     */
    default StorageEngine open(
            Path directory, List<Bucket> buckets, CommitSettings commits, Clock clock, Metrics metrics) {
        return open(directory, buckets, commits);
    }

    /** Opens the store for a running member. */
    @API(status = API.Status.INTERNAL)
    default StorageEngine open(Path directory, List<Bucket> buckets, EngineContext context) {
        return open(directory, buckets, context.commits(), context.clock(), context.metrics());
    }

    /**
     * Opens an existing store for reading only. No file is created, changed or removed, even if the store was not
     * closed cleanly. The engine's {@code write} and {@code compact} throw {@link IllegalStateException}, and its
     * {@code flush} does nothing. A reader and a writer exclude each other, as two writers do.
     *
     * <p>The default calls {@link #open(Path, List)}, so an engine without a read-only mode may change its files.
     *
     * @param buckets all buckets that will be read; one that the store lacks is empty
     * @return the store, with the rows that {@link #open(Path, List)} would find
     * @throws StorageException if there is no store, or if its files are damaged, locked, or of another engine
     */
    default StorageEngine openReadOnly(Path directory, List<Bucket> buckets) {
        return open(directory, buckets);
    }

    /**
     * Opens a store like {@link #openReadOnly}, for a few reads before {@link #open}. An engine needs this if
     * {@code open} deletes data that its metadata does not list: it cannot tell a crash from metadata that has lost its
     * end, but the caller can, by the Raft log.
     *
     * @return empty if there is no store, or if opening and closing it discards nothing
     */
    @API(status = API.Status.INTERNAL)
    default Optional<StorageEngine> preview(Path directory, List<Bucket> buckets) {
        return Optional.empty();
    }
}
