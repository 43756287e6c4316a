/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.audit;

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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Service for users and roles that records calls, logins included. Never records a password or token. */
record AuditedAuth(Auth auth, CallAudit audit) implements Auth {
    private static final String SERVICE = "etcdserverpb.Auth/";

    private CompletableFuture<AuthResponse> change(
            CompletableFuture<AuthResponse> result, String method, String... names) {
        return audit.change(Subject.ofNames(SERVICE + method, names), result, AuthResponse::header);
    }

    private <T> CompletableFuture<T> read(CompletableFuture<T> result, String method, String... names) {
        return audit.read(Subject.ofNames(SERVICE + method, names), result);
    }

    @Override
    public CompletableFuture<AuthResponse> enable() {
        return change(auth.enable(), "AuthEnable");
    }

    @Override
    public CompletableFuture<AuthResponse> disable() {
        return change(auth.disable(), "AuthDisable");
    }

    @Override
    public CompletableFuture<AuthStatusResponse> status() {
        return read(auth.status(), "AuthStatus");
    }

    @Override
    public CompletableFuture<AuthStatusResponse> localStatus() {
        return auth.localStatus();
    }

    @Override
    public CompletableFuture<Void> checkCaller() {
        return auth.checkCaller();
    }

    @Override
    public CompletableFuture<AuthenticateResponse> authenticate(String name, String password) {
        return audit.change(
                Subject.ofNames(SERVICE + "Authenticate", name),
                auth.authenticate(name, password),
                AuthenticateResponse::header);
    }

    @Override
    public CompletableFuture<AuthResponse> userAdd(AuthUserAddRequest request) {
        return change(auth.userAdd(request), "UserAdd", request.name());
    }

    @Override
    public CompletableFuture<AuthNamesResponse> userGet(String name) {
        return read(auth.userGet(name), "UserGet", name);
    }

    @Override
    public CompletableFuture<AuthNamesResponse> userList() {
        return read(auth.userList(), "UserList");
    }

    @Override
    public CompletableFuture<AuthResponse> userDelete(String name) {
        return change(auth.userDelete(name), "UserDelete", name);
    }

    @Override
    public CompletableFuture<AuthResponse> userChangePassword(AuthUserChangePasswordRequest request) {
        return change(auth.userChangePassword(request), "UserChangePassword", request.name());
    }

    @Override
    public CompletableFuture<AuthResponse> userGrantRole(String user, String role) {
        return change(auth.userGrantRole(user, role), "UserGrantRole", user, role);
    }

    @Override
    public CompletableFuture<AuthResponse> userRevokeRole(String user, String role) {
        return change(auth.userRevokeRole(user, role), "UserRevokeRole", user, role);
    }

    @Override
    public CompletableFuture<AuthResponse> roleAdd(String name) {
        return change(auth.roleAdd(name), "RoleAdd", name);
    }

    @Override
    public CompletableFuture<AuthRoleGetResponse> roleGet(String name) {
        return read(auth.roleGet(name), "RoleGet", name);
    }

    @Override
    public CompletableFuture<AuthNamesResponse> roleList() {
        return read(auth.roleList(), "RoleList");
    }

    @Override
    public CompletableFuture<AuthResponse> roleDelete(String name) {
        return change(auth.roleDelete(name), "RoleDelete", name);
    }

    @Override
    public CompletableFuture<AuthResponse> roleGrantPermission(String role, @Nullable Permission permission) {
        Subject subject = permission == null
                ? Subject.ofNames(SERVICE + "RoleGrantPermission", role)
                : onRange(
                        "RoleGrantPermission",
                        permission.range(),
                        role,
                        permission.type().name());
        return audit.change(subject, auth.roleGrantPermission(role, permission), AuthResponse::header);
    }

    @Override
    public CompletableFuture<AuthResponse> roleRevokePermission(String role, KeyRange range) {
        return audit.change(
                onRange("RoleRevokePermission", range, role),
                auth.roleRevokePermission(role, range),
                AuthResponse::header);
    }

    private static Subject onRange(String method, KeyRange range, String... names) {
        return Subject.ofRange(SERVICE + method, range).withNames(List.of(names));
    }
}
