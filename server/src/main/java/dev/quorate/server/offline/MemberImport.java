/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.Permission;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import dev.quorate.schema.V2StoreRecord;
import dev.quorate.server.boot.DataDir;
import dev.quorate.server.boot.StorageEngines;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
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
@API(status = API.Status.EXPERIMENTAL)
public final class MemberImport implements AutoCloseable {
    private static final int BATCH_BYTES = 1 << 20;
    private static final long TERM = 1;
    private static final List<Bucket> COPIED =
            List.of(Buckets.KEY, Buckets.LEASE, Buckets.ALARM, Buckets.AUTH, Buckets.AUTH_USERS, Buckets.AUTH_ROLES);
    private static final List<Bytes> COPIED_META =
            List.of(Buckets.SCHEDULED_COMPACT_REVISION, Buckets.FINISHED_COMPACT_REVISION);

    private final Path data;
    private final Path aside;
    private final DataDir made;
    private final StorageEngine engine;
    private final long index;
    private final WriteBatch batch = new WriteBatch();
    private boolean engineClosed;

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

    private MemberImport(Path data, Path aside, StorageEngineProvider provider, long index) {
        this.data = data;
        this.aside = aside;
        this.index = index;
        this.made = DataDir.open(aside, null);
        try {
            this.engine = provider.open(made.store(provider.name()), Buckets.ALL);
        } catch (RuntimeException e) {
            made.close();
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
     * @throws dev.quorate.server.boot.BootException if the directory cannot be written
     */
    public static MemberImport create(Path data, String storage, long index) {
        StorageEngineProvider provider = StorageEngines.named(storage);
        if (!provider.durable()) {
            throw new IllegalArgumentException("storage " + storage + " does not persist data: select another engine");
        }
        Path kept = DataDir.keptMember(data);
        if (Files.exists(kept) && Files.exists(data.resolve("member"))) {
            throw new IllegalArgumentException(kept + " exists: the member was migrated before");
        }
        Path aside = DataDir.newMember(data);
        if (Files.exists(aside)) { // left by a process that was killed
            DataDir.open(aside, null).close(); // fails if another process writes there
            Folders.delete(aside);
        }
        return new MemberImport(data, aside, provider, index);
    }

    /**
     * Checks that no process uses a Raft log.
     *
     * @param log directory of the log
     * @throws IllegalArgumentException if one does
     */
    public static void requireStopped(Path log) {
        try (Stream<Path> files = Files.list(log)) {
            Optional<Path> newest =
                    files.filter(file -> file.toString().endsWith(".wal")).max(Comparator.naturalOrder());
            if (newest.isPresent() && !isFree(newest.get())) {
                throw new IllegalArgumentException(
                        "the log in " + log + " is in use by another process: stop the member first");
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the log in " + log, e);
        }
    }

    /**
     * Returns whether a data directory was written by etcd 3.5 or earlier. Later versions have no v2 keys, and Quorate
     * keeps them in its v3 store.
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
        try (SnapshotFile file = SnapshotFormats.find()
                .open(data.resolve("member").resolve("snap").resolve("db"))) {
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

    private static boolean isFree(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return channel.tryLock(0, Long.MAX_VALUE, true) != null;
        } catch (OverlappingFileLockException e) {
            return false; // locked by a member in this JVM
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
        long applied = 0;
        try (SnapshotFile file = SnapshotFormats.find().open(database)) {
            for (Bucket bucket : COPIED) {
                if (file.buckets().contains(bucket.name())) {
                    copy(file, bucket);
                }
            }
            if (file.buckets().contains(Buckets.META.name())) {
                try (Cursor rows = file.scan(Buckets.META.name())) {
                    while (rows.next()) {
                        if (COPIED_META.contains(rows.key())) {
                            add(Buckets.META, rows.key(), rows.value());
                        } else if (rows.key().equals(Buckets.CONSISTENT_INDEX)) {
                            applied = Buckets.longValue(rows.value());
                        }
                    }
                }
            }
        }
        return applied;
    }

    private void copy(SnapshotFile file, Bucket bucket) {
        try (Cursor rows = file.scan(bucket.name())) {
            while (rows.next()) {
                add(bucket, rows.key(), rows.value());
            }
        }
    }

    private void add(Bucket bucket, Bytes key, Bytes value) {
        batch.put(bucket, key, value);
        if (batch.sizeBytes() >= BATCH_BYTES) {
            write();
        }
    }

    private void write() {
        engine.write(batch, index);
        batch.clear();
    }

    /**
     * Stores a key at its mod revision. Replaces a record with the same revision.
     *
     * @param pair the key with its revisions
     */
    public void put(KeyValue pair) {
        add(Buckets.KEY, RevisionKeys.of(pair.modRevision(), 0), pair.encode());
    }

    /**
     * Grants a lease.
     *
     * @param id id of the lease
     * @param ttlSeconds its TTL, which begins when a leader is elected
     */
    public void grant(long id, long ttlSeconds) {
        add(Buckets.LEASE, LeaseRecord.key(id), new LeaseRecord(id, ttlSeconds, 0).encode());
    }

    /**
     * Adds a user.
     *
     * @param name the name
     * @param passwordHash bcrypt hash of the password
     * @param roles names of the roles
     */
    public void user(String name, String passwordHash, List<String> roles) {
        List<Bytes> granted = roles.stream().sorted().map(Bytes::utf8).toList();
        UserRecord user = new UserRecord(Bytes.utf8(name), Bytes.utf8(passwordHash), granted, null);
        add(Buckets.AUTH_USERS, user.name(), user.encode());
    }

    /**
     * Adds a role.
     *
     * @param name the name
     * @param permissions permissions, sorted by first key
     */
    public void role(String name, List<Permission> permissions) {
        add(Buckets.AUTH_ROLES, Bytes.utf8(name), new RoleRecord(Bytes.utf8(name), permissions).encode());
    }

    /** Enables authentication. There must be a user {@code root} with the role {@code root}. */
    public void enableAuth() {
        add(Buckets.AUTH, Buckets.AUTH_ENABLED, Bytes.wrap(new byte[] {1}));
        add(Buckets.AUTH, Buckets.AUTH_REVISION, Buckets.longBytes(2));
    }

    /**
     * Writes membership and log, and puts the new member into the data directory. An existing one is kept beside it.
     *
     * @param identity identity of the member
     * @throws dev.quorate.api.storage.StorageException if the storage engine fails
     * @throws dev.quorate.server.boot.BootException if a directory cannot be renamed
     */
    public void finish(Identity identity) {
        for (Member member : identity.members()) {
            add(Buckets.MEMBERS, MemberRecords.key(member.id()), MemberRecords.encode(member));
        }
        for (long id : identity.removed()) {
            add(Buckets.MEMBERS_REMOVED, MemberRecords.key(id), MemberRecords.REMOVED);
        }
        ConfState voters = ConfState.of(ids(identity, false), ids(identity, true));
        add(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(index));
        add(Buckets.META, Buckets.TERM, Buckets.longBytes(TERM));
        add(
                Buckets.META,
                Buckets.CONF_STATE,
                ConfStateRecord.of(voters.voters(), voters.learners()).encode());
        write();
        engine.flush();
        engineClosed = true;
        engine.close();
        writeLog(identity, voters);
        made.close();
        DataDir.replaceMember(data);
    }

    private static List<Long> ids(Identity identity, boolean learners) {
        return identity.members().stream()
                .filter(member -> member.learner() == learners)
                .map(Member::id)
                .toList();
    }

    private void writeLog(Identity identity, ConfState voters) {
        Bytes membership = V2StoreRecord.encode(identity.members(), identity.removed(), "");
        WalOptions options = WalOptions.of(made.wal(), made.snap(), membership);
        try (Wal log = Wal.create(options, identity.memberId(), identity.clusterId())) {
            log.install(new Snapshot(new SnapshotMark(index, TERM, voters), membership));
        }
    }

    /** Discards the new data unless {@link #finish} has returned. */
    @Override
    public void close() {
        try {
            if (!engineClosed) {
                engine.close();
            }
        } finally {
            made.close();
            if (Files.exists(data.resolve("member")) || !Files.exists(DataDir.keptMember(data))) {
                Folders.delete(aside);
            }
        }
    }
}
