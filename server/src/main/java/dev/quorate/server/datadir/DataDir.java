/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.mvcc.IndexFile;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Data directory of a member. The process holds locks on it and on the log directory.
 *
 * <pre>
 * DATA/member/wal/          the Raft log in etcd's format; --wal-dir moves it
 * DATA/member/wal/lock.tmp  locked while a process runs on it; etcd's tools ignore files of this suffix
 * DATA/member/snap/         Raft snapshots (membership), and the store of the engine bbolt, "db": as in etcd
 * DATA/member/store-NAME/   the store of another engine
 * DATA/member/key-index     the saved key index of a large store
 * DATA/member/history       the timeline of the log
 * DATA/member/differences   differences from peers, verdicts, and the sender of the last snapshot, if any
 * DATA/member/had-log       empty; shows that a member has run with a log, wherever that is
 * DATA/member/origin        how the data came to be; this file and the next two are the {@link Marks}
 * DATA/member/split-brain   empty; the member does not start, see {@code LostDataGuard}
 * DATA/member/forced        empty; the next startup skips --force-new-cluster
 * DATA/member/LOCK          locked while a process runs on it; each lock file then has an {@link OwnerRecord}
 * DATA/moving.lock          locked while the autopilot or a migration moves {@code member}
 * DATA/restoring.tmp/       the member that a restore writes
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class DataDir implements AutoCloseable {
    /** Name of the lock file in the directory of the log. */
    public static final String LOG_LOCK = "lock.tmp";

    /** The name of the autopilot's record in the directory {@code member}. */
    public static final String AUTOPILOT_RECORD = "autopilot";

    private static final Logger LOG = Logs.of(DataDir.class);
    private static final String LOCK = "LOCK";
    private static final String HAD_LOG = "had-log";

    private final Path data;
    private final Path member;
    private final Path wal;
    private final Mode mode;
    private final DirectoryLock locks;
    private final boolean ownsLocks;
    private final FileLocks etcdLock = new FileLocks();

    private enum Mode {
        CREATE,
        WRITE,
        READ
    }

    private DataDir(Path data, @Nullable Path separateWal, Mode mode, @Nullable DirectoryLock borrowed) {
        this.data = data;
        this.member = mode == Mode.READ ? member(data) : data.resolve("member");
        Path inner = mode == Mode.READ ? RecoveredLog.wal(member) : member.resolve("wal");
        this.wal = separateWal == null ? inner : separateWal;
        this.mode = mode;
        this.locks = borrowed == null ? new DirectoryLock() : borrowed;
        this.ownsLocks = borrowed == null;
    }

    /**
     * Locks a data directory. Creates it if it does not exist.
     *
     * @param separateWal directory of the log; null if it is inside the data directory
     * @return the locked directory; the caller closes it
     * @throws BootException if it is in use or not writable
     */
    public static DataDir open(Path data, @Nullable Path separateWal) {
        return open(data, separateWal, null);
    }

    /** Like {@link #open(Path, Path)}. If there is a {@code holder}, it keeps the locks beyond {@link #close}. */
    public static DataDir open(Path data, @Nullable Path separateWal, @Nullable DirectoryLock holder) {
        return new DataDir(data, separateWal, Mode.CREATE, holder).acquire();
    }

    /** Locks a data directory like {@link #open}, for a command that changes the store. Creates no log directory. */
    public static DataDir openExisting(Path data, @Nullable Path separateWal) {
        return new DataDir(data, separateWal, Mode.WRITE, null).acquire();
    }

    /**
     * Takes shared locks on a data directory, which need not exist. Creates and changes nothing, and so does not
     * complete an interrupted command: {@link #wal} and {@link #store} return the places where the data is now.
     *
     * @throws BootException if it is in use or not readable
     */
    public static DataDir openReadOnly(Path data, @Nullable Path separateWal) {
        return new DataDir(data, separateWal, Mode.READ, null).acquire();
    }

    private DataDir acquire() {
        try {
            locks.requireNoMove(data);
            if (mode != Mode.READ) {
                MemberReplacement.resume(data);
                DurableFiles.createPrivateDirectories(member);
            }
            locks.lock(member.resolve(LOCK), mode == Mode.READ, inUse(data));
            locks.requireNoMove(data); // one may have begun meanwhile
            if (mode == Mode.CREATE) {
                DurableFiles.createPrivateDirectories(wal);
                DurableFiles.createPrivateDirectories(snap());
            }
            lockLog();
            if (mode != Mode.READ) {
                RecoveredLog.install(member);
                try (etcdLock) {
                    excludeEtcd();
                    ConvertedStore.install(member);
                    maybeCleanUp();
                }
            }
            return this;
        } catch (IOException e) {
            close();
            String remedy = e instanceof AccessDeniedException
                    ? ": run as the owner of the directory, and give all of its files to that user"
                    : "";
            String action = mode == Mode.READ ? "read" : "write to";
            throw new BootException("cannot " + action + " data dir " + data + ": " + FailureText.of(e) + remedy, e);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    static String inUse(Path data) {
        return "data dir " + data + " is in use by another process or member";
    }

    /** Deletes the files of interrupted commands. The member does not depend on that. */
    private void maybeCleanUp() {
        try {
            ConvertedStore.cleanUp(member);
            if (Files.exists(restoredMember(data).resolve("member"))) {
                LOG.atWarn()
                        .addKeyValue("path", restoredMember(data))
                        .log("found an interrupted restore; the member does not have the data of its snapshot");
            } else {
                DurableFiles.deleteTree(restoredMember(data));
            }
        } catch (IOException e) {
            LOG.atWarn().setCause(e).addKeyValue("path", data).log("failed to delete the files of an earlier command");
        }
    }

    /**
     * Locks the log directory, which two data directories may share by mistake. etcd locks its newest WAL file instead.
     */
    private void lockLog() throws IOException {
        if (!Files.isDirectory(wal)) {
            return;
        }
        locks.lock(wal.resolve(LOG_LOCK), mode == Mode.READ, logInUse(wal));
        try (FileLocks briefly = new FileLocks()) { // the log takes its own locks on its files
            lockNewestLogFile(briefly, wal, mode == Mode.READ);
        }
    }

    private static String logInUse(Path wal) {
        return "the log in " + wal + " is in use by another process; each member needs a log of its own";
    }

    private static void lockNewestLogFile(FileLocks holder, Path wal, boolean shared) throws IOException {
        Optional<Path> newest = newestLogFile(wal);
        if (newest.isPresent() && !holder.tryLock(newest.get(), shared)) {
            throw DirectoryLock.refusal(newest.get(), logInUse(wal), OptionalLong.empty());
        }
    }

    /** Makes a starting etcd exit, until {@link #close}. Reading the WAL would drop the lock, so read it before. */
    private void excludeEtcd() throws IOException {
        etcdLock.close();
        lockNewestLogFile(etcdLock, wal, true);
    }

    /** Returns whether a member of Quorate or etcd runs on a log. Changes nothing, and keeps the locks of this JVM. */
    public static boolean isLogInUse(Path wal) throws IOException {
        if (!Files.isDirectory(wal)) {
            throw new NoSuchFileException(wal.toString());
        }
        try (FileLocks briefly = new FileLocks()) {
            Path lock = wal.resolve(LOG_LOCK);
            if (OwnerRecord.findOwner(lock, null).isPresent() || !briefly.tryLock(lock, true)) {
                return true;
            }
            Optional<Path> newest = newestLogFile(wal);
            return newest.isPresent() && !briefly.tryLock(newest.get(), true);
        }
    }

    private static Optional<Path> newestLogFile(Path wal) {
        if (!Files.isDirectory(wal)) {
            return Optional.empty();
        }
        try (Stream<Path> files = Files.list(wal)) {
            return files.filter(file -> file.toString().endsWith(".wal")).max(Comparator.naturalOrder());
        } catch (IOException e) {
            throw new BootException("cannot list " + wal + ": " + FailureText.of(e), e);
        }
    }

    /** Returns whether {@link #wal} contains a log. */
    public boolean hasLog() {
        return newestLogFile(wal).isPresent();
    }

    /**
     * Checks that the log continues a store with an applied index. Changes nothing.
     *
     * @throws WalDamagedException if the log ends before the store
     * @throws StorageException if the store ends before the log begins, and no received snapshot fills the gap
     */
    public void requireContinuation(WalContent log, long applied) {
        log.requireEntry(applied);
        long start = log.snapshot().index();
        try {
            if (applied < start) {
                ReceivedSnapshots.in(snap(), null).find(start);
            }
        } catch (SnapshotException e) {
            throw new StorageException(
                    "the log starts at the snapshot with index " + start + ", but storage has applied index " + applied
                            + ": " + FailureText.of(e) + ". First check --wal-dir. If it is right,"
                            + " either that file is lost, or the store is corrupt. "
                            + WalDamagedException.REMEDY,
                    null);
        }
    }

    /** Checks that a member without a log has never had one. Changes nothing. */
    public void requireNew(long applied) {
        if (applied > 0 || hadLog()) {
            throw new BootException("data dir " + data + " holds a store but no log: the log is lost, or --wal-dir is"
                    + " missing. " + WalDamagedException.REMEDY);
        }
    }

    /** Returns whether {@link #rememberLog} was ever called. A store that was never flushed does not show that. */
    public boolean hadLog() {
        return Files.exists(member.resolve(HAD_LOG));
    }

    /** Records that there is a log, which must be durable already. */
    public void rememberLog() throws IOException {
        if (!hadLog()) {
            DurableFiles.write(member.resolve(HAD_LOG), new byte[0]);
        }
    }

    public Marks marks() {
        return new Marks.InDirectory(member);
    }

    /** Returns whether a data directory has run with the autopilot. */
    public static boolean hasAutopilotRecord(Path data) {
        return Files.exists(data.resolve("member").resolve(AUTOPILOT_RECORD));
    }

    /** Reads the timeline of the log. */
    public TimelineFile timeline() {
        return new TimelineFile(member);
    }

    /** Returns a problem if a directory of the running member was deleted or moved. */
    public List<Problem> problems() {
        return Stream.of(member, wal, snap())
                .filter(Files::notExists)
                .limit(1)
                .map(gone ->
                        ProblemCode.DISK_MISSING.of("its directory " + gone.toAbsolutePath() + " was deleted or moved"))
                .toList();
    }

    public DifferencesFile differences() {
        return new DifferencesFile(member);
    }

    /** Returns the file of the saved key index. */
    public IndexFile indexFile() {
        return new KeyIndexFile(member);
    }

    /** Deletes the stores, the Raft snapshots and the log. Keeps the locks. */
    public void clear() {
        try {
            indexFile().delete();
            differences().write(Bytes.EMPTY);
            List.of(Marks.ORIGIN, Marks.FORCED, Marks.SPLIT_BRAIN).forEach(marks()::delete);
            for (String engine : StoreFolders.engines(member)) {
                StoreFolders.delete(member, engine);
            }
            for (String name : StoreFolders.suffixes(snap(), "")) {
                DurableFiles.deleteTree(snap().resolve(name));
            }
            for (String name : StoreFolders.suffixes(wal, "")) {
                if (name.endsWith(".wal")) {
                    Files.delete(wal.resolve(name));
                }
            }
        } catch (IOException e) {
            throw new BootException("cannot clear data dir " + data + ": " + FailureText.of(e), e);
        }
    }

    /** Returns the directory of the log. */
    public Path wal() {
        return wal;
    }

    /** Returns the directory of the Raft snapshots. */
    public Path snap() {
        return member.resolve("snap");
    }

    /**
     * Returns the directory of a storage engine. After {@link #open}, creates it if it does not exist.
     *
     * @param engine name of the engine
     * @throws BootException if the data was written by another engine
     */
    public Path store(String engine) {
        checkEngine(data, engine);
        Path folder = storeOf(engine);
        try {
            if (mode == Mode.CREATE) {
                DurableFiles.createPrivateDirectories(folder);
            }
        } catch (IOException e) {
            throw new BootException("cannot make " + folder + ": " + FailureText.of(e), e);
        }
        return folder;
    }

    /** Returns the directory of one of the {@link #storedEngines}, even if there are several. */
    public Path storeOf(String engine) {
        return ConvertedStore.folder(member, StoreFolders.among(storedEngines(data), engine));
    }

    /**
     * Returns the directory {@code member} of a data directory. It is elsewhere while {@link #replaceMember} has not
     * finished.
     */
    public static Path member(Path data) {
        return MemberReplacement.current(data);
    }

    /**
     * Returns the engine that has written a data directory. Changes nothing.
     *
     * @param data the directory; need not exist
     * @return name of the engine, {@code bbolt} for a directory of etcd; empty if there is no store
     */
    public static Optional<String> storedEngine(Path data) {
        return storedEngines(data).stream().findFirst().map(StoreFolders::engineOf);
    }

    /**
     * Returns the {@linkplain StoreFolders names of the stores}. There are two if etcd was started on the directory of
     * another engine.
     */
    public static List<String> storedEngines(Path data) {
        Path member = member(data);
        try {
            return Files.isDirectory(member) ? ConvertedStore.engines(member) : List.of();
        } catch (IOException e) {
            throw new BootException("cannot list " + member + ": " + FailureText.of(e), e);
        }
    }

    /**
     * Reads the applied index of one of the {@link #storedEngines}. Changes nothing.
     *
     * @throws StorageException if the store is damaged or in use
     * @throws BootException if the engine is not known
     */
    public static long appliedIndex(Path data, String engine) {
        Path folder = ConvertedStore.folder(member(data), StoreFolders.among(storedEngines(data), engine));
        try (StorageEngine store =
                StorageEngines.named(StoreFolders.engineOf(engine)).openReadOnly(folder, Buckets.ALL)) {
            return StoreReplacement.storedIndex(store);
        }
    }

    /**
     * Checks that a data directory was not written by another engine.
     *
     * @throws BootException if it was
     */
    public static void checkEngine(Path data, String engine) {
        List<String> stored = storedEngines(data);
        String convert = "\"quoratectl storage convert --data-dir=" + data + " --to=";
        if (stored.size() > 1) {
            throw new BootException("data dir " + data + " holds several stores, as after a start of etcd on it: "
                    + stored.stream().map(name -> describe(data, name)).collect(Collectors.joining(" and "))
                    + ". Run " + convert + "ENGINE\" with the engine to continue with, bbolt for etcd. That takes the"
                    + " data of the newest store, and keeps the other one under a new name");
        }
        String current = stored.isEmpty() ? engine : StoreFolders.engineOf(stored.get(0));
        if (!current.equals(engine)) {
            throw new BootException("data dir " + data + " holds a store of " + current + ", not of " + engine
                    + ": set storage to " + current + " (in a program: select no engine), or run " + convert
                    + engine + "\"");
        }
    }

    private static String describe(Path data, String engine) {
        try {
            return StoreFolders.engineOf(engine) + " with applied index " + appliedIndex(data, engine);
        } catch (StorageException | BootException e) {
            return StoreFolders.engineOf(engine) + " (" + FailureText.of(e) + ")";
        }
    }

    /**
     * Checks that no command has left a data directory without its member. The member would start without data.
     *
     * @throws BootException if one has
     */
    public static void checkComplete(Path data) {
        if (holdsMember(data)) {
            return;
        }
        if (Files.exists(restoredMember(data))) {
            throw incomplete(restoredMember(data), "snapshot restore");
        }
        if (Files.exists(newMember(data))) {
            throw incomplete(newMember(data), "migrate");
        }
    }

    private static BootException incomplete(Path folder, String command) {
        return new BootException("\"quoratectl " + command + "\" has not finished to write " + folder
                + ": run the command again, or delete that directory to start without data");
    }

    /** Returns the data directory, inside that of a member, to which a restore writes. It need not exist. */
    public static Path restoredMember(Path data) {
        return data.resolve("restoring.tmp");
    }

    /**
     * Returns the data directory in which new data for a member is written before {@link #replaceMember}.
     *
     * @param data the data directory of the member
     * @return a directory inside it; need not exist
     */
    public static Path newMember(Path data) {
        return MemberReplacement.writing(data);
    }

    /**
     * Returns where {@link #replaceMember} keeps the old data.
     *
     * @param data the data directory of the member
     * @return a directory inside it; need not exist
     */
    public static Path keptMember(Path data) {
        return MemberReplacement.kept(data);
    }

    /**
     * Replaces the data of a member by that in {@link #newMember}, and keeps the old data. If the process ends before
     * this method returns, the member starts with either the old or the new data.
     *
     * @param data the data directory of the member; may contain no member yet
     * @param oldWal directory of the log from which the new data was made
     * @param version its {@link #logVersion} before it was read
     * @throws BootException if the member runs, or if a directory cannot be renamed
     */
    public static void replaceMember(Path data, Path oldWal, String version) {
        DirectoryLock lock = new DirectoryLock();
        try {
            lock.whileMoving(data, () -> {
                try (lock) { // fails if the member runs; no other one can start until the move has ended
                    new DataDir(data, null, Mode.READ, lock).acquire();
                }
                try (FileLocks logs = new FileLocks()) {
                    if (EtcdExclusion.hasUnixFiles(data)) { // Windows renames no directory with an open file
                        lockNewestLogFile(logs, oldWal, true);
                        lockNewestLogFile(logs, newMember(data).resolve("member/wal"), true);
                    }
                    if (!logVersion(oldWal).equals(version)) {
                        throw new IllegalArgumentException(
                                "a member has written to the log in " + oldWal + " meanwhile,"
                                        + " so nothing was changed: keep the member stopped, and run the command again");
                    }
                    MemberReplacement.commit(data);
                    awaitEtcdOn(keptMember(data));
                }
            });
        } catch (IOException e) {
            throw new BootException("cannot replace the member in " + data + ": " + FailureText.of(e), e);
        }
    }

    /** An etcd that has opened the old store would serve it with the new log. */
    private static void awaitEtcdOn(Path kept) {
        try {
            EtcdExclusion.awaitExit(StoreFolders.folder(kept, StoreFolders.BBOLT));
        } catch (IOException | BootException e) {
            LOG.atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .log("replaced the member, but etcd may have opened its old store; if etcd runs, stop it now");
        }
    }

    /** Returns a value that changes with each write to the log in a directory. Opens none of its files. */
    public static String logVersion(Path wal) {
        Path newest = newestLogFile(wal).orElse(null);
        try {
            return newest == null ? "" : newest + " " + Files.getLastModifiedTime(newest);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the log in " + wal, e);
        }
    }

    /** Completes a {@link #replaceMember} that was interrupted. */
    public static void resumeReplacement(Path data) {
        try {
            MemberReplacement.resume(data);
        } catch (IOException e) {
            throw new BootException(
                    "cannot complete the replacement of the member in " + data + ": " + FailureText.of(e), e);
        }
    }

    /** Throws {@link IllegalArgumentException} if links or mounts make a conversion to an engine unsafe. */
    public static void requireConvertible(Path data, @Nullable Path separateWal, String engine) {
        Path member = member(data);
        try {
            StoreFolders.requireConvertible(member, separateWal == null ? member.resolve("wal") : separateWal, engine);
        } catch (IOException e) {
            throw new BootException("cannot list " + member + ": " + FailureText.of(e), e);
        }
    }

    /** Returns the name of the store that a conversion to an engine yields. */
    public String newStoreName(String engine) {
        try {
            return StoreFolders.forNew(member, engine);
        } catch (IOException e) {
            throw new BootException("cannot list " + member + ": " + FailureText.of(e), e);
        }
    }

    /**
     * Returns an empty directory for a store that will replace the one of another engine. From now on until
     * {@link #close}, etcd cannot start, provided that this process opens no file of the log.
     */
    public Path newStore(String engine) {
        try {
            excludeEtcd();
            return ConvertedStore.create(member, engine);
        } catch (IOException e) {
            throw new BootException("cannot write to " + member + ": " + FailureText.of(e), e);
        }
    }

    /**
     * Replaces the store by the one in {@link #newStore}, which must be closed. The old store must still be open, for
     * its lock. If the process ends before this method returns, the member starts with either the old or the new store.
     */
    public void replaceStore(String oldEngine, String newEngine) {
        try {
            ConvertedStore.commit(member, oldEngine, newEngine);
        } catch (IOException e) {
            throw new BootException("cannot replace the store in " + member + ": " + FailureText.of(e), e);
        }
    }

    /** Deletes the old store after {@link #replaceStore}, and the new one before. It must be closed. */
    public void deleteDiscardedStore() {
        try {
            ConvertedStore.cleanUp(member);
        } catch (IOException e) {
            throw new BootException(
                    "the member starts with its store of " + storedEngine(data).orElse("") + ", but the other store in "
                            + member + " cannot be deleted: " + FailureText.of(e),
                    e);
        }
    }

    /** Calls {@link #deleteDiscardedStore} after a failed conversion, and adds its own failure to that one. */
    public void deleteDiscardedStoreAfter(Throwable failure) {
        try {
            deleteDiscardedStore();
        } catch (BootException later) {
            failure.addSuppressed(later);
        }
    }

    /** Renames one of several stores, so that no member uses it, and returns its new path. */
    public Path setStoreAside(String engine) {
        try {
            excludeEtcd();
            if (!engine.equals(StoreFolders.BBOLT)) {
                return StoreFolders.setAside(member, engine);
            }
            EtcdExclusion.awaitExit(snap());
            Path aside = StoreFolders.setAside(member, engine);
            EtcdExclusion.pause();
            return aside;
        } catch (IOException e) {
            throw new BootException(
                    "cannot rename " + StoreFolders.store(member, engine) + ": " + FailureText.of(e)
                            + ": move its files out of the data dir, and run the command again",
                    e);
        }
    }

    /** Defragments the open store of a stopped member. That replaces the file of bbolt, for which etcd may wait. */
    public void defragment(StorageEngine store) {
        try {
            excludeEtcd();
            if (EtcdExclusion.hasUnixFiles(data) && storedEngines(data).equals(List.of(StoreFolders.BBOLT))) {
                ConvertedStore.defragment(member, store);
            } else {
                store.compact();
            }
        } catch (IOException e) {
            throw new StorageException("cannot defragment the store in " + member + ": " + FailureText.of(e), e);
        }
    }

    /** Returns whether a directory holds the data of a member, written by Quorate or etcd. */
    public static boolean holdsMember(Path data) {
        return Files.exists(member(data));
    }

    /** Returns whether a data directory has a store. An empty directory, such as a new mount, is none. */
    public static boolean holdsStore(Path data) {
        List<String> stores = storedEngines(data);
        try {
            return !stores.isEmpty() && !StoreFolders.isEmpty(member(data), stores.get(0));
        } catch (IOException e) {
            throw new BootException("cannot list " + member(data) + ": " + FailureText.of(e), e);
        }
    }

    /** Returns whether the configured log directory contains a log. */
    public static boolean holdsLog(MemberConfig config) {
        return newestLogFile(config.get(Flags.WAL_DIR).orElse(RecoveredLog.wal(member(config.get(Flags.DATA_DIR)))))
                .isPresent();
    }

    @Override
    public void close() {
        try {
            etcdLock.close();
        } catch (IOException e) {
            LOG.atWarn().setCause(e).addKeyValue("path", wal).log("failed to release the lock of the WAL");
        }
        if (ownsLocks) {
            locks.close();
        }
    }
}
