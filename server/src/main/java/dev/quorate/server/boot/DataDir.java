/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.files.DurableFiles;
import dev.quorate.server.config.StorageConfig;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Data directory of a member. The process holds locks on it and on the log directory.
 *
 * <pre>
 * DATA/member/wal/          the Raft log in etcd's format; --wal-dir moves it
 * DATA/member/wal/lock.tmp  locked while a process runs on it; etcd's tools ignore files of this suffix
 * DATA/member/snap/         Raft snapshots (membership), and the store of the engine bbolt, "db": as in etcd
 * DATA/member/store-NAME/   the store of another engine
 * DATA/member/LOCK          locked while a process runs on it
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class DataDir implements AutoCloseable {
    static final String STORE_PREFIX = "store-";

    /** The engine whose store is that of etcd, and is therefore in the same place. */
    static final String BBOLT = "bbolt";

    private final Path data;
    private final Path member;
    private final Path wal;
    private final List<FileChannel> locks = new ArrayList<>(); // released when they are closed

    private DataDir(Path data, Path wal) {
        this.data = data;
        this.member = data.resolve("member");
        this.wal = wal;
    }

    /**
     * Locks a data directory. Creates it if it does not exist.
     *
     * @param data the directory
     * @param separateWal directory of the log; null if it is inside the data directory
     * @return the locked directory; the caller closes it
     * @throws BootException if it is in use or not writable
     */
    public static DataDir open(Path data, @Nullable Path separateWal) {
        Path member = data.resolve("member");
        DataDir dir = new DataDir(data, separateWal == null ? member.resolve("wal") : separateWal);
        try {
            DurableFiles.createPrivateDirectories(data);
            MemberReplacement.resume(data);
            DurableFiles.createPrivateDirectories(member);
            dir.lock(member.resolve("LOCK"), "data dir " + data + " is in use by another process");
            DurableFiles.createPrivateDirectories(dir.wal);
            DurableFiles.createPrivateDirectories(dir.snap());
            dir.lockLog();
            ConvertedStore.install(member);
            return dir;
        } catch (IOException e) {
            dir.close();
            throw new BootException("cannot write to data dir " + data + ": " + e, e);
        } catch (BootException e) {
            dir.close();
            throw e;
        }
    }

    /**
     * Locks the log directory, which two data directories may share by mistake. etcd locks its newest WAL file instead.
     */
    private void lockLog() throws IOException {
        String problem = "the log in " + wal + " is in use by another process; each member needs a log of its own";
        lock(wal.resolve("lock.tmp"), problem);
        Optional<Path> newest;
        try (Stream<Path> files = Files.list(wal)) {
            newest = files.filter(file -> file.toString().endsWith(".wal")).max(Comparator.naturalOrder());
        }
        if (newest.isPresent()) {
            lock(newest.get(), problem);
            locks.remove(locks.size() - 1).close(); // the log takes its own locks on its files
        }
    }

    private void lock(Path path, String problem) throws IOException {
        FileChannel file = DurableFiles.openPrivate(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        locks.add(file);
        if (!DurableFiles.tryLock(file, false)) {
            throw BootException.inUse(problem + " (" + path + " is locked)");
        }
    }

    /**
     * Returns the directory of the log.
     *
     * @return the directory
     */
    public Path wal() {
        return wal;
    }

    /**
     * Returns the directory of the Raft snapshots.
     *
     * @return the directory
     */
    public Path snap() {
        return member.resolve("snap");
    }

    /**
     * Returns the directory of a storage engine. Creates it if it does not exist.
     *
     * @param engine name of the engine
     * @return the directory
     * @throws BootException if the data was written by another engine
     */
    public Path store(String engine) {
        checkEngine(data, engine);
        if (engine.equals(BBOLT)) {
            return snap();
        }
        Path folder = member.resolve(STORE_PREFIX + engine);
        try {
            DurableFiles.createPrivateDirectories(folder);
        } catch (IOException e) {
            throw new BootException("cannot make " + folder + ": " + e, e);
        }
        return folder;
    }

    /**
     * Returns the engine that has written a data directory.
     *
     * @param data the directory; need not exist
     * @return name of the engine, {@code bbolt} for a directory of etcd; empty if there is no store
     */
    public static Optional<String> storedEngine(Path data) {
        resumeReplacement(data);
        Path member = data.resolve("member");
        return Files.isDirectory(member) ? engines(member).stream().findFirst() : Optional.empty();
    }

    /**
     * Checks that a data directory was not written by another engine.
     *
     * @throws BootException if it was
     */
    static void checkEngine(Path data, String engine) {
        resumeReplacement(data);
        Path member = data.resolve("member");
        if (!Files.isDirectory(member)) {
            return;
        }
        for (String other : engines(member)) {
            if (!other.equals(engine)) {
                throw new BootException("data dir " + data + " holds a store of " + other + ", not of " + engine
                        + ": start with --storage=" + other + ", or run \"quoratectl storage convert --data-dir=" + data
                        + " --to=" + engine + "\"");
            }
        }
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
     * @throws BootException if a directory cannot be renamed
     */
    public static void replaceMember(Path data) {
        try {
            MemberReplacement.commit(data);
        } catch (IOException e) {
            throw new BootException("cannot replace the member in " + data + ": " + e, e);
        }
    }

    private static void resumeReplacement(Path data) {
        try {
            MemberReplacement.resume(data);
        } catch (IOException e) {
            throw new BootException("cannot complete the replacement of the member in " + data + ": " + e, e);
        }
    }

    /**
     * Returns an empty directory for a store that will replace the current one.
     *
     * @return the directory
     */
    public Path newStore() {
        try {
            return ConvertedStore.create(member);
        } catch (IOException e) {
            throw new BootException("cannot write to " + member + ": " + e, e);
        }
    }

    /**
     * Replaces the store by the one in {@link #newStore}. Both must be closed. If the process ends before this method
     * returns, the directory holds either the old or the new store.
     *
     * @param engine engine of the new store
     */
    public void replaceStore(String engine) {
        try {
            ConvertedStore.commit(member, engine);
        } catch (IOException e) {
            throw new BootException("cannot replace the store in " + member + ": " + e, e);
        }
    }

    private static List<String> engines(Path member) {
        List<String> names = new ArrayList<>();
        try {
            Optional<String> converted = ConvertedStore.engine(member);
            if (converted.isPresent()) {
                return List.of(converted.get());
            }
        } catch (IOException e) {
            throw new BootException("cannot list " + member + ": " + e, e);
        }
        if (Files.exists(member.resolve("snap").resolve("db"))) {
            names.add(BBOLT);
        }
        try (Stream<Path> entries = Files.list(member)) {
            entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> name.startsWith(STORE_PREFIX))
                    .map(name -> name.substring(STORE_PREFIX.length()))
                    .sorted()
                    .forEach(names::add);
        } catch (IOException e) {
            throw new BootException("cannot list " + member + ": " + e, e);
        }
        return names;
    }

    /** Returns whether a directory holds the data of a member, written by Quorate or etcd. */
    static boolean holdsMember(Path data) {
        return Files.exists(data.resolve("member"));
    }

    /** Returns whether the configured log directory contains a log. */
    static boolean holdsLog(StorageConfig config) {
        Path wal = config.walDir().orElse(config.dataDir().resolve("member").resolve("wal"));
        if (!Files.isDirectory(wal)) {
            return false;
        }
        try (Stream<Path> files = Files.list(wal)) {
            return files.anyMatch(file -> file.toString().endsWith(".wal"));
        } catch (IOException e) {
            throw new BootException("cannot list " + wal + ": " + e, e);
        }
    }

    @Override
    public void close() {
        for (FileChannel file : locks) {
            try {
                file.close();
            } catch (IOException e) {
                throw new BootException("cannot release " + member + ": " + e, e);
            }
        }
        locks.clear();
    }
}
