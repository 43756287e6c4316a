/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.RowDigest;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.datadir.StoreFolders;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Store of a stopped member, in a data directory of Quorate or etcd. Holds the locks of the directory. Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class StoppedMember implements AutoCloseable {
    /** Field of {@code InternalRaftRequest} that only older versions of etcd write. */
    private static final int V2_REQUEST_FIELD = 2;

    private final DataDir dataDir;
    private final @Nullable Ownership owner; // null if the store is read-only
    private final StorageEngineProvider provider;
    private final Path folder;
    private StorageEngine engine;

    private StoppedMember(DataDir dataDir, @Nullable Ownership owner, String engineName, Path folder) {
        this.dataDir = dataDir;
        this.owner = owner;
        this.provider = StorageEngines.named(StoreFolders.engineOf(engineName));
        this.folder = folder;
        this.engine = owner == null ? provider.openReadOnly(folder, Buckets.ALL) : openChecked();
    }

    /** Opens the store for writing, and checks it against the log before anything changes it. */
    private StorageEngine openChecked() {
        StorageEngine preview = provider.preview(folder, Buckets.ALL).orElse(null);
        if (preview != null) {
            try (preview) {
                requireContinuation(dataDir, preview);
            }
            return provider.open(folder, Buckets.ALL);
        }
        StorageEngine store = provider.open(folder, Buckets.ALL);
        try {
            requireContinuation(dataDir, store);
            return store;
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    /** Throws {@link StorageException} if the store ends before the log begins, and so has lost data. */
    static void requireContinuation(DataDir dataDir, StorageEngine store) {
        try {
            Wal.read(dataDir.wal(), Long.MAX_VALUE, 0)
                    .ifPresent(log -> dataDir.requireContinuation(log, StoreReplacement.storedIndex(store)));
        } catch (WalDamagedException e) {
            return; // the store is then all that is left, and the commands are needed to save it
        }
    }

    /**
     * Opens the store for reading and writing.
     *
     * @param data the data directory
     * @return the store; the caller closes it
     * @throws IllegalArgumentException if the directory has no store
     * @throws dev.quorate.server.boot.BootException if it is in use
     * @throws StorageException if the store is damaged
     */
    public static StoppedMember open(Path data) {
        return open(data, null);
    }

    /**
     * Opens the store like {@link #open(Path)}. New files get the owner of the directory.
     *
     * @param walDir directory of the log; null if it is inside the data directory
     * @throws IllegalArgumentException if the directory has no store, if {@code walDir} has no log, or if this process
     *     cannot create files for the owner
     */
    public static StoppedMember open(Path data, @Nullable Path walDir) {
        String name = engineOf(data);
        requireStopped(data, walDir);
        Ownership owner = Ownership.ofMember(data, walDir).require();
        DataDir dataDir = null;
        try {
            dataDir = DataDir.openExisting(data, walDir);
            owner.keep(); // the lock files, in case the process is killed
            return new StoppedMember(dataDir, owner, name, dataDir.store(name));
        } catch (RuntimeException e) {
            if (dataDir != null) {
                dataDir.close();
            }
            owner.keep();
            throw e;
        }
    }

    /**
     * Opens the store for reading only. No file is created or changed, even if the member was killed.
     * {@link #defragment} and {@link #setStorageVersion} throw {@link IllegalStateException}.
     *
     * @param walDir directory of the log; null if it is inside the data directory
     * @throws IllegalArgumentException if the directory has no store, or if {@code walDir} has no log
     * @throws dev.quorate.server.boot.BootException if it is in use
     * @throws StorageException if the store is damaged
     */
    public static StoppedMember openReadOnly(Path data, @Nullable Path walDir) {
        return openReadOnly(data, walDir, null);
    }

    /** Opens the store of an engine, which may be one of several, or with null the only store. */
    static StoppedMember openReadOnly(Path data, @Nullable Path walDir, @Nullable String engine) {
        String name = engine == null ? engineOf(data) : engine;
        requireStopped(data, walDir);
        DataDir dataDir = DataDir.openReadOnly(data, walDir);
        try {
            return new StoppedMember(dataDir, null, name, engine == null ? dataDir.store(name) : dataDir.storeOf(name));
        } catch (RuntimeException e) {
            dataDir.close();
            throw e;
        }
    }

    private static String engineOf(Path data) {
        return DataDir.storedEngine(data)
                .orElseThrow(() -> new IllegalArgumentException("data dir " + data + " has no store"));
    }

    /** Checks that no process uses the directories, and that a separate log exists. Changes nothing. */
    static void requireStopped(Path data, @Nullable Path walDir) {
        try (DataDir dataDir = DataDir.openReadOnly(data, walDir)) {
            if (walDir != null && !dataDir.hasLog()) {
                throw new IllegalArgumentException(noLog(walDir));
            }
        }
    }

    private static String noLog(Path wal) {
        return "no log in " + wal + ": pass the --wal-dir of the member; if it has none, the log is lost";
    }

    /**
     * Reads the Raft log and all rows, and so verifies their checksums.
     *
     * @param progress receives the number of bytes read so far
     * @throws StorageException if the log is missing, or if the store or the log is damaged; the message names the
     *     file, and the offset in the log
     */
    public long check(LongConsumer progress) {
        return check(progress, warning -> {});
    }

    /** Checks like {@link #check(LongConsumer)}, and reports what the next start will discard. */
    @API(status = API.Status.INTERNAL)
    public long check(LongConsumer progress, Consumer<String> warnings) {
        checkLog(warnings);
        return RowDigest.of(engine, (bucket, key) -> true, progress).rows();
    }

    /**
     * Checks only the log, and reports what the next start will discard or may lack.
     *
     * @throws StorageException if the log is missing or damaged
     */
    @API(status = API.Status.INTERNAL)
    public void checkLog(Consumer<String> warnings) {
        checkedLog(warnings);
    }

    /** Checks like {@link #checkLog}, and returns the log with only its last entry. */
    WalContent checkedLog(Consumer<String> warnings) {
        WalContent log = readLog();
        dataDir.requireContinuation(log, appliedIndex());
        log.tornTail().or(log::missingSuccessor).ifPresent(warnings);
        return log;
    }

    DataDir dataDir() {
        return dataDir;
    }

    StorageEngine engine() {
        return engine;
    }

    /** Returns the index of the last entry that the store contains. */
    @API(status = API.Status.INTERNAL)
    public long appliedIndex() {
        return StoreReplacement.storedIndex(engine);
    }

    /** Reads the log, and keeps only its last entry. */
    private WalContent readLog() {
        try {
            WalContent log = Wal.read(dataDir.wal(), Long.MAX_VALUE, 0)
                    .orElseThrow(() -> new StorageException(noLog(dataDir.wal()), null));
            log.requireEntry(appliedIndex());
            return log;
        } catch (WalDamagedException e) {
            throw new StorageException(FailureText.of(e), e);
        }
    }

    /**
     * Returns whether the Raft log has a command after its last snapshot that Quorate does not know. All commands that
     * Quorate knows exist since etcd 3.5, so without such a command every version from 3.5 on can replay the log.
     *
     * @return true if a later version of etcd has written a command of its own
     * @throws StorageException if the log is missing or damaged
     */
    public boolean hasUnknownCommands() {
        long snapshotIndex = readLog().snapshot().index();
        return new WalSurvey(dataDir.wal()).findLast(snapshotIndex, StoppedMember::isUnknown) > 0;
    }

    private static boolean isUnknown(Entry entry) {
        try {
            return entry.type() == EntryType.NORMAL
                    && Commands.decode(entry.data()).command() instanceof Command.Unknown unknown
                    && unknown.field() > V2_REQUEST_FIELD;
        } catch (MalformedProtoException e) {
            return false; // a request of the v2 API, which etcd 3.5 writes without an InternalRaftRequest
        }
    }

    /**
     * Releases the space of deleted rows.
     *
     * @throws StorageException if the store is damaged, or if it has other rows afterwards
     */
    public void defragment() {
        requireWritable();
        RowDigest before = RowDigest.of(engine);
        dataDir.defragment(engine);
        reopen();
        before.requireEqual(RowDigest.of(engine), "the defragmented store");
    }

    private void requireWritable() {
        if (owner == null) {
            throw new IllegalStateException("the store in " + folder + " is open for reading only");
        }
    }

    /** Makes the changes durable, so that the next reads see the files and not a cache. */
    private void reopen() {
        engine.flush();
        engine.close();
        engine = provider.open(folder, Buckets.ALL);
    }

    /**
     * Returns the version of the storage schema.
     *
     * @return version such as {@code 3.7.0}; empty for the schema of etcd 3.5
     */
    public String storageVersion() {
        Bytes version = engine.get(Buckets.META, Buckets.STORAGE_VERSION);
        return version == null ? "" : version.toUtf8();
    }

    /**
     * Changes the version of the storage schema. The schemas of 3.6 and 3.7 are equal, and that of 3.5 lacks only the
     * version.
     *
     * @param version the version; empty for the schema of etcd 3.5
     */
    public void setStorageVersion(String version) {
        requireWritable();
        WriteBatch batch = new WriteBatch();
        if (version.isEmpty()) {
            batch.delete(Buckets.META, Buckets.STORAGE_VERSION);
        } else {
            batch.put(Buckets.META, Buckets.STORAGE_VERSION, Bytes.utf8(version));
        }
        engine.write(batch, StoreReplacement.storedIndex(engine));
        reopen();
        if (!storageVersion().equals(version)) {
            throw new StorageException("the store in " + folder + " has lost its new version; check the disk", null);
        }
    }

    @Override
    public void close() {
        try (dataDir;
                owner) {
            engine.close();
        }
    }
}
