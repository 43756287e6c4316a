/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthNameRequest;
import dev.quorate.api.model.AuthNamesResponse;
import dev.quorate.api.model.AuthResponse;
import dev.quorate.api.model.AuthRoleGetResponse;
import dev.quorate.api.model.AuthRoleGrantPermissionRequest;
import dev.quorate.api.model.AuthRoleRevokePermissionRequest;
import dev.quorate.api.model.AuthStatusResponse;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.model.AuthUserRoleRequest;
import dev.quorate.api.model.AuthenticateRequest;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.EmptyRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.rpc.AuthMethods;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Users and roles of a remote cluster. */
record RemoteAuth(Calls calls) implements Auth {
    @Override
    public CompletableFuture<AuthResponse> enable() {
        return calls.call(AuthMethods.ENABLE, new EmptyRequest());
    }

    @Override
    public CompletableFuture<AuthResponse> disable() {
        return calls.call(AuthMethods.DISABLE, new EmptyRequest());
    }

    @Override
    public CompletableFuture<AuthStatusResponse> status() {
        return calls.call(AuthMethods.STATUS, new EmptyRequest());
    }

    @Override
    public CompletableFuture<AuthenticateResponse> authenticate(String name, String password) {
        // A proxy passes its caller's token on, so that an instance without its database does not replace it.
        return calls.as(Objects.requireNonNullElse(calls.token(), ""))
                .call(AuthMethods.AUTHENTICATE, new AuthenticateRequest(name, password));
    }

    @Override
    public CompletableFuture<AuthResponse> userAdd(AuthUserAddRequest request) {
        return calls.call(AuthMethods.USER_ADD, request);
    }

    @Override
    public CompletableFuture<AuthNamesResponse> userGet(String name) {
        return calls.call(AuthMethods.USER_GET, new AuthNameRequest(name));
    }

    @Override
    public CompletableFuture<AuthNamesResponse> userList() {
        return calls.call(AuthMethods.USER_LIST, new EmptyRequest());
    }

    @Override
    public CompletableFuture<AuthResponse> userDelete(String name) {
        return calls.call(AuthMethods.USER_DELETE, new AuthNameRequest(name));
    }

    @Override
    public CompletableFuture<AuthResponse> userChangePassword(AuthUserChangePasswordRequest request) {
        return calls.call(AuthMethods.USER_CHANGE_PASSWORD, request);
    }

    @Override
    public CompletableFuture<AuthResponse> userGrantRole(String user, String role) {
        return calls.call(AuthMethods.USER_GRANT_ROLE, new AuthUserRoleRequest(user, role));
    }

    @Override
    public CompletableFuture<AuthResponse> userRevokeRole(String user, String role) {
        return calls.call(AuthMethods.USER_REVOKE_ROLE, new AuthUserRoleRequest(user, role));
    }

    @Override
    public CompletableFuture<AuthResponse> roleAdd(String name) {
        return calls.call(AuthMethods.ROLE_ADD, new AuthNameRequest(name));
    }

    @Override
    public CompletableFuture<AuthRoleGetResponse> roleGet(String name) {
        return calls.call(AuthMethods.ROLE_GET, new AuthNameRequest(name));
    }

    @Override
    public CompletableFuture<AuthNamesResponse> roleList() {
        return calls.call(AuthMethods.ROLE_LIST, new EmptyRequest());
    }

    @Override
    public CompletableFuture<AuthResponse> roleDelete(String name) {
        return calls.call(AuthMethods.ROLE_DELETE, new AuthNameRequest(name));
    }

    @Override
    public CompletableFuture<AuthResponse> roleGrantPermission(String role, @Nullable Permission permission) {
        return calls.call(AuthMethods.ROLE_GRANT_PERMISSION, new AuthRoleGrantPermissionRequest(role, permission));
    }

    @Override
    public CompletableFuture<AuthResponse> roleRevokePermission(String role, KeyRange range) {
        return calls.call(AuthMethods.ROLE_REVOKE_PERMISSION, new AuthRoleRevokePermissionRequest(role, range));
    }
}
