/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DifferencesFile;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.datadir.MemberCheck;
import dev.quorate.server.datadir.Mounts;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.datadir.RecoverRequests;
import dev.quorate.server.datadir.RecoveredLog;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The files of the autopilot.
 *
 * <p>Apart from the incomplete file of an earlier export, this class deletes data in three places:
 *
 * <ul>
 *   <li>{@link #deleteAside} deletes one copy. The caller has proved that the cluster has all writes of that copy. The
 *       record is deleted last, so an interrupted deletion is repeated. It empties no mount or link inside the copy.
 *   <li>{@link #replaceLog} deletes the WAL, but only after the new one is durable. See {@link RecoveredLog}.
 *   <li>{@link #bringBack} deletes {@code member}, but only if that has neither a log nor a store.
 * </ul>
 *
 * <p>All other steps move a whole directory by one rename, to a name that does not exist. After an interruption, the
 * data is therefore complete in one of the two places. The record lies inside that directory, so it moves with the
 * data. An operator who deletes the data thereby deletes the member id too.
 *
 * <pre>
 * DATA/member/autopilot       the record
 * DATA/member.removed/ID/     a former member, until its successor ID has caught up and has all of its writes
 * DATA/member.retained/ID/    the same, for data that is corrupt or may have other writes; release 0.0.4 deletes all of member.removed
 * DATA/backup-TIME.db         the snapshot that {@code quoratectl recover} writes if the instance cannot vote
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class InstanceFolder implements InstanceStore {
    private static final String RECORD = DataDir.AUTOPILOT_RECORD;
    private static final String REMOVED = "member.removed";
    private static final String RETAINED = "member.retained";

    private final Path data;
    private final Path member;
    private final Path removed;
    private final Path retained;
    private final DirectoryLock lock;
    private final Storage storage;
    private final RecoverRequests requests;

    /** The store and the log in the directory. */
    public interface Storage {
        boolean holdsLog();

        boolean holdsStore();

        /** See {@link InstanceStore#withStore}. */
        <T> T open(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work);

        /** Calls {@link MemberCheck#verify} on {@code member} or a copy of it. */
        void verify(Path folder) throws IOException;
    }

    /** Creates {@code member}, and locks it until {@code lock} is closed. */
    public InstanceFolder(Path data, DirectoryLock lock, Storage storage, RecoverRequests requests) {
        this.data = data;
        this.lock = lock;
        this.storage = storage;
        this.requests = requests;
        member = data.resolve("member");
        removed = data.resolve(REMOVED);
        retained = data.resolve(RETAINED);
        lockMember();
    }

    private void lockMember() {
        DataDir.open(data, null, lock).close();
    }

    @Override
    public @Nullable Bytes read() {
        Path file = member.resolve(RECORD);
        try {
            return Files.notExists(file) ? null : RecordFile.read(file);
        } catch (IOException e) {
            throw failure("read", e);
        }
    }

    @Override
    public void write(Bytes record) {
        try {
            RecordFile.write(member.resolve(RECORD), record);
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
        return storage.open(work);
    }

    @Override
    public Path saveSnapshot(String name, SnapshotImage image) {
        Path file = data.toAbsolutePath().resolve(name);
        try {
            for (Path other : list(data)) { // the file of an export that was killed
                if (String.valueOf(other.getFileName()).matches("backup-[-0-9TZ]+\\.db\\.tmp")) {
                    Files.delete(other);
                }
            }
            VerifiedSnapshots.write(image, file, bytes -> {});
            return file;
        } catch (IOException e) {
            throw failure("write a snapshot to", e);
        }
    }

    @Override
    public RecoverRequests requests() {
        return requests;
    }

    @Override
    public TimelineFile timeline() {
        return new TimelineFile(member);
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
            RecordFile.write(made.resolve(RECORD), record);
            RecoveredLog.commit(member);
        } catch (IOException e) {
            throw failure("write to", e);
        }
        lockMember(); // installs the new files
    }

    /** Records a forced recovery without the autopilot, if the directory has a readable record. */
    public static void updateLineage(Path data, UnaryOperator<Lineage> change) {
        Path file = data.resolve("member").resolve(RECORD);
        try {
            Instance stored = Files.exists(file) ? Instance.tryDecode(RecordFile.read(file)) : null;
            if (stored != null) {
                RecordFile.write(
                        file, stored.with(change.apply(stored.lineage())).encode());
            }
        } catch (IOException e) {
            throw new AutopilotException("cannot record force-new-cluster in " + file + ": " + FailureText.of(e));
        }
    }

    @Override
    public void verify(@Nullable String place) {
        try {
            storage.verify(place == null ? member : copyAt(place));
        } catch (IOException e) {
            throw failure("read", e);
        }
    }

    @Override
    public @Nullable Position readEnd(@Nullable String place) {
        return MemberCheck.readLog(place == null ? member : copyAt(place))
                .map(log -> new Position(log.lastTerm(), log.lastIndex()))
                .orElse(null);
    }

    @Override
    public Bytes readVerdicts(@Nullable String place) {
        return new DifferencesFile(place == null ? member : copyAt(place)).readForRecovery();
    }

    @Override
    public void checkMovable() {
        if (holdsData()) {
            refuseMounts(removed, retained);
        }
    }

    /**
     * Refuses mounts and links in {@code member}. A rename would move them away with the old data, so the new data
     * would be written to a different volume than the operator intended.
     */
    private void refuseMounts(Path... others) {
        try {
            List<Path> mounts = new ArrayList<>(Mounts.in(member));
            for (Path other : others) {
                if (Mounts.isMountOrLink(other)) {
                    mounts.add(other);
                }
            }
            if (!mounts.isEmpty()) {
                throw new AutopilotException("cannot move the data in " + member + " because of the mount points or"
                        + " symbolic links " + mounts + ". Stop this instance, replace each by a plain directory with"
                        + " the same files, and start it again");
            }
        } catch (IOException e) {
            throw failure("read", e);
        }
    }

    @Override
    public synchronized void setAside(long id, boolean retain) {
        checkMovable();
        try {
            lock.whileMoving(data, () -> {
                move(member, retain ? retained : removed, Long.toHexString(id));
                lockMember();
            });
        } catch (IOException e) {
            throw failure("write to", e);
        }
    }

    @Override
    public synchronized String retain(String place) {
        Path copy = copyAt(place);
        try {
            Path kept = copy.startsWith(retained) ? copy : move(copy, retained, String.valueOf(copy.getFileName()));
            deleteIfEmpty(removed);
            return kept.toString();
        } catch (IOException e) {
            throw failure("write to", e);
        }
    }

    @Override
    public synchronized void bringBack(String place, Bytes record) {
        Path copy = copyAt(place);
        String name = Long.toHexString(Instance.decode(record).id());
        refuseMounts(removed, retained, copy);
        try {
            RecordFile.write(copy.resolve(RECORD), record);
            RecoverFiles.copy(member, copy);
            lock.whileMoving(data, () -> {
                if (holdsData()) {
                    move(member, retained, name);
                } else {
                    DurableFiles.deleteTree(member);
                }
                DurableFiles.replace(copy, member);
                lockMember();
            });
            deleteIfEmpty(removed, retained);
        } catch (IOException e) {
            throw failure("write to", e);
        }
    }

    /** Moves a directory into a parent, and returns its new path. A name that is taken gets a suffix. */
    private static Path move(Path folder, Path parent, String name) throws IOException {
        DurableFiles.createPrivateDirectories(parent);
        Path target = parent.resolve(name);
        for (int number = 2; Files.exists(target, LinkOption.NOFOLLOW_LINKS); number++) {
            target = parent.resolve(name + "-" + number);
        }
        DurableFiles.replace(folder, target);
        return target;
    }

    @Override
    public synchronized SortedMap<String, Bytes> readAside() {
        SortedMap<String, Bytes> records = new TreeMap<>();
        try {
            for (Path copy : copiesIn(data)) {
                records.put(copy.toString(), RecordFile.read(copy.resolve(RECORD)));
            }
            return records;
        } catch (IOException e) {
            throw failure("read", e);
        }
    }

    /** Returns the copies that were set aside in a data directory. */
    public static List<Path> copiesIn(Path data) throws IOException {
        return Stream.concat(list(data.resolve(REMOVED)).stream(), list(data.resolve(RETAINED)).stream())
                .filter(copy -> Files.exists(copy.resolve(RECORD)))
                .toList();
    }

    private Path copyAt(String place) {
        Path copy = data.getFileSystem().getPath(place);
        if (!removed.equals(copy.getParent()) && !retained.equals(copy.getParent())) {
            throw new IllegalArgumentException(place + " is not a copy that was set aside in " + data);
        }
        return copy;
    }

    @Override
    public synchronized void deleteAside(String place) {
        Path copy = copyAt(place);
        try {
            List<Path> mounts = Mounts.pointsIn(copy);
            if (!mounts.isEmpty()) {
                throw new AutopilotException("cannot delete " + copy + ": unmount " + mounts + " first");
            }
            for (Path file : Files.isSymbolicLink(copy) ? List.<Path>of() : list(copy)) {
                if (!file.endsWith(RECORD)) {
                    DurableFiles.deleteTree(file);
                }
            }
            DurableFiles.deleteTree(copy);
            deleteIfEmpty(removed, retained);
        } catch (IOException e) {
            throw failure("delete " + copy + " in", e);
        }
    }

    private static void deleteIfEmpty(Path... parents) throws IOException {
        for (Path parent : parents) {
            if (list(parent).isEmpty() && !Mounts.isMountOrLink(parent)) {
                Files.deleteIfExists(parent);
            }
        }
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> files = Files.exists(folder) ? Files.list(folder) : Stream.empty()) {
            return files.toList();
        }
    }

    private AutopilotException failure(String action, IOException cause) {
        var failure = new AutopilotException("cannot " + action + " data dir " + data + ": " + FailureText.of(cause));
        failure.initCause(ChecksumException.isIn(cause) ? null : cause); // a corrupt copy must not mark the member
        return failure;
    }
}
