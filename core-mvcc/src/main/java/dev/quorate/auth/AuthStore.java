/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Users and roles of the cluster. Each command has the same effect as in etcd and stores the same rows.
 *
 * <p>Confined to the apply thread, except {@link #state} and {@link #tokens}. Source: etcd v3.7.1,
 * {@code server/auth/store.go}.
 */
@API(status = API.Status.INTERNAL)
public final class AuthStore implements AuthCommand.Target {
    private static final Bytes ROOT = AuthState.ROOT;
    private static final Bytes ON = Bytes.wrap(new byte[] {1});
    private static final Bytes OFF = Bytes.wrap(new byte[] {0});
    private static final Comparator<Permission> BY_KEY =
            Comparator.comparing(permission -> permission.range().key());

    private final SimpleTokens tokens;

    /** Written by the apply thread, before reads see the changes of keys that follow in the log. */
    private volatile AuthState state;

    private volatile long nextRevisionMin; // 0 unless the log can lose entries
    private volatile long tokenRevisionMin;

    /**
     * Reads users and roles from storage.
     *
     * @param tokens receives the tokens of logins
     */
    public AuthStore(StorageReader rows, SimpleTokens tokens) {
        this.tokens = tokens;
        state = read(rows);
    }

    /**
     * Replaces users and roles by the stored ones. Invalidates all tokens, since the skipped log entries may have done
     * so.
     */
    public void reload(StorageReader rows) {
        state = read(rows);
        tokens.beginReplay();
    }

    private static AuthState read(StorageReader rows) {
        TreeMap<Bytes, UserRecord> users = new TreeMap<>();
        TreeMap<Bytes, RoleRecord> roles = new TreeMap<>();
        scan(rows, Buckets.AUTH_USERS, row -> {
            UserRecord user = UserRecord.decode(row.value());
            users.put(user.name(), user);
        });
        scan(rows, Buckets.AUTH_ROLES, row -> {
            RoleRecord role = RoleRecord.decode(row.value());
            roles.put(role.name(), role);
        });
        Bytes revision = rows.get(Buckets.AUTH, Buckets.AUTH_REVISION);
        return new AuthState(
                ON.equals(rows.get(Buckets.AUTH, Buckets.AUTH_ENABLED)),
                revision == null ? 0 : Buckets.longValue(revision),
                users,
                roles);
    }

    /**
     * Returns the current users and roles. Thread-safe.
     *
     * @return the state after the last applied command
     */
    public AuthState state() {
        return state;
    }

    /** Returns the tokens of logged-in users. Thread-safe. */
    public SimpleTokens tokens() {
        return tokens;
    }

    private static void scan(StorageReader rows, Bucket bucket, Consumer<Cursor> each) {
        try (Cursor cursor = rows.scan(bucket, Bytes.EMPTY, null, false)) {
            while (cursor.next()) {
                each.accept(cursor);
            }
        }
    }

    /**
     * Stores the initial auth revision of a new cluster, as etcd does at start-up.
     *
     * @param batch receives the row
     */
    public void begin(WriteBatch batch) {
        if (state.revision() == 0) {
            commitRevision(batch);
        }
    }

    /** Raises the auth revision to at least a number, which outdates all JWTs. */
    public void raiseRevision(long least, WriteBatch batch) {
        state = state.withRevision(Math.max(state.revision(), least - 1));
        commitRevision(batch);
    }

    /**
     * Sets the minimum auth revision of the next change of users or roles, so that the change reuses no revision that a
     * shared log has lost. Current JWTs stay valid until that change.
     */
    public void skipTo(long revision) {
        nextRevisionMin = revision;
    }

    /** Returns whether an auth revision above the current one may be from lost entries. Thread-safe. */
    public boolean skipsRevisions() {
        return nextRevisionMin != 0;
    }

    /** Revokes the JWTs below an auth revision. Unlike outdated JWTs, they fail administrative calls too. */
    public void revokeBelow(long revision) {
        tokenRevisionMin = revision;
    }

    /** Returns whether the JWTs of an auth revision are revoked. Thread-safe. */
    public boolean isRevoked(long revision) {
        return Long.compareUnsigned(revision, tokenRevisionMin) < 0;
    }

    private void commitRevision(WriteBatch batch) {
        state = state.withRevision(Math.max(state.revision() + 1, nextRevisionMin));
        batch.put(Buckets.AUTH, Buckets.AUTH_REVISION, Buckets.longBytes(state.revision()));
    }

    private void put(UserRecord user, WriteBatch batch) {
        state = state.with(user);
        NamedRows.put(batch, Buckets.AUTH_USERS, user.name(), user.encode());
    }

    private void put(RoleRecord role, WriteBatch batch) {
        state = state.with(role);
        NamedRows.put(batch, Buckets.AUTH_ROLES, role.name(), role.encode());
    }

    private static <T> T found(@Nullable T value, EtcdError otherwise) {
        if (value == null) {
            throw otherwise.exception();
        }
        return value;
    }

    private static void refuseIf(boolean refused, EtcdError reason) {
        if (refused) {
            throw reason.exception();
        }
    }

    @Override
    public void enable(WriteBatch batch) {
        if (state.enabled()) {
            return;
        }
        UserRecord root = found(state.users().get(ROOT), EtcdError.ROOT_USER_NOT_EXIST);
        refuseIf(!root.roles().contains(ROOT), EtcdError.ROOT_ROLE_NOT_EXIST);
        state = state.withEnabled(true);
        batch.put(Buckets.AUTH, Buckets.AUTH_ENABLED, ON);
    }

    @Override
    public void disable(WriteBatch batch) {
        if (state.enabled()) {
            state = state.withEnabled(false);
            batch.put(Buckets.AUTH, Buckets.AUTH_ENABLED, OFF);
            commitRevision(batch);
            tokens.clear();
        }
    }

    /**
     * Creates a token for a login. The member that proposed the command has checked the password.
     *
     * @param index index of the log entry
     * @param nowNanos the current monotonic time
     * @return the token, the same on all members
     * @throws dev.quorate.api.error.EtcdException {@code AUTH_NOT_ENABLED}, or {@code AUTH_FAILED} if the user was
     *     deleted or lost its password
     */
    public String authenticate(Command.Authenticate command, long index, long nowNanos) {
        refuseIf(!state.enabled(), EtcdError.AUTH_NOT_ENABLED);
        UserRecord user = found(state.users().get(command.name()), EtcdError.AUTH_FAILED);
        refuseIf(UserRecord.hasNoPassword(user.options()), EtcdError.AUTH_FAILED);
        // When etcd applies an entry, its consistent index is still that of the entry before.
        String token = command.simpleToken().toUtf8() + "." + Long.toUnsignedString(index - 1);
        tokens.add(token, command.name(), index, nowNanos);
        return token;
    }

    @Override
    public void add(AuthCommand.UserAdd command, WriteBatch batch) {
        refuseIf(command.name().isEmpty(), EtcdError.USER_EMPTY);
        refuseIf(state.users().containsKey(command.name()), EtcdError.USER_ALREADY_EXIST);
        Bytes options = command.options() == null ? Bytes.EMPTY : command.options();
        put(new UserRecord(command.name(), hash(options, command.hashedPassword()), List.of(), options), batch);
        commitRevision(batch);
    }

    /**
     * Returns the password hash to store. Members before etcd 3.5 replicate the password itself, and each member
     * creates a different hash. In that case no hash is stored, and no password matches.
     */
    private static Bytes hash(@Nullable Bytes options, Bytes base64) {
        if (UserRecord.hasNoPassword(options)) {
            return Bytes.EMPTY;
        }
        refuseIf(base64.length() % 4 != 0, EtcdError.NO_PASSWORD_USER);
        try {
            return Bytes.wrap(Base64.getDecoder().decode(base64.toArray()));
        } catch (IllegalArgumentException e) {
            throw EtcdError.NO_PASSWORD_USER.exception();
        }
    }

    @Override
    public void delete(AuthCommand.UserDelete command, WriteBatch batch) {
        refuseIf(state.enabled() && command.name().equals(ROOT), EtcdError.INVALID_AUTH_MGMT);
        found(state.users().get(command.name()), EtcdError.USER_NOT_FOUND);
        state = state.withoutUser(command.name());
        NamedRows.delete(batch, Buckets.AUTH_USERS, command.name());
        commitRevision(batch);
        tokens.removeAllOf(command.name());
    }

    @Override
    public void changePassword(AuthCommand.UserChangePassword command, WriteBatch batch) {
        UserRecord user = found(state.users().get(command.name()), EtcdError.USER_NOT_FOUND);
        Bytes password = hash(user.options(), command.hashedPassword());
        put(new UserRecord(user.name(), password, user.roles(), user.options()), batch);
        commitRevision(batch);
        tokens.removeAllOf(user.name());
    }

    @Override
    public void grantRole(AuthCommand.UserGrantRole command, WriteBatch batch) {
        UserRecord user = found(state.users().get(command.user()), EtcdError.USER_NOT_FOUND);
        refuseIf(!command.role().equals(ROOT) && !state.roles().containsKey(command.role()), EtcdError.ROLE_NOT_FOUND);
        if (user.roles().contains(command.role())) {
            return;
        }
        List<Bytes> granted = new ArrayList<>(user.roles());
        granted.add(command.role());
        Collections.sort(granted);
        put(user.withRoles(granted), batch);
        commitRevision(batch);
    }

    @Override
    public void revokeRole(AuthCommand.UserRevokeRole command, WriteBatch batch) {
        boolean root = command.user().equals(ROOT) && command.role().equals(ROOT);
        refuseIf(state.enabled() && root, EtcdError.INVALID_AUTH_MGMT);
        UserRecord user = found(state.users().get(command.user()), EtcdError.USER_NOT_FOUND);
        refuseIf(!user.roles().contains(command.role()), EtcdError.ROLE_NOT_GRANTED);
        put(without(user, command.role()), batch);
        commitRevision(batch);
    }

    private static UserRecord without(UserRecord user, Bytes role) {
        return user.withRoles(
                user.roles().stream().filter(other -> !other.equals(role)).toList());
    }

    @Override
    public void add(AuthCommand.RoleAdd command, WriteBatch batch) {
        refuseIf(command.name().isEmpty(), EtcdError.ROLE_EMPTY);
        refuseIf(state.roles().containsKey(command.name()), EtcdError.ROLE_ALREADY_EXIST);
        put(new RoleRecord(command.name(), List.of()), batch);
        commitRevision(batch);
    }

    @Override
    public void delete(AuthCommand.RoleDelete command, WriteBatch batch) {
        refuseIf(state.enabled() && command.name().equals(ROOT), EtcdError.INVALID_AUTH_MGMT);
        found(state.roles().get(command.name()), EtcdError.ROLE_NOT_FOUND);
        state = state.withoutRole(command.name());
        NamedRows.delete(batch, Buckets.AUTH_ROLES, command.name());
        for (UserRecord user : List.copyOf(state.users().values())) {
            if (user.roles().contains(command.name())) {
                put(without(user, command.name()), batch);
            }
        }
        commitRevision(batch);
    }

    /**
     * Replaces a permission only if the new one has the same range as the first permission with that start key.
     * Otherwise the role keeps both, as in etcd.
     */
    @Override
    public void grantPermission(AuthCommand.RoleGrantPermission command, WriteBatch batch) {
        Permission granted = found(command.permission(), EtcdError.PERMISSION_NOT_GIVEN);
        refuseIf(granted.range().key().isEmpty() || granted.range().isEmpty(), EtcdError.INVALID_AUTH_MGMT);
        RoleRecord role = found(state.roles().get(command.role()), EtcdError.ROLE_NOT_FOUND);
        List<Permission> permissions = new ArrayList<>(role.permissions());
        int at = 0;
        while (at < permissions.size() && BY_KEY.compare(permissions.get(at), granted) < 0) {
            at++;
        }
        if (at < permissions.size() && permissions.get(at).range().equals(granted.range())) {
            permissions.set(at, granted);
        } else {
            permissions = PermissionOrder.add(permissions, granted);
        }
        put(new RoleRecord(role.name(), permissions), batch);
        commitRevision(batch);
    }

    @Override
    public void revokePermission(AuthCommand.RoleRevokePermission command, WriteBatch batch) {
        RoleRecord role = found(state.roles().get(command.role()), EtcdError.ROLE_NOT_FOUND);
        KeyRange revoked = new KeyRange(command.key(), command.end());
        List<Permission> left = role.permissions().stream()
                .filter(permission -> !permission.range().equals(revoked))
                .toList();
        refuseIf(left.size() == role.permissions().size(), EtcdError.PERMISSION_NOT_GRANTED);
        put(new RoleRecord(role.name(), left), batch);
        commitRevision(batch);
    }
}
