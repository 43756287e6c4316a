/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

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
import dev.quorate.api.rpc.AuthMethods;
import dev.quorate.api.rpc.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Service for users and roles that records calls, logins included. Never records a password or token. */
record AuditedAuth(Auth auth, CallAudit audit) implements Auth {

    private CompletableFuture<AuthResponse> change(
            CompletableFuture<AuthResponse> result, Method<?, ?> method, String... names) {
        return audit.change(Subject.ofNames(method, names), result, AuthResponse::header);
    }

    private <T> CompletableFuture<T> read(CompletableFuture<T> result, Method<?, ?> method, String... names) {
        return audit.read(Subject.ofNames(method, names), result);
    }

    @Override
    public CompletableFuture<AuthResponse> enable() {
        return change(auth.enable(), AuthMethods.ENABLE);
    }

    @Override
    public CompletableFuture<AuthResponse> disable() {
        return change(auth.disable(), AuthMethods.DISABLE);
    }

    @Override
    public CompletableFuture<AuthStatusResponse> status() {
        return read(auth.status(), AuthMethods.STATUS);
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
                Subject.ofNames(AuthMethods.AUTHENTICATE, name),
                auth.authenticate(name, password),
                AuthenticateResponse::header);
    }

    @Override
    public CompletableFuture<AuthResponse> userAdd(AuthUserAddRequest request) {
        return change(auth.userAdd(request), AuthMethods.USER_ADD, request.name());
    }

    @Override
    public CompletableFuture<AuthNamesResponse> userGet(String name) {
        return read(auth.userGet(name), AuthMethods.USER_GET, name);
    }

    @Override
    public CompletableFuture<AuthNamesResponse> userList() {
        return read(auth.userList(), AuthMethods.USER_LIST);
    }

    @Override
    public CompletableFuture<AuthResponse> userDelete(String name) {
        return change(auth.userDelete(name), AuthMethods.USER_DELETE, name);
    }

    @Override
    public CompletableFuture<AuthResponse> userChangePassword(AuthUserChangePasswordRequest request) {
        return change(auth.userChangePassword(request), AuthMethods.USER_CHANGE_PASSWORD, request.name());
    }

    @Override
    public CompletableFuture<AuthResponse> userGrantRole(String user, String role) {
        return change(auth.userGrantRole(user, role), AuthMethods.USER_GRANT_ROLE, user, role);
    }

    @Override
    public CompletableFuture<AuthResponse> userRevokeRole(String user, String role) {
        return change(auth.userRevokeRole(user, role), AuthMethods.USER_REVOKE_ROLE, user, role);
    }

    @Override
    public CompletableFuture<AuthResponse> roleAdd(String name) {
        return change(auth.roleAdd(name), AuthMethods.ROLE_ADD, name);
    }

    @Override
    public CompletableFuture<AuthRoleGetResponse> roleGet(String name) {
        return read(auth.roleGet(name), AuthMethods.ROLE_GET, name);
    }

    @Override
    public CompletableFuture<AuthNamesResponse> roleList() {
        return read(auth.roleList(), AuthMethods.ROLE_LIST);
    }

    @Override
    public CompletableFuture<AuthResponse> roleDelete(String name) {
        return change(auth.roleDelete(name), AuthMethods.ROLE_DELETE, name);
    }

    @Override
    public CompletableFuture<AuthResponse> roleGrantPermission(String role, @Nullable Permission permission) {
        Subject subject = permission == null
                ? Subject.ofNames(AuthMethods.ROLE_GRANT_PERMISSION, role)
                : onRange(
                        AuthMethods.ROLE_GRANT_PERMISSION,
                        permission.range(),
                        role,
                        permission.type().name());
        return audit.change(subject, auth.roleGrantPermission(role, permission), AuthResponse::header);
    }

    @Override
    public CompletableFuture<AuthResponse> roleRevokePermission(String role, KeyRange range) {
        return audit.change(
                onRange(AuthMethods.ROLE_REVOKE_PERMISSION, range, role),
                auth.roleRevokePermission(role, range),
                AuthResponse::header);
    }

    private static Subject onRange(Method<?, ?> method, KeyRange range, String... names) {
        return Subject.ofRange(method, range).withNames(List.of(names));
    }
}
