/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthNamesResponse;
import dev.quorate.api.model.AuthResponse;
import dev.quorate.api.model.AuthRoleGetResponse;
import dev.quorate.api.model.AuthStatusResponse;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.security.PasswordHasher;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.Identity;
import dev.quorate.member.access.Access;
import dev.quorate.member.access.Logins;
import dev.quorate.member.access.PasswordChecks;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Manages users and roles with the permissions of a caller. Changes are proposals. Queries are linearizable reads.
 * Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/v3_server.go}, {@code server/etcdserver/apply/auth.go}.
 */
@API(status = API.Status.INTERNAL)
public final class AuthService implements Auth {
    /** Encoded {@code authpb.UserAddOptions} with {@code no_password}. */
    private static final Bytes NO_PASSWORD = Bytes.wrap(new byte[] {8, 1});

    private static final Permission ALL_KEYS =
            new Permission(PermissionType.READWRITE, new KeyRange(Bytes.EMPTY, KeyRange.FROM_KEY));

    private final AuthStore auth;
    private final LinearizableReads reads;
    private final PasswordChecks passwords;
    private final Logins logins;
    private final Supplier<ResponseHeader> header;
    private final Access access;

    /** @param header returns a header with the current revision */
    AuthService(
            AuthStore auth,
            LinearizableReads reads,
            PasswordChecks passwords,
            Logins logins,
            Supplier<ResponseHeader> header,
            Access access) {
        this.auth = auth;
        this.reads = reads;
        this.passwords = passwords;
        this.logins = logins;
        this.header = header;
        this.access = access;
    }

    /** Returns the same service with the permissions of a caller. */
    public AuthService as(Access caller) {
        return new AuthService(auth, reads, passwords, logins, header, caller);
    }

    private CompletableFuture<AuthResponse> change(AuthCommand command) {
        return access.propose(command).thenApply(AuthResponse::new);
    }

    /** Reads users and roles. Like a command, the query sees all changes that were acknowledged before. */
    private <T> CompletableFuture<T> query(BiFunction<AuthState, Identity, T> query) {
        Supplier<Identity> reader = access.reader();
        return access.unlessOutvoted(() -> reads.read(
                true,
                () -> {
                    AuthState state = access.state();
                    return query.apply(state, state.enabled() ? reader.get() : Identity.NONE);
                },
                () -> true));
    }

    @Override
    public CompletableFuture<AuthResponse> enable() {
        return change(new AuthCommand.Enable());
    }

    @Override
    public CompletableFuture<AuthResponse> disable() {
        return change(new AuthCommand.Disable());
    }

    @Override
    public CompletableFuture<AuthStatusResponse> status() {
        return query((state, caller) -> statusOf(state));
    }

    @Override
    public CompletableFuture<AuthStatusResponse> localStatus() {
        return access.isSetBack()
                ? reads.confirm().thenApply(current -> statusOf(access.state()))
                : CompletableFuture.completedFuture(statusOf(auth.state()));
    }

    @Override
    public CompletableFuture<Void> checkCaller() {
        return access.asUser(() -> CompletableFuture.completedFuture(null));
    }

    private AuthStatusResponse statusOf(AuthState state) {
        return new AuthStatusResponse(header.get(), state.enabled(), state.revision());
    }

    @Override
    public CompletableFuture<AuthenticateResponse> authenticate(String name, String password) {
        Bytes user = Bytes.utf8(name);
        CompletableFuture<AuthenticateResponse> login =
                access.unlessOutvoted(() -> logins.logIn(access, user, Bytes.utf8(password), header));
        var _ = login.whenComplete((response, failure) -> access.countLogin(user, failure));
        return login;
    }

    @Override
    public CompletableFuture<AuthResponse> userAdd(AuthUserAddRequest request) {
        Bytes name = Bytes.utf8(request.name());
        if (name.length() > Buckets.KEY_BYTES_MAX) {
            return tooLong("user", name);
        }
        if (request.noPassword()) {
            return change(new AuthCommand.UserAdd(name, Bytes.EMPTY, NO_PASSWORD, Bytes.EMPTY));
        }
        return hash(name, request.password())
                .thenCompose(hash -> change(new AuthCommand.UserAdd(name, Bytes.EMPTY, Bytes.EMPTY, hash)));
    }

    /** Refuses a name that etcd's file format cannot store. etcd itself crashes when it applies such a request. */
    private static CompletableFuture<AuthResponse> tooLong(String kind, Bytes name) {
        return CompletableFuture.failedFuture(new EtcdException(
                StatusCode.INVALID_ARGUMENT,
                "etcdserver: " + kind + " name is too long: it has " + name.length() + " bytes, the limit is "
                        + Buckets.KEY_BYTES_MAX));
    }

    /** Returns the hash of a new password in Base64. Hashing is expensive, so permissions are checked before. */
    private CompletableFuture<Bytes> hash(Bytes user, String password) {
        Bytes plain = Bytes.utf8(password);
        return plain.length() > PasswordHasher.PASSWORD_BYTES_MAX
                ? CompletableFuture.failedFuture(EtcdError.PASSWORD_TOO_LONG.exception())
                : access.asAdmin(() -> passwords.hash(access.address(), user, plain))
                        .thenApply(hash -> Bytes.wrap(Base64.getEncoder().encode(hash.toArray())));
    }

    @Override
    public CompletableFuture<AuthResponse> userChangePassword(AuthUserChangePasswordRequest request) {
        Bytes name = Bytes.utf8(request.name());
        if (request.password().isEmpty()) {
            // etcd skips line breaks when it applies the entry, whereas Quorate's members refuse them.
            String base64 = request.hashedPassword().replace("\r", "").replace("\n", "");
            return change(new AuthCommand.UserChangePassword(name, Bytes.EMPTY, Bytes.utf8(base64)));
        }
        return hash(name, request.password())
                .thenCompose(hash -> change(new AuthCommand.UserChangePassword(name, Bytes.EMPTY, hash)));
    }

    @Override
    public CompletableFuture<AuthNamesResponse> userGet(String name) {
        return query((state, caller) -> {
            if (!name.equals(caller.user())) {
                state.requireAdmin(caller);
            }
            UserRecord user = found(state.users().get(Bytes.utf8(name)), EtcdError.USER_NOT_FOUND);
            return names(user.roles());
        });
    }

    private static <T> T found(@Nullable T value, EtcdError otherwise) {
        if (value == null) {
            throw otherwise.exception();
        }
        return value;
    }

    private AuthNamesResponse names(Collection<Bytes> names) {
        return new AuthNamesResponse(
                header.get(), names.stream().map(Bytes::toUtf8).toList());
    }

    @Override
    public CompletableFuture<AuthNamesResponse> userList() {
        return query((state, caller) -> {
            state.requireAdmin(caller);
            return names(state.users().keySet());
        });
    }

    @Override
    public CompletableFuture<AuthResponse> userDelete(String name) {
        return change(new AuthCommand.UserDelete(Bytes.utf8(name)));
    }

    @Override
    public CompletableFuture<AuthResponse> userGrantRole(String user, String role) {
        return change(new AuthCommand.UserGrantRole(Bytes.utf8(user), Bytes.utf8(role)));
    }

    @Override
    public CompletableFuture<AuthResponse> userRevokeRole(String user, String role) {
        return change(new AuthCommand.UserRevokeRole(Bytes.utf8(user), Bytes.utf8(role)));
    }

    @Override
    public CompletableFuture<AuthResponse> roleAdd(String name) {
        Bytes role = Bytes.utf8(name);
        return role.length() > Buckets.KEY_BYTES_MAX ? tooLong("role", role) : change(new AuthCommand.RoleAdd(role));
    }

    @Override
    public CompletableFuture<AuthRoleGetResponse> roleGet(String name) {
        return query((state, caller) -> {
            Bytes key = Bytes.utf8(name);
            if (!state.hasRole(caller.user(), key)) {
                state.requireAdmin(caller);
            }
            RoleRecord role = found(state.roles().get(key), EtcdError.ROLE_NOT_FOUND);
            return new AuthRoleGetResponse(header.get(), name.equals("root") ? List.of(ALL_KEYS) : role.permissions());
        });
    }

    @Override
    public CompletableFuture<AuthNamesResponse> roleList() {
        return query((state, caller) -> {
            state.requireAdmin(caller);
            return names(state.roles().keySet());
        });
    }

    @Override
    public CompletableFuture<AuthResponse> roleDelete(String name) {
        return change(new AuthCommand.RoleDelete(Bytes.utf8(name)));
    }

    @Override
    public CompletableFuture<AuthResponse> roleGrantPermission(String role, @Nullable Permission permission) {
        return change(new AuthCommand.RoleGrantPermission(Bytes.utf8(role), permission));
    }

    @Override
    public CompletableFuture<AuthResponse> roleRevokePermission(String role, KeyRange range) {
        return change(new AuthCommand.RoleRevokePermission(Bytes.utf8(role), range.key(), range.end()));
    }
}
