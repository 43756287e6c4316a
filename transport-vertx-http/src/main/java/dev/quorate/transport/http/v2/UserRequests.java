/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Requests for {@code /v2/auth/users}. Immutable.
 *
 * <p>Source: etcd v3.4.45, {@code etcdserver/api/v2auth/auth.go}.
 *
 * @param auth users and roles, with the permissions of the caller
 * @param names all users
 */
record UserRequests(Auth auth, List<String> names) {
    private static final int OK = 200;
    private static final int CREATED = 201;
    private static final int BAD_REQUEST = 400;
    private static final int FORBIDDEN = 403;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    /**
     * Body of a request that creates or changes a user.
     *
     * @param password the password; empty to keep it
     * @param grant roles to add
     * @param revoke roles to remove
     */
    private record Change(String password, List<String> roles, List<String> grant, List<String> revoke) {
        static Change of(JsonTree body) throws IOException {
            return new Change(body.text("password"), body.texts("roles"), body.texts("grant"), body.texts("revoke"));
        }

        @Override
        public String toString() {
            return "Change"; // never the password
        }
    }

    /** Serves a request for one user, or for all if the name is empty. */
    CompletableFuture<Page> serve(String name, HttpRequest request) {
        if (name.isEmpty()) {
            return all();
        }
        return switch (request.method()) {
            case "GET" -> get(name).thenApply(user -> RoleRequests.json(OK, user));
            case "PUT" -> RoleRequests.body(request).thenCompose(body -> put(name, body));
            default -> delete(name);
        };
    }

    private CompletableFuture<Page> all() {
        CompletableFuture<List<String>> users = CompletableFuture.completedFuture(new ArrayList<>());
        for (String name : new TreeSet<>(names)) {
            users = users.thenCombine(get(name), (texts, user) -> {
                texts.add(user);
                return texts;
            });
        }
        return users.thenApply(texts -> RoleRequests.json(
                OK,
                "{\"users\":"
                        + (texts.isEmpty() ? "null" : texts.stream().collect(Collectors.joining(",", "[", "]")))
                        + "}"));
    }

    /** Returns a user with the permissions of its roles. */
    private CompletableFuture<String> get(String name) {
        return rolesOf(name)
                .thenCompose(roles -> new RoleRequests(auth)
                        .jsonOf(roles)
                        .thenApply(texts -> "{\"user\":" + JsonWriter.quote(name)
                                + (roles.isEmpty() ? "" : ",\"roles\":" + texts) + "}"));
    }

    /** Returns the roles of a user. The user {@code root} always has the role {@code root}. */
    private CompletableFuture<NavigableSet<String>> rolesOf(String name) {
        return auth.userGet(name)
                .<NavigableSet<String>>thenApply(user -> {
                    NavigableSet<String> roles = new TreeSet<>(user.names());
                    if (name.equals(RoleRequests.ROOT)) {
                        roles.add(RoleRequests.ROOT);
                    }
                    return roles;
                })
                .exceptionallyCompose(failure -> AuthHandler.refuse(
                        failure,
                        EtcdError.USER_NOT_FOUND,
                        new Refusal(NOT_FOUND, "auth: User " + name + " does not exist.")));
    }

    private CompletableFuture<Page> put(String name, JsonTree body) {
        Change change;
        try {
            if (!body.text("user").equals(name)) {
                throw new Refusal(BAD_REQUEST, "User JSON name does not match the name in the URL");
            }
            change = Change.of(body);
        } catch (IOException e) {
            throw RoleRequests.invalidBody();
        }
        boolean changesRoles = !change.grant().isEmpty() || !change.revoke().isEmpty();
        if (changesRoles && !change.roles().isEmpty()) {
            throw new Refusal(BAD_REQUEST, "User JSON contains both roles and grant/revoke");
        } else if (changesRoles || (change.roles().isEmpty() && names.contains(name))) {
            return update(name, change);
        }
        return create(name, change);
    }

    private CompletableFuture<Page> create(String name, Change change) {
        if (change.password().isEmpty()) {
            throw new Refusal(BAD_REQUEST, "auth: Cannot create user " + name + " with an empty password");
        }
        List<String> roles = new ArrayList<>(change.roles());
        if (name.equals(RoleRequests.ROOT) && !roles.contains(RoleRequests.ROOT)) {
            roles.add(RoleRequests.ROOT);
        }
        int status = change.roles().isEmpty() ? CREATED : OK; // as in etcd
        return checkRoles(roles)
                .thenCompose(known -> auth.userAdd(AuthUserAddRequest.of(name, change.password())))
                .thenCompose(added -> changeRoles(name, roles, List.of()))
                .thenApply(done ->
                        RoleRequests.json(status, json(name, roles.isEmpty() ? "null" : RolePatterns.list(roles))))
                .exceptionallyCompose(failure -> AuthHandler.refuse(
                        failure,
                        EtcdError.USER_ALREADY_EXIST,
                        new Refusal(CONFLICT, "auth: User " + name + " already exists.")));
    }

    private static String json(String name, String roles) {
        return "{\"user\":" + JsonWriter.quote(name) + ",\"roles\":" + roles + "}";
    }

    /** In v3, a user can only have roles that exist. */
    private CompletableFuture<?> checkRoles(Collection<String> roles) {
        return auth.roleList()
                .thenAccept(known -> roles.stream()
                        .filter(role -> !role.equals(RoleRequests.ROOT)
                                && !known.names().contains(role))
                        .findFirst()
                        .ifPresent(missing -> {
                            throw RoleRequests.missing(missing);
                        }));
    }

    private CompletableFuture<Page> update(String name, Change change) {
        return rolesOf(name).thenCompose(roles -> {
            for (String role : change.grant()) {
                if (!roles.add(role)) {
                    throw new Refusal(CONFLICT, "auth: Granting duplicate role " + role + " for user " + name);
                }
            }
            for (String role : change.revoke()) {
                if (!roles.remove(role)) {
                    throw new Refusal(CONFLICT, "auth: Revoking ungranted role " + role + " for user " + name);
                }
            }
            if (change.password().isEmpty()
                    && change.grant().isEmpty()
                    && change.revoke().isEmpty()) {
                throw new Refusal(BAD_REQUEST, "auth: User not updated. Use grant/revoke/password to update the user.");
            }
            return checkRoles(change.grant())
                    .thenCompose(known -> changePassword(name, change.password()))
                    .thenCompose(done -> changeRoles(name, change.grant(), change.revoke()))
                    .thenApply(done -> RoleRequests.json(OK, json(name, RolePatterns.list(roles))));
        });
    }

    private CompletableFuture<?> changePassword(String name, String password) {
        return password.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : auth.userChangePassword(AuthUserChangePasswordRequest.of(name, password));
    }

    private CompletableFuture<?> changeRoles(String name, List<String> grant, List<String> revoke) {
        CompletableFuture<?> changes = CompletableFuture.completedFuture(null);
        for (String role : grant) {
            changes = changes.thenCompose(previous -> auth.userGrantRole(name, role));
        }
        for (String role : revoke) {
            changes = changes.thenCompose(previous -> auth.userRevokeRole(name, role));
        }
        return changes;
    }

    private CompletableFuture<Page> delete(String name) {
        return auth.userDelete(name)
                .thenApply(done -> AuthHandler.empty())
                .exceptionallyCompose(failure -> AuthHandler.refuse(
                        failure,
                        EtcdError.USER_NOT_FOUND,
                        new Refusal(NOT_FOUND, "auth: User " + name + " does not exist")))
                .exceptionallyCompose(failure -> AuthHandler.refuse(
                        failure,
                        EtcdError.INVALID_AUTH_MGMT,
                        new Refusal(FORBIDDEN, "auth: Cannot delete root user while auth is enabled.")));
    }
}
