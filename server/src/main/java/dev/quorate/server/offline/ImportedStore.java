/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Permission;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.raft.spi.Entry;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import dev.quorate.server.datadir.StorageEngines;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Store that is filled from a store of etcd, from its log and with further rows. Not thread-safe. */
@API(status = API.Status.INTERNAL)
public final class ImportedStore implements AutoCloseable {
    private static final int BATCH_BYTES = 1 << 20;
    private static final List<Bucket> COPIED =
            List.of(Buckets.KEY, Buckets.LEASE, Buckets.ALARM, Buckets.AUTH, Buckets.AUTH_USERS, Buckets.AUTH_ROLES);
    private static final List<Bytes> COPIED_META =
            List.of(Buckets.SCHEDULED_COMPACT_REVISION, Buckets.FINISHED_COMPACT_REVISION);

    private final StorageEngine engine;
    private final WriteBatch batch = new WriteBatch();
    private long mark;
    private @Nullable Path source;
    private List<Bucket> unchanged = COPIED; // buckets that must still have each row of the source
    private boolean closed;

    ImportedStore(StorageEngine engine) {
        this.engine = engine;
    }

    /** Returns a store that creates no file, for a dry run. */
    public static ImportedStore inMemory() {
        return new ImportedStore(StorageEngines.named("memory").open(Path.of(""), Buckets.ALL));
    }

    /**
     * Copies keys, leases, alarms, users and roles from a store of etcd.
     *
     * @return the applied index of that store; 0 if it has none
     */
    public long copy(Path database) {
        source = database;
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

    /**
     * Applies log entries with commands of the v3 API.
     *
     * @throws IllegalArgumentException if only etcd can apply one of them
     */
    public void apply(List<Entry> entries, Clock clock) {
        if (!entries.isEmpty()) {
            write();
            PendingCommands.apply(engine, entries, clock);
            mark = entries.getLast().index();
            unchanged = List.of(Buckets.KEY); // only a running member removes compacted rows
        }
    }

    /** Returns the present content. Reads all keys. */
    public StoreContent content() {
        write();
        return StoreContent.of(engine);
    }

    /** Stores a key at its mod revision, as the change with the given number within that revision. */
    public void put(KeyValue pair, long sub) {
        add(Buckets.KEY, RevisionKeys.of(pair.modRevision(), sub), pair.encode());
    }

    /** Grants a lease. Its TTL begins when a leader is elected. */
    public void grant(long id, long ttlSeconds) {
        add(Buckets.LEASE, LeaseRecord.key(id), new LeaseRecord(id, ttlSeconds, 0).encode());
    }

    /** Adds a user with the bcrypt hash of a password. */
    public void user(String name, String passwordHash, List<String> roles) {
        List<Bytes> granted = roles.stream().sorted().map(Bytes::utf8).toList();
        UserRecord user = new UserRecord(Bytes.utf8(name), Bytes.utf8(passwordHash), granted, null);
        add(Buckets.AUTH_USERS, keyOf("user", name), user.encode());
    }

    /** Adds a role. The permissions are sorted by first key. */
    public void role(String name, List<Permission> permissions) {
        add(Buckets.AUTH_ROLES, keyOf("role", name), new RoleRecord(Bytes.utf8(name), permissions).encode());
    }

    private static Bytes keyOf(String kind, String name) {
        Bytes key = Bytes.utf8(name);
        if (key.length() > Buckets.KEY_BYTES_MAX) {
            throw new IllegalArgumentException("the name of the " + kind + " \"" + name.substring(0, 20) + "...\" has "
                    + key.length() + " bytes, the limit is " + Buckets.KEY_BYTES_MAX
                    + ": save a snapshot, and delete the " + kind + " first");
        }
        return key;
    }

    /** Enables authentication. There must be a user {@code root} with the role {@code root}. */
    public void enableAuth() {
        write();
        Bytes revision = engine.get(Buckets.AUTH, Buckets.AUTH_REVISION);
        long next = Math.max(2, revision == null ? 0 : Buckets.longValue(revision) + 1);
        add(Buckets.AUTH, Buckets.AUTH_ENABLED, Bytes.wrap(new byte[] {1}));
        add(Buckets.AUTH, Buckets.AUTH_REVISION, Buckets.longBytes(next));
        unchanged =
                unchanged.stream().filter(each -> !each.equals(Buckets.AUTH)).toList();
    }

    void add(Bucket bucket, Bytes key, Bytes value) {
        batch.put(bucket, key, value);
        if (batch.sizeBytes() >= BATCH_BYTES) {
            write();
        }
    }

    private void write() {
        if (batch.size() > 0) {
            engine.write(batch, mark);
            batch.clear();
        }
    }

    /** Makes all rows durable, with an applied index, and closes the store. */
    void finish(long index) {
        engine.write(batch, index);
        engine.flush();
        close();
    }

    /**
     * Checks that a store has the rows that were copied, apart from those that later commands may have changed.
     *
     * @throws StorageException if a row is missing or differs
     */
    void requireCopiedRows(StorageEngine result) {
        Path database = source;
        if (database != null) {
            try (SnapshotFile file = SnapshotFormats.find().open(database)) {
                unchanged.stream()
                        .filter(bucket -> file.buckets().contains(bucket.name()))
                        .forEach(bucket -> requireRows(file, bucket, result));
            }
        }
    }

    private static void requireRows(SnapshotFile file, Bucket bucket, StorageEngine result) {
        try (Cursor rows = file.scan(bucket.name())) {
            while (rows.next()) {
                if (!rows.value().equals(result.get(bucket, rows.key()))) {
                    throw new StorageException(
                            "the new store lacks a row of bucket " + bucket.name() + "; the old data is unchanged",
                            null);
                }
            }
        }
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            engine.close();
        }
    }
}
