/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Users, roles and permissions at one auth revision. Immutable and thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/auth/store.go}, {@code server/auth/range_perm_cache.go}.
 */
@API(status = API.Status.INTERNAL)
public final class AuthState {
    static final Bytes ROOT = Bytes.utf8("root");

    private final boolean enabled;
    private final long revision;
    private final SortedMap<Bytes, UserRecord> users;
    private final SortedMap<Bytes, RoleRecord> roles;

    /** Readable and writable ranges by user, computed when they are first needed. */
    private final Map<Bytes, Access> accessByUser = new ConcurrentHashMap<>();

    private record Access(PermittedRanges readable, PermittedRanges writable) {}

    /** The maps must not be changed afterwards. */
    AuthState(boolean enabled, long revision, SortedMap<Bytes, UserRecord> users, SortedMap<Bytes, RoleRecord> roles) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = users;
        this.roles = roles;
    }

    AuthState withEnabled(boolean value) {
        return new AuthState(value, revision, users, roles);
    }

    AuthState withRevision(long value) {
        return new AuthState(enabled, value, users, roles);
    }

    AuthState with(UserRecord user) {
        TreeMap<Bytes, UserRecord> changed = new TreeMap<>(users);
        changed.put(user.name(), user);
        return new AuthState(enabled, revision, changed, roles);
    }

    AuthState withoutUser(Bytes name) {
        TreeMap<Bytes, UserRecord> changed = new TreeMap<>(users);
        changed.remove(name);
        return new AuthState(enabled, revision, changed, roles);
    }

    AuthState with(RoleRecord role) {
        TreeMap<Bytes, RoleRecord> changed = new TreeMap<>(roles);
        changed.put(role.name(), role);
        return new AuthState(enabled, revision, users, changed);
    }

    AuthState withoutRole(Bytes name) {
        TreeMap<Bytes, RoleRecord> changed = new TreeMap<>(roles);
        changed.remove(name);
        return new AuthState(enabled, revision, users, changed);
    }

    /**
     * Returns whether requests need a user.
     *
     * @return true if authentication is enabled
     */
    public boolean enabled() {
        return enabled;
    }

    /**
     * Returns the auth revision.
     *
     * @return the revision, which grows with each change
     */
    public long revision() {
        return revision;
    }

    /**
     * Returns the users.
     *
     * @return users by name
     */
    public SortedMap<Bytes, UserRecord> users() {
        return Collections.unmodifiableSortedMap(users);
    }

    /**
     * Returns the roles.
     *
     * @return roles by name
     */
    public SortedMap<Bytes, RoleRecord> roles() {
        return Collections.unmodifiableSortedMap(roles);
    }

    /**
     * Returns whether a user has a role.
     *
     * @param user name of the user
     * @param role name of the role
     * @return false also if the user does not exist
     */
    public boolean hasRole(String user, Bytes role) {
        return hasRole(users.get(Bytes.utf8(user)), role);
    }

    private static boolean hasRole(@Nullable UserRecord user, Bytes role) {
        return user != null && user.roles().contains(role);
    }

    /**
     * Checks that the caller may execute administrative requests.
     *
     * @param caller user of the request
     * @throws dev.quorate.api.error.EtcdException if authentication is enabled and the caller lacks the role
     *     {@code root}
     */
    public void requireAdmin(Identity caller) {
        if (!enabled) {
            return;
        }
        if (caller.user().isEmpty()) {
            throw EtcdError.USER_EMPTY.exception();
        }
        UserRecord user = users.get(Bytes.utf8(caller.user()));
        if (user == null) {
            throw EtcdError.USER_NOT_FOUND.exception();
        }
        if (!hasRole(user, ROOT)) {
            throw EtcdError.PERMISSION_DENIED.exception();
        }
    }

    /**
     * Returns whether a caller has all permissions.
     *
     * @param caller user of the request
     * @return true if {@link #requireAdmin} would succeed
     */
    public boolean isAdmin(Identity caller) {
        return !enabled || hasRole(caller.user(), ROOT);
    }

    /**
     * Checks that the caller may access a range of keys.
     *
     * @param caller user of the request, and the auth revision at which the user was authenticated
     * @param write true for write access, false for read access
     * @throws dev.quorate.api.error.EtcdException if authentication is enabled and the caller lacks the permission
     */
    public void requirePermission(Identity caller, KeyRange range, boolean write) {
        if (!enabled) {
            return;
        }
        if (caller.revision() == 0) {
            throw EtcdError.USER_EMPTY.exception();
        }
        if (Long.compareUnsigned(caller.revision(), revision) < 0) {
            throw EtcdError.AUTH_OLD_REVISION.exception();
        }
        Bytes name = Bytes.utf8(caller.user());
        UserRecord user = users.get(name);
        if (user == null) {
            throw EtcdError.PERMISSION_DENIED.exception();
        }
        if (!hasRole(user, ROOT)) {
            Access access = accessByUser.computeIfAbsent(name, _ -> accessOf(user));
            if (!(write ? access.writable() : access.readable()).contain(range)) {
                throw EtcdError.PERMISSION_DENIED.exception();
            }
        }
    }

    private Access accessOf(UserRecord user) {
        PermittedRanges readable = new PermittedRanges();
        PermittedRanges writable = new PermittedRanges();
        for (Bytes name : user.roles()) {
            RoleRecord role = roles.get(name);
            for (Permission permission : role == null ? List.<Permission>of() : role.permissions()) {
                if (permission.permits(false)) {
                    readable.add(permission.range());
                }
                if (permission.permits(true)) {
                    writable.add(permission.range());
                }
            }
        }
        return new Access(readable, writable);
    }
}
