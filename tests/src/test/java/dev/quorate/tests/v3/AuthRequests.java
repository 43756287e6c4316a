/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.wire.authpb.Permission;
import dev.quorate.wire.authpb.UserAddOptions;
import dev.quorate.wire.etcdserverpb.AuthDisableRequest;
import dev.quorate.wire.etcdserverpb.AuthEnableRequest;
import dev.quorate.wire.etcdserverpb.AuthRoleAddRequest;
import dev.quorate.wire.etcdserverpb.AuthRoleDeleteRequest;
import dev.quorate.wire.etcdserverpb.AuthRoleGetRequest;
import dev.quorate.wire.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.quorate.wire.etcdserverpb.AuthRoleListRequest;
import dev.quorate.wire.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.quorate.wire.etcdserverpb.AuthStatusRequest;
import dev.quorate.wire.etcdserverpb.AuthUserAddRequest;
import dev.quorate.wire.etcdserverpb.AuthUserChangePasswordRequest;
import dev.quorate.wire.etcdserverpb.AuthUserDeleteRequest;
import dev.quorate.wire.etcdserverpb.AuthUserGetRequest;
import dev.quorate.wire.etcdserverpb.AuthUserGrantRoleRequest;
import dev.quorate.wire.etcdserverpb.AuthUserListRequest;
import dev.quorate.wire.etcdserverpb.AuthUserRevokeRoleRequest;
import java.util.List;

/** Random requests of the authentication service. */
public final class AuthRequests {
    static final String SERVICE = "etcdserverpb.Auth/";
    public static final String ROOT = "root";
    public static final List<String> USERS = List.of(ROOT, "alice", "bob", "carol");
    private static final List<String> ROLES = List.of(ROOT, "reader", "writer", "editor");
    private static final List<String> PASSWORDS = List.of("one", "two", "");

    private final GeneratorState state;
    private final Dice dice;

    public AuthRequests(GeneratorState state) {
        this.state = state;
        this.dice = state.dice;
    }

    /** A request and its method. */
    public record Request(String method, Message message) {
        static Request of(String method, Message message) {
            return new Request(SERVICE + method, message);
        }
    }

    public String user() {
        return dice.oneIn(40) ? "" : dice.pick(USERS);
    }

    private String role() {
        return dice.oneIn(40) ? "" : dice.pick(ROLES);
    }

    /** Returns one of few passwords for root, so that {@link AuthSteps} can always log in. */
    public String password(String user) {
        return dice.oneIn(30) && !user.equals(ROOT) ? "x".repeat(71 + dice.below(4)) : dice.pick(PASSWORDS);
    }

    public static Request enable() {
        return Request.of("AuthEnable", AuthEnableRequest.getDefaultInstance());
    }

    static Request disable() {
        return Request.of("AuthDisable", AuthDisableRequest.getDefaultInstance());
    }

    public static Request add(String user, String password) {
        return Request.of(
                "UserAdd",
                AuthUserAddRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .build());
    }

    public static Request changePassword(String user, String password) {
        return Request.of(
                "UserChangePassword",
                AuthUserChangePasswordRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .build());
    }

    public static Request grantRole(String user, String role) {
        return Request.of(
                "UserGrantRole",
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(user)
                        .setRole(role)
                        .build());
    }

    Request next() {
        return switch (dice.below(20)) {
            case 0 -> dice.oneIn(3) ? disable() : enable();
            case 1 -> Request.of("AuthStatus", AuthStatusRequest.getDefaultInstance());
            case 2 -> addUser();
            case 3 -> dice.oneIn(3) ? deleteUser() : changePassword();
            case 4, 5, 6 -> grantRole(user(), role());
            case 7 -> revokeRole();
            case 8 ->
                Request.of(
                        "UserGet",
                        AuthUserGetRequest.newBuilder().setName(user()).build());
            case 9 -> Request.of("UserList", AuthUserListRequest.getDefaultInstance());
            case 10 -> Request.of("RoleList", AuthRoleListRequest.getDefaultInstance());
            default -> role(dice.below(9));
        };
    }

    private Request addUser() {
        String user = user();
        AuthUserAddRequest.Builder request = AuthUserAddRequest.newBuilder().setName(user);
        return dice.oneIn(5) && !user.equals(ROOT)
                ? Request.of(
                        "UserAdd",
                        request.setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                                .build())
                : add(user, password(user));
    }

    /** Never sets an empty password for root, because root then cannot log in for the rest of the run. */
    private Request changePassword() {
        String user = user();
        String password = password(user);
        return changePassword(user, password.isEmpty() && user.equals(ROOT) ? "two" : password);
    }

    private Request deleteUser() {
        return Request.of(
                "UserDelete", AuthUserDeleteRequest.newBuilder().setName(user()).build());
    }

    private Request revokeRole() {
        return Request.of(
                "UserRevokeRole",
                AuthUserRevokeRoleRequest.newBuilder()
                        .setName(user())
                        .setRole(role())
                        .build());
    }

    private Request role(int kind) {
        return switch (kind) {
            case 0, 1 ->
                Request.of(
                        "RoleAdd",
                        AuthRoleAddRequest.newBuilder().setName(role()).build());
            case 2 ->
                Request.of(
                        "RoleGet",
                        AuthRoleGetRequest.newBuilder().setRole(role()).build());
            case 3 ->
                dice.oneIn(3)
                        ? Request.of(
                                "RoleDelete",
                                AuthRoleDeleteRequest.newBuilder()
                                        .setRole(role())
                                        .build())
                        : revokePermission();
            case 4 -> revokePermission();
            default -> grantPermission();
        };
    }

    private Request grantPermission() {
        AuthRoleGrantPermissionRequest.Builder request =
                AuthRoleGrantPermissionRequest.newBuilder().setName(role());
        if (!dice.oneIn(50)) {
            request.setPerm(Permission.newBuilder()
                    .setPermTypeValue(dice.below(3))
                    .setKey(start())
                    .setRangeEnd(end()));
        }
        return Request.of("RoleGrantPermission", request.build());
    }

    private Request revokePermission() {
        return Request.of(
                "RoleRevokePermission",
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(role())
                        .setKey(start())
                        .setRangeEnd(end())
                        .build());
    }

    /** Few different ranges, so that some are revoked exactly as they were granted. */
    private ByteString start() {
        return dice.oneIn(8) ? GeneratorState.FIRST_FREE : GeneratorState.small(3 * dice.below(3));
    }

    private ByteString end() {
        return switch (dice.below(6)) {
            case 0 -> GeneratorState.FROM_KEY;
            case 1 -> ByteString.copyFromUtf8("l");
            case 2 -> GeneratorState.small(3 * dice.below(3));
            case 3 -> dice.oneIn(4) ? state.key() : ByteString.EMPTY;
            default -> ByteString.EMPTY;
        };
    }
}
