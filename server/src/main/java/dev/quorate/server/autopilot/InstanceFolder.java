/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.server.backup.HistoryFile;
import dev.quorate.server.datadir.RecoverRequests;
import dev.quorate.server.datadir.RecoveredLog;
import dev.quorate.server.node.SurvivorLog;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The files of the autopilot. The record lies inside {@code member}, so that no deletion of the data leaves its id.
 *
 * <pre>
 * DATA/member/autopilot       the record
 * DATA/member.removed/ID/     a former member, until its successor ID has caught up and has all of its writes
 * DATA/backup-TIME.db         the snapshot that {@code quoratectl recover} writes if the instance cannot vote
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class InstanceFolder implements InstanceStore, AutoCloseable {
    private static final String RECORD = "autopilot";

    private final Path data;
    private final Path member;
    private final Path aside;
    private final Supplier<Runnable> locking;
    private final Storage storage;
    private final RecoverRequests requests;
    private Runnable unlock;

    /** The store and the log in the directory. */
    public interface Storage {
        boolean holdsLog();

        boolean holdsStore();

        /** See {@link InstanceStore#withStore}. It takes the lock of the directory itself. */
        <T> T open(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work);
    }

    /**
     * Locks the directory until {@link #close}. Afterwards the member holds the lock, and the files stay in use.
     *
     * @param locking creates and locks {@code member}, and returns what unlocks it
     */
    public InstanceFolder(Path data, Supplier<Runnable> locking, Storage storage, RecoverRequests requests) {
        this.data = data;
        this.locking = locking;
        this.storage = storage;
        this.requests = requests;
        member = data.resolve("member");
        aside = data.resolve("member.removed");
        unlock = locking.get();
    }

    @Override
    public @Nullable Bytes read() {
        Path file = member.resolve(RECORD);
        try {
            return Files.notExists(file) ? null : Bytes.wrap(Files.readAllBytes(file));
        } catch (IOException e) {
            throw failure("read", e);
        }
    }

    @Override
    public void write(Bytes record) {
        try {
            DurableFiles.write(member.resolve(RECORD), record.toArray());
        } catch (IOException e) {
            throw failure("write to", e);
        }
    }

    @Override
    public boolean holdsData() {
        return storage.holdsLog() || storage.holdsStore();
    }

    @Override
    public @Nullable SurvivorLog readLog() {
        return storage.holdsLog()
                ? withStore((engine, log) -> Optional.ofNullable(log)).orElse(null)
                : null;
    }

    @Override
    public synchronized <T> T withStore(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work) {
        close();
        T result = storage.open(work);
        unlock = locking.get();
        return result;
    }

    @Override
    public Path saveSnapshot(String name, SnapshotImage image) {
        Path file = data.toAbsolutePath().resolve(name);
        try (InputStream content = image.content()) {
            MessageDigest hash = MessageDigest.getInstance("SHA-256");
            DurableFiles.write(file, out -> {
                new DigestInputStream(content, hash).transferTo(out);
                out.write(hash.digest());
            });
            return file;
        } catch (IOException e) {
            throw failure("write a snapshot to", e);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    @Override
    public RecoverRequests requests() {
        return requests;
    }

    @Override
    public HistoryFile backupHistory() {
        return new HistoryFile(member);
    }

    @Override
    public synchronized void replaceLog(Bytes record, SurvivorLog old, StoredLog next) {
        Instance ids = Instance.decode(record);
        Bytes membership = old.rows().snapshotFileContent();
        try {
            Path made = RecoveredLog.create(member);
            DurableFiles.createPrivateDirectories(made.resolve("wal"));
            WalOptions options = WalOptions.of(made.resolve("wal"), member.resolve("snap"), membership);
            try (Wal wal = Wal.create(options, ids.id(), ids.clusterId())) {
                if (next.snapshot().index() > 0) {
                    wal.install(new Snapshot(next.snapshot(), membership));
                }
                wal.append(next.entries(), next.state());
            }
            DurableFiles.write(made.resolve(RECORD), record.toArray());
            RecoveredLog.commit(member);
        } catch (IOException e) {
            throw failure("write to", e);
        }
        close();
        unlock = locking.get(); // installs the new files
    }

    /** Records a forced recovery without the autopilot, if the directory has a record. The cluster id stays. */
    public static void recordFork(Path data, SurvivorLog log, long index) {
        Path file = data.resolve("member").resolve(RECORD);
        try {
            Instance stored = Files.exists(file) ? Instance.tryDecode(Bytes.wrap(Files.readAllBytes(file))) : null;
            if (stored != null) {
                History forked = stored.history().forkedAt(log, index, stored.clusterId());
                DurableFiles.write(file, stored.with(forked).encode().toArray());
            }
        } catch (IOException e) {
            throw new AutopilotException("cannot record force-new-cluster in " + file + ": " + FailureText.of(e));
        }
    }

    /** Returns whether a data directory has run with the autopilot. */
    public static boolean hasRecord(Path data) {
        return Files.exists(data.resolve("member").resolve(RECORD));
    }

    @Override
    public synchronized void setAside(long id) {
        close(); // Windows renames no folder with an open file
        try {
            DurableFiles.createPrivateDirectories(aside);
            DurableFiles.replace(member, aside.resolve(Long.toHexString(id)));
            DurableFiles.syncDirectory(data);
        } catch (IOException e) {
            throw failure("write to", e);
        }
        unlock = locking.get();
    }

    @Override
    public SortedMap<String, Bytes> readAside() {
        SortedMap<String, Bytes> records = new TreeMap<>();
        try {
            for (Path folder : list(aside)) {
                if (Files.exists(folder.resolve(RECORD))) {
                    records.put(folder.toString(), Bytes.wrap(Files.readAllBytes(folder.resolve(RECORD))));
                }
            }
            return records;
        } catch (IOException e) {
            throw failure("read", e);
        }
    }

    /** The record goes last, so that an interrupted deletion is repeated. */
    @Override
    public void deleteAside(String place) {
        Path folder = aside.getFileSystem().getPath(place);
        try {
            for (Path file : list(folder)) {
                if (!file.endsWith(RECORD)) {
                    DurableFiles.deleteTree(file);
                }
            }
            DurableFiles.deleteTree(list(aside).size() == 1 ? aside : folder);
        } catch (IOException e) {
            throw failure("delete member.removed in", e);
        }
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> files = Files.exists(folder) ? Files.list(folder) : Stream.empty()) {
            return files.toList();
        }
    }

    private AutopilotException failure(String action, IOException cause) {
        return new AutopilotException("cannot " + action + " data dir " + data + ": " + FailureText.of(cause));
    }

    @Override
    public synchronized void close() {
        unlock.run();
        unlock = () -> {};
    }
}
