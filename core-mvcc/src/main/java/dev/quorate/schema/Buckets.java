/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Buckets of the store, and the fixed keys in them.
 *
 * <p>The numbers are part of the on-disk format and must never change. Source: etcd v3.7.1,
 * {@code server/storage/schema/bucket.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Buckets {
    /** Key-value records by revision ({@link RevisionKeys}). */
    public static final Bucket KEY = new Bucket("key", 1);

    /** Metadata of the store, such as the applied index: see the constants below. */
    public static final Bucket META = new Bucket("meta", 2);

    /** Leases by id ({@link LeaseRecord}). */
    public static final Bucket LEASE = new Bucket("lease", 3);

    /** Alarms ({@link AlarmRecords}). */
    public static final Bucket ALARM = new Bucket("alarm", 4);

    /** Whether authentication is enabled, and the auth revision. */
    public static final Bucket AUTH = new Bucket("auth", 5);

    /** Users by name. */
    public static final Bucket AUTH_USERS = new Bucket("authUsers", 6);

    /** Roles by name. */
    public static final Bucket AUTH_ROLES = new Bucket("authRoles", 7);

    /** Cluster version and downgrade. */
    public static final Bucket CLUSTER = new Bucket("cluster", 8);

    /** Members by id ({@link MemberRecords}). */
    public static final Bucket MEMBERS = new Bucket("members", 9);

    /** Ids of removed members. */
    public static final Bucket MEMBERS_REMOVED = new Bucket("members_removed", 10);

    /** All buckets, sorted by name like in a bbolt file. */
    public static final List<Bucket> ALL =
            List.of(ALARM, AUTH, AUTH_ROLES, AUTH_USERS, CLUSTER, KEY, LEASE, MEMBERS, MEMBERS_REMOVED, META);

    /** Key in {@link #META}: index of the last applied entry, a big-endian long. */
    public static final Bytes CONSISTENT_INDEX = Bytes.utf8("consistent_index");

    /** Key in {@link #META}: term of that entry, a big-endian long; absent while it is 0. */
    public static final Bytes TERM = Bytes.utf8("term");

    /** Key in {@link #META}: a {@link ConfStateRecord}. */
    public static final Bytes CONF_STATE = Bytes.utf8("confState");

    /** Key in {@link #META}: version of the storage schema as text. */
    public static final Bytes STORAGE_VERSION = Bytes.utf8("storageVersion");

    /** Key in {@link #META}: revision of the last scheduled compaction, encoded by {@link RevisionKeys}. */
    public static final Bytes SCHEDULED_COMPACT_REVISION = Bytes.utf8("scheduledCompactRev");

    /** Key in {@link #META}: revision of the last finished compaction, encoded by {@link RevisionKeys}. */
    public static final Bytes FINISHED_COMPACT_REVISION = Bytes.utf8("finishedCompactRev");

    /** Key in {@link #AUTH}: one byte, 1 if authentication is enabled. */
    public static final Bytes AUTH_ENABLED = Bytes.utf8("authEnabled");

    /** Key in {@link #AUTH}: auth revision, a big-endian long. */
    public static final Bytes AUTH_REVISION = Bytes.utf8("authRevision");

    /** Key in {@link #CLUSTER}: cluster version as text. */
    public static final Bytes CLUSTER_VERSION = Bytes.utf8("clusterVersion");

    /** Key in {@link #CLUSTER}: a {@link DowngradeRecord}. */
    public static final Bytes DOWNGRADE = Bytes.utf8("downgrade");

    /** Longest key of a row in etcd's file format, and so the longest name of a user or a role. */
    public static final int KEY_BYTES_MAX = 32_768;

    private Buckets() {}

    /**
     * Encodes a number as eight bytes, the format of {@link #CONSISTENT_INDEX}, {@link #TERM} and lease ids.
     *
     * @return big-endian bytes
     */
    public static Bytes longBytes(long value) {
        byte[] bytes = new byte[Long.BYTES];
        for (int i = 0; i < Long.BYTES; i++) {
            bytes[i] = (byte) (value >>> (56 - 8 * i));
        }
        return Bytes.wrap(bytes);
    }

    /**
     * Decodes a number that {@link #longBytes} encoded.
     *
     * @param bytes eight bytes
     * @throws IllegalArgumentException if the length is not eight
     */
    public static long longValue(Bytes bytes) {
        if (bytes.length() != Long.BYTES) {
            throw new IllegalArgumentException("expected 8 bytes, but got " + bytes.length());
        }
        long value = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            value = value << 8 | (bytes.at(i) & 0xFF);
        }
        return value;
    }
}
