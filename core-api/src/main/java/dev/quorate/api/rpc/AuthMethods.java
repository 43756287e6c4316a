/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import static dev.quorate.api.rpc.Method.IDEMPOTENT;
import static dev.quorate.api.rpc.Method.NOT_IDEMPOTENT;

import dev.quorate.api.message.AuthMessages;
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
import dev.quorate.api.rpc.Method.Codec;
import org.apiguardian.api.API;

/** The RPCs of {@code etcdserverpb.Auth}. */
@API(status = API.Status.INTERNAL)
public final class AuthMethods {
    private static final Codec<AuthResponse> RESPONSE = new Codec<>(AuthMessages::response, AuthMessages::write);
    private static final Codec<AuthNameRequest> NAME_REQUEST =
            new Codec<>(AuthMessages::nameRequest, AuthMessages::write);
    private static final Codec<AuthNamesResponse> NAMES_RESPONSE =
            new Codec<>(AuthMessages::namesResponse, AuthMessages::write);
    private static final Codec<AuthUserRoleRequest> USER_ROLE_REQUEST =
            new Codec<>(AuthMessages::userRoleRequest, AuthMessages::write);

    public static final Method<EmptyRequest, AuthResponse> ENABLE =
            Method.unary("etcdserverpb.Auth/AuthEnable", "/v3/auth/enable", NOT_IDEMPOTENT, Codec.EMPTY, RESPONSE);

    public static final Method<EmptyRequest, AuthResponse> DISABLE =
            Method.unary("etcdserverpb.Auth/AuthDisable", "/v3/auth/disable", NOT_IDEMPOTENT, Codec.EMPTY, RESPONSE);

    public static final Method<EmptyRequest, AuthStatusResponse> STATUS = Method.unary(
            "etcdserverpb.Auth/AuthStatus",
            "/v3/auth/status",
            IDEMPOTENT,
            Codec.EMPTY,
            new Codec<>(AuthMessages::statusResponse, AuthMessages::write));

    public static final Method<AuthenticateRequest, AuthenticateResponse> AUTHENTICATE = Method.unary(
            "etcdserverpb.Auth/Authenticate",
            "/v3/auth/authenticate",
            IDEMPOTENT,
            new Codec<>(AuthMessages::authenticateRequest, AuthMessages::write),
            new Codec<>(AuthMessages::authenticateResponse, AuthMessages::write));

    public static final Method<AuthUserAddRequest, AuthResponse> USER_ADD = Method.unary(
            "etcdserverpb.Auth/UserAdd",
            "/v3/auth/user/add",
            NOT_IDEMPOTENT,
            new Codec<>(AuthMessages::userAddRequest, AuthMessages::write),
            RESPONSE);

    public static final Method<AuthNameRequest, AuthNamesResponse> USER_GET =
            Method.unary("etcdserverpb.Auth/UserGet", "/v3/auth/user/get", IDEMPOTENT, NAME_REQUEST, NAMES_RESPONSE);

    public static final Method<EmptyRequest, AuthNamesResponse> USER_LIST =
            Method.unary("etcdserverpb.Auth/UserList", "/v3/auth/user/list", IDEMPOTENT, Codec.EMPTY, NAMES_RESPONSE);

    public static final Method<AuthNameRequest, AuthResponse> USER_DELETE = Method.unary(
            "etcdserverpb.Auth/UserDelete", "/v3/auth/user/delete", NOT_IDEMPOTENT, NAME_REQUEST, RESPONSE);

    public static final Method<AuthUserChangePasswordRequest, AuthResponse> USER_CHANGE_PASSWORD = Method.unary(
            "etcdserverpb.Auth/UserChangePassword",
            "/v3/auth/user/changepw",
            NOT_IDEMPOTENT,
            new Codec<>(AuthMessages::userChangePasswordRequest, AuthMessages::write),
            RESPONSE);

    public static final Method<AuthUserRoleRequest, AuthResponse> USER_GRANT_ROLE = Method.unary(
            "etcdserverpb.Auth/UserGrantRole", "/v3/auth/user/grant", NOT_IDEMPOTENT, USER_ROLE_REQUEST, RESPONSE);

    public static final Method<AuthUserRoleRequest, AuthResponse> USER_REVOKE_ROLE = Method.unary(
            "etcdserverpb.Auth/UserRevokeRole", "/v3/auth/user/revoke", NOT_IDEMPOTENT, USER_ROLE_REQUEST, RESPONSE);

    public static final Method<AuthNameRequest, AuthResponse> ROLE_ADD =
            Method.unary("etcdserverpb.Auth/RoleAdd", "/v3/auth/role/add", NOT_IDEMPOTENT, NAME_REQUEST, RESPONSE);

    public static final Method<AuthNameRequest, AuthRoleGetResponse> ROLE_GET = Method.unary(
            "etcdserverpb.Auth/RoleGet",
            "/v3/auth/role/get",
            IDEMPOTENT,
            NAME_REQUEST,
            new Codec<>(AuthMessages::roleGetResponse, AuthMessages::write));

    public static final Method<EmptyRequest, AuthNamesResponse> ROLE_LIST =
            Method.unary("etcdserverpb.Auth/RoleList", "/v3/auth/role/list", IDEMPOTENT, Codec.EMPTY, NAMES_RESPONSE);

    public static final Method<AuthNameRequest, AuthResponse> ROLE_DELETE = Method.unary(
            "etcdserverpb.Auth/RoleDelete", "/v3/auth/role/delete", NOT_IDEMPOTENT, NAME_REQUEST, RESPONSE);

    public static final Method<AuthRoleGrantPermissionRequest, AuthResponse> ROLE_GRANT_PERMISSION = Method.unary(
            "etcdserverpb.Auth/RoleGrantPermission",
            "/v3/auth/role/grant",
            NOT_IDEMPOTENT,
            new Codec<>(AuthMessages::roleGrantPermissionRequest, AuthMessages::write),
            RESPONSE);

    public static final Method<AuthRoleRevokePermissionRequest, AuthResponse> ROLE_REVOKE_PERMISSION = Method.unary(
            "etcdserverpb.Auth/RoleRevokePermission",
            "/v3/auth/role/revoke",
            NOT_IDEMPOTENT,
            new Codec<>(AuthMessages::roleRevokePermissionRequest, AuthMessages::write),
            RESPONSE);

    private AuthMethods() {}
}
