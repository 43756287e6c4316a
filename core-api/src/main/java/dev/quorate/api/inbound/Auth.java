/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.model.AuthNamesResponse;
import dev.quorate.api.model.AuthResponse;
import dev.quorate.api.model.AuthRoleGetResponse;
import dev.quorate.api.model.AuthStatusResponse;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Manages users, roles and permissions, and authenticates users.
 *
 * <p>While authentication is enabled, all methods except {@link #status}, {@link #localStatus} and
 * {@link #authenticate} require the role {@code root}, with two exceptions: users can read their own roles, and the
 * permissions of these roles.
 *
 * <p>Methods return at once and do not throw. The returned futures fail with
 * {@link dev.quorate.api.error.EtcdException} for expected outcomes. For an application, they complete on an executor.
 * For a transport, they complete on a thread of the member, where a callback must not block. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface Auth {
    /**
     * Enables authentication: from then on, each request needs a user with the required permissions.
     *
     * @return the response. Fails with {@code ROOT_USER_NOT_EXIST} or {@code ROOT_ROLE_NOT_EXIST} unless the user
     *     {@code root} has the role {@code root}
     */
    CompletableFuture<AuthResponse> enable();

    /** Disables authentication and invalidates all simple tokens. */
    CompletableFuture<AuthResponse> disable();

    /** Returns whether authentication is enabled. */
    CompletableFuture<AuthStatusResponse> status();

    /**
     * Returns whether authentication is enabled, and the auth revision, as far as this member has applied them. Unlike
     * {@link #status}, it needs no leader, ignores the caller and is not audited. It may lack changes that other
     * members have acknowledged. While an instance reloads its store from a database, a client waits for that.
     *
     * @return the response. An implementation without a state of its own, such as a proxy, returns {@link #status}
     */
    default CompletableFuture<AuthStatusResponse> localStatus() {
        return status();
    }

    /**
     * Checks that the caller is a user, if authentication is enabled. A transport calls this before it reads a request.
     * The check requires no role, grants no permission and is not audited.
     *
     * @return fails with {@code USER_EMPTY} or {@code INVALID_AUTH_TOKEN}. By default, all callers pass
     */
    default CompletableFuture<Void> checkCaller() {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Logs a user in.
     *
     * @param password plain password
     * @return a token for later requests. Fails with {@code AUTH_NOT_ENABLED}, {@code AUTH_FAILED} or
     *     {@code NO_PASSWORD_USER}
     */
    CompletableFuture<AuthenticateResponse> authenticate(String name, String password);

    /**
     * Adds a user without roles.
     *
     * @param request name and password
     * @return the response. Fails with {@code USER_EMPTY}, {@code USER_ALREADY_EXIST} or {@code PASSWORD_TOO_LONG}
     */
    CompletableFuture<AuthResponse> userAdd(AuthUserAddRequest request);

    /**
     * Returns the roles of a user.
     *
     * @return the names of the roles. Fails with {@code USER_NOT_FOUND}
     */
    CompletableFuture<AuthNamesResponse> userGet(String name);

    /** Lists all users. */
    CompletableFuture<AuthNamesResponse> userList();

    /**
     * Deletes a user and invalidates its simple tokens.
     *
     * @return the response. Fails with {@code USER_NOT_FOUND}
     */
    CompletableFuture<AuthResponse> userDelete(String name);

    /**
     * Changes the password of a user and invalidates its simple tokens.
     *
     * @param request name and new password
     * @return the response. Fails with {@code USER_NOT_FOUND} or {@code PASSWORD_TOO_LONG}
     */
    CompletableFuture<AuthResponse> userChangePassword(AuthUserChangePasswordRequest request);

    /**
     * Grants a role to a user.
     *
     * @param user name of the user
     * @param role name of the role
     * @return the response. Fails with {@code USER_NOT_FOUND} or {@code ROLE_NOT_FOUND}
     */
    CompletableFuture<AuthResponse> userGrantRole(String user, String role);

    /**
     * Revokes a role from a user.
     *
     * @param user name of the user
     * @param role name of the role
     * @return the response. Fails with {@code USER_NOT_FOUND} or {@code ROLE_NOT_GRANTED}
     */
    CompletableFuture<AuthResponse> userRevokeRole(String user, String role);

    /**
     * Adds a role without permissions.
     *
     * @return the response. Fails with {@code ROLE_EMPTY} or {@code ROLE_ALREADY_EXIST}
     */
    CompletableFuture<AuthResponse> roleAdd(String name);

    /**
     * Returns the permissions of a role.
     *
     * @return the permissions. Fails with {@code ROLE_NOT_FOUND}
     */
    CompletableFuture<AuthRoleGetResponse> roleGet(String name);

    /** Lists all roles. */
    CompletableFuture<AuthNamesResponse> roleList();

    /**
     * Deletes a role, and revokes it from all users.
     *
     * @return the response. Fails with {@code ROLE_NOT_FOUND}
     */
    CompletableFuture<AuthResponse> roleDelete(String name);

    /**
     * Grants a permission to a role. A permission for the same range is replaced.
     *
     * @param role name of the role
     * @param permission the permission; null fails with {@code PERMISSION_NOT_GIVEN}
     * @return the response. Fails with {@code ROLE_NOT_FOUND}, or with {@code INVALID_AUTH_MGMT} for an empty range
     */
    CompletableFuture<AuthResponse> roleGrantPermission(String role, @Nullable Permission permission);

    /**
     * Revokes a permission from a role.
     *
     * @param role name of the role
     * @param range the range, exactly as it was granted
     * @return the response. Fails with {@code ROLE_NOT_FOUND} or {@code PERMISSION_NOT_GRANTED}
     */
    CompletableFuture<AuthResponse> roleRevokePermission(String role, KeyRange range);
}
