/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.mvcc.LeaseAttachments;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Keys, leases, users and roles of a store as a member would serve them. Valid while the store is open. */
@API(status = API.Status.INTERNAL)
public final class StoreContent {
    private final StorageEngine engine;
    private final MvccStore keys;
    private final Set<Long> leases;
    private final Set<String> users;
    private final Set<String> roles;
    private final boolean authEnabled;

    private StoreContent(StorageEngine engine) {
        this.engine = engine;
        keys = MvccStore.open(engine, LeaseAttachments.NONE);
        leases = names(engine, Buckets.LEASE, Buckets::longValue);
        users = names(engine, Buckets.AUTH_USERS, Bytes::toUtf8);
        roles = names(engine, Buckets.AUTH_ROLES, Bytes::toUtf8);
        authEnabled = Bytes.wrap(new byte[] {1}).equals(engine.get(Buckets.AUTH, Buckets.AUTH_ENABLED));
    }

    static StoreContent of(StorageEngine engine) {
        return new StoreContent(engine);
    }

    private static <T> Set<T> names(StorageEngine engine, Bucket bucket, Function<Bytes, T> decode) {
        Set<T> names = new HashSet<>();
        try (Cursor rows = engine.scan(bucket, Bytes.EMPTY, null, false)) {
            while (rows.next()) {
                names.add(decode.apply(rows.key()));
            }
        }
        return Set.copyOf(names);
    }

    /** Returns the current revision; 1 if no key was ever written. */
    public long revision() {
        return keys.revision();
    }

    /** Returns the number of keys at the current revision. */
    public long keyCount() {
        return keys.count(KeyRange.prefix(Bytes.EMPTY));
    }

    /** Returns a key at the current revision; null if it does not exist. */
    public @Nullable KeyValue get(Bytes key) {
        RangeResponse found = keys.range(RangeRequest.of(key));
        return found.count() == 0 ? null : found.kvs().get(0);
    }

    /** Returns the hash that {@code endpoint hashkv} prints. Reads all records. */
    public long hash() {
        return Integer.toUnsignedLong(keys.hashKv(0).hash());
    }

    /** Returns the ids of the leases. */
    public Set<Long> leases() {
        return leases;
    }

    /** Returns whether clients must log in. */
    public boolean authEnabled() {
        return authEnabled;
    }

    /** Returns the names of the users. */
    public Set<String> users() {
        return users;
    }

    /** Returns the sorted names of the users who may read or write a range that passes a test. */
    public List<String> usersWith(Predicate<KeyRange> test) {
        List<String> found = new ArrayList<>();
        try (Cursor rows = engine.scan(Buckets.AUTH_USERS, Bytes.EMPTY, null, false)) {
            while (rows.next()) {
                if (UserRecord.decode(rows.value()).roles().stream().anyMatch(role -> grants(role, test))) {
                    found.add(rows.key().toUtf8());
                }
            }
        }
        return found;
    }

    private boolean grants(Bytes role, Predicate<KeyRange> test) {
        if (role.equals(Bytes.utf8("root"))) {
            return test.test(KeyRange.prefix(Bytes.EMPTY));
        }
        Bytes row = engine.get(Buckets.AUTH_ROLES, role);
        return row != null && RoleRecord.decode(row).permissions().stream().anyMatch(each -> test.test(each.range()));
    }

    /** Returns the names of the roles. */
    public Set<String> roles() {
        return roles;
    }
}
