/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.Permission;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.V2StoreRecord;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.datadir.Mounts;
import dev.quorate.server.datadir.StorageEngines;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * Creates the data directory of a member whose ids and data come from another system.
 *
 * <pre>{@code
 * try (MemberImport target = MemberImport.create(dataDir, "bbolt", index)) {
 *     target.copy(oldDatabase);
 *     target.put(new KeyValue(key, created, modified, 1, value, 0));
 *     target.finish(new MemberImport.Identity(memberId, clusterId, members, removed));
 * }
 * }</pre>
 *
 * <p>The data directory has its old content until {@link #finish} returns. Its log begins with a snapshot at the given
 * index. The members of a cluster must have the same index exactly if they have the same data: Raft then treats members
 * with a lower index as followers that are behind, and sends them the data of the leader. Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class MemberImport implements AutoCloseable {
    private static final long TERM = 1;

    private final Path data;
    private final boolean dataExisted;
    private final Path aside;
    private final DirectoryLock locks = new DirectoryLock(); // those inside the new member
    private final Closeable asideLock; // keeps other imports out until close
    private final DataDir made;
    private final StorageEngineProvider provider;
    private final ImportedStore store;
    private final long index;
    private Path sourceLog;
    private String sourceVersion;
    private boolean released;

    /**
     * End of the log of the new member.
     *
     * @param index index of the last entry that the data contains
     * @param term term of that entry
     * @param laterTerms terms of the entries after it, which are empty and not committed
     * @param currentTerm last term that the member has seen
     * @param vote member that it has voted for in that term; 0 for none
     */
    @API(status = API.Status.INTERNAL)
    public record LogEnd(long index, long term, List<Long> laterTerms, long currentTerm, long vote) {}

    /**
     * Identity of the member.
     *
     * @param memberId id of the member, unsigned
     * @param clusterId id of its cluster, unsigned
     * @param members all members of the cluster, sorted by id
     * @param removed ids of the members that were removed
     */
    public record Identity(long memberId, long clusterId, List<Member> members, List<Long> removed) {
        /** Copies the lists. */
        public Identity {
            members = List.copyOf(members);
            removed = List.copyOf(removed);
        }
    }

    private MemberImport(Path data, Path aside, StorageEngineProvider provider, long index) throws IOException {
        this.data = data;
        this.dataExisted = Files.exists(data);
        this.aside = aside;
        this.provider = provider;
        this.index = index;
        this.sourceLog = data.resolve("member").resolve("wal");
        this.sourceVersion = DataDir.logVersion(sourceLog);
        DurableFiles.createPrivateDirectories(aside);
        this.asideLock = locks.beginMove(aside);
        try {
            requirePossible(data, provider.name()); // another import may have ended meanwhile
            DurableFiles.deleteTree(aside.resolve("member")); // left by a process that was killed
            this.made = DataDir.open(aside, null, locks);
            this.store = new ImportedStore(provider.open(made.store(provider.name()), Buckets.ALL));
        } catch (IOException | RuntimeException | Error e) {
            release();
            throw e;
        }
    }

    /**
     * Starts to write a member.
     *
     * @param data the data directory; may contain a member, which must not run
     * @param storage name of the storage engine
     * @param index index of the last log entry that the data contains, at least 1
     * @return the import; the caller closes it
     * @throws IllegalArgumentException if the engine does not persist data, or if the old data of an earlier import
     *     still exists
     * @throws BootException if the directory is in use, or cannot be written
     */
    public static MemberImport create(Path data, String storage, long index) {
        requirePossible(data, storage);
        DataDir.openReadOnly(data, null).close(); // fails if the old member runs
        Ownership.ofMember(data, null).require();
        Path aside = DataDir.newMember(data);
        DataDir.openReadOnly(aside, null).close(); // fails if another process writes there
        try {
            return new MemberImport(data, aside, StorageEngines.named(storage), index);
        } catch (IOException e) {
            throw new BootException("cannot write to data dir " + aside + ": " + FailureText.of(e), e);
        }
    }

    /** Makes the checks of {@link #create}, and changes no file. */
    @API(status = API.Status.INTERNAL)
    public static void requirePossible(Path data, String storage) {
        if (!StorageEngines.named(storage).durable()) {
            throw new IllegalArgumentException("storage " + storage + " does not persist data: select another engine");
        }
        Path kept = DataDir.keptMember(data);
        if (Files.exists(kept)) { // even without a member: a startup would take the new one while it is written
            throw new IllegalArgumentException(kept + " exists: the member was migrated before");
        }
        try { // they would move with the old data, and hide the new data when they are mounted again
            List<Path> mounts = Mounts.pointsIn(data.resolve("member"));
            if (!mounts.isEmpty()) {
                throw new IllegalArgumentException("cannot move the old data to " + kept + " because of the mount"
                        + " points " + mounts + ": replace each by a plain directory with the same files");
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read data dir " + data, e);
        }
    }

    /**
     * Names the log from which the data was read. {@link #finish} fails if a member runs on it, or has run meanwhile.
     *
     * @param version its {@link DataDir#logVersion} before it was read
     */
    @API(status = API.Status.INTERNAL)
    public void setSource(Path log, String version) {
        sourceLog = log;
        sourceVersion = version;
    }

    /** Returns the new store. */
    @API(status = API.Status.INTERNAL)
    public ImportedStore store() {
        return store;
    }

    /**
     * Checks that no process uses a Raft log.
     *
     * @param log directory of the log
     * @throws IllegalArgumentException if one does
     */
    public static void requireStopped(Path log) {
        try {
            if (DataDir.isLogInUse(log)) {
                throw new IllegalArgumentException(
                        "the log in " + log + " is in use by another process: stop the member first");
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the log in " + log, e);
        }
    }

    /**
     * Returns whether the v3 store of a data directory is one that etcd 3.5 or earlier runs on. Other directories have
     * v2 keys only in old files, if at all.
     *
     * @param data the data directory of a stopped member
     * @return false if it has a storage version, or another engine than that of etcd
     * @throws dev.quorate.api.snapshot.SnapshotException if the store is damaged
     */
    public static boolean hasV2Store(Path data) {
        String engine = DataDir.storedEngine(data).orElse("");
        if (!engine.equals("bbolt")) {
            return engine.isEmpty(); // etcd 2 has no v3 store
        }
        try (SnapshotFile file =
                SnapshotFormats.find().open(DataDir.member(data).resolve("snap").resolve("db"))) {
            if (file.buckets().contains(Buckets.META.name())) {
                try (Cursor rows = file.scan(Buckets.META.name())) {
                    while (rows.next()) {
                        if (rows.key().equals(Buckets.STORAGE_VERSION)) {
                            return false;
                        }
                    }
                }
            }
            return true;
        }
    }

    /**
     * Copies keys, leases, users and roles from a store of etcd.
     *
     * @param database the file {@code member/snap/db} of a stopped member
     * @return index of the last log entry that has changed a key in this store; 0 if there is none
     * @throws dev.quorate.api.snapshot.SnapshotException if the file is damaged
     */
    public long copy(Path database) {
        return store.copy(database);
    }

    /** Stores a key at its mod revision. Replaces a record with the same revision. */
    public void put(KeyValue pair) {
        store.put(pair, 0);
    }

    /**
     * Grants a lease.
     *
     * @param ttlSeconds its TTL, which begins when a leader is elected
     */
    public void grant(long id, long ttlSeconds) {
        store.grant(id, ttlSeconds);
    }

    /**
     * Adds a user.
     *
     * @param passwordHash bcrypt hash of the password
     */
    public void user(String name, String passwordHash, List<String> roles) {
        store.user(name, passwordHash, roles);
    }

    /**
     * Adds a role.
     *
     * @param permissions permissions, sorted by first key
     */
    public void role(String name, List<Permission> permissions) {
        store.role(name, permissions);
    }

    /** Enables authentication. There must be a user {@code root} with the role {@code root}. */
    public void enableAuth() {
        store.enableAuth();
    }

    /**
     * Writes membership and log, and puts the new member into the data directory. An existing one is kept beside it.
     *
     * @throws dev.quorate.api.storage.StorageException if the storage engine fails
     * @throws BootException if a directory cannot be renamed
     */
    public void finish(Identity identity) {
        write(identity, new LogEnd(index, TERM, List.of(), TERM, 0));
        commit();
    }

    /**
     * Like {@link #finish(Identity)}, but opens the new store again and has it checked before it replaces the old one.
     *
     * @param check throws if the content is wrong
     */
    @API(status = API.Status.INTERNAL)
    public <T> T finish(Identity identity, LogEnd end, Function<StoreContent, T> check) {
        write(identity, end);
        T outcome;
        try (StorageEngine result = provider.openReadOnly(made.store(provider.name()), Buckets.ALL)) {
            store.requireCopiedRows(result);
            outcome = check.apply(StoreContent.of(result));
        }
        commit();
        return outcome;
    }

    private void write(Identity identity, LogEnd end) {
        for (Member member : identity.members()) {
            store.add(Buckets.MEMBERS, MemberRecords.key(member.id()), MemberRecords.encode(member));
        }
        for (long id : identity.removed()) {
            store.add(Buckets.MEMBERS_REMOVED, MemberRecords.key(id), MemberRecords.REMOVED);
        }
        ConfState voters = ConfState.of(ids(identity, false), ids(identity, true));
        store.add(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(end.index()));
        store.add(Buckets.META, Buckets.TERM, Buckets.longBytes(end.term()));
        store.add(
                Buckets.META,
                Buckets.CONF_STATE,
                ConfStateRecord.of(voters.voters(), voters.learners()).encode());
        store.finish(end.index());
        writeLog(identity, voters, end);
    }

    private void commit() {
        locks.close(); // Windows renames no directory with an open file
        Ownership.giveNewMember(data, aside, null);
        DataDir.replaceMember(data, sourceLog, sourceVersion);
    }

    private static List<Long> ids(Identity identity, boolean learners) {
        return identity.members().stream()
                .filter(member -> member.learner() == learners)
                .map(Member::id)
                .toList();
    }

    private void writeLog(Identity identity, ConfState voters, LogEnd end) {
        Bytes membership = V2StoreRecord.encode(identity.members(), identity.removed(), "");
        WalOptions options = WalOptions.of(made.wal(), made.snap(), membership);
        try (Wal log = Wal.create(options, identity.memberId(), identity.clusterId())) {
            log.install(new Snapshot(new SnapshotMark(end.index(), end.term(), voters), membership));
            List<Entry> later = new ArrayList<>();
            for (long term : end.laterTerms()) {
                later.add(new Entry(term, end.index() + 1 + later.size(), EntryType.NORMAL, Bytes.EMPTY));
            }
            log.append(later, new HardState(end.currentTerm(), end.vote(), end.index()));
        }
    }

    /** Discards the new data unless {@link #finish} has returned. */
    @Override
    public void close() {
        try {
            store.close();
        } finally {
            release();
        }
    }

    private void release() {
        if (released) {
            return; // the directory may belong to another import by now
        }
        released = true;
        try (asideLock) {
            locks.close();
            if (!Files.exists(DataDir.keptMember(data))) { // otherwise the import is committed
                Folders.delete(aside.resolve("member"));
            }
        } catch (IOException e) {
            Logs.of(MemberImport.class).atWarn().setCause(e).log("failed to delete the lock file of the import");
        }
        deleteIfEmpty(aside);
        if (!dataExisted) {
            deleteIfEmpty(data);
        }
    }

    private static void deleteIfEmpty(Path folder) {
        try {
            Files.deleteIfExists(folder);
        } catch (IOException e) {
            // it holds the new member, or the files of another import
        }
    }
}
