/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.Permission;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Requests for {@code /v2/auth/roles}. A change of several patterns is a sequence of changes in v3, so a failure can
 * leave it partly applied. Immutable.
 *
 * <p>Source: etcd v3.4.45, {@code etcdserver/api/v2auth/auth.go}.
 *
 * @param auth users and roles, with the permissions of the caller
 */
record RoleRequests(Auth auth) {
    static final String ROOT = "root";
    private static final int BODY_BYTES_MAX = 1 << 20;
    private static final int OK = 200;
    private static final int CREATED = 201;
    private static final int BAD_REQUEST = 400;
    private static final int FORBIDDEN = 403;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    /** Serves a request for one role, or for all if the name is empty. */
    CompletableFuture<Page> serve(String name, HttpRequest request) {
        if (name.isEmpty()) {
            return all();
        }
        return switch (request.method()) {
            case "GET" -> get(name).thenApply(role -> json(OK, role.json(name)));
            case "PUT" -> body(request).thenCompose(body -> put(name, body));
            default -> delete(name);
        };
    }

    static Page json(int status, String text) {
        return new Page(status, Map.of(Page.TYPE, AuthHandler.JSON), Bytes.utf8(text + "\n"));
    }

    static CompletableFuture<JsonTree> body(HttpRequest request) {
        return request.body().collect(BODY_BYTES_MAX).thenApply(body -> {
            try {
                return JsonTree.parse(body);
            } catch (IOException e) {
                throw invalidBody();
            }
        });
    }

    static Refusal invalidBody() {
        return new Refusal(BAD_REQUEST, "Invalid JSON in request body.");
    }

    private CompletableFuture<Page> all() {
        return auth.roleList().thenCompose(list -> {
            NavigableSet<String> names = new TreeSet<>(list.names());
            names.add(ROOT);
            return jsonOf(names).thenApply(roles -> json(OK, "{\"roles\":" + roles + "}"));
        });
    }

    /** Returns a list of roles in JSON. */
    CompletableFuture<String> jsonOf(Iterable<String> names) {
        CompletableFuture<List<String>> roles = CompletableFuture.completedFuture(new ArrayList<>());
        for (String name : names) {
            roles = roles.thenCombine(get(name), (texts, role) -> {
                texts.add(role.json(name));
                return texts;
            });
        }
        return roles.thenApply(texts -> texts.stream().collect(Collectors.joining(",", "[", "]")));
    }

    private CompletableFuture<RolePatterns> get(String name) {
        if (name.equals(ROOT)) {
            return CompletableFuture.completedFuture(RolePatterns.ALL);
        }
        return auth.roleGet(name)
                .thenApply(role -> RolePatterns.of(role.permissions()))
                .exceptionallyCompose(failure -> AuthHandler.refuse(failure, EtcdError.ROLE_NOT_FOUND, missing(name)));
    }

    static Refusal missing(String role) {
        return new Refusal(NOT_FOUND, "auth: Role " + role + " does not exist.");
    }

    private static void checkChangeable(String name) {
        if (name.equals(ROOT)) {
            throw new Refusal(FORBIDDEN, "auth: Cannot modify role root: is root role.");
        }
    }

    private static RolePatterns patterns(JsonTree permissions) throws IOException {
        JsonTree keys = permissions.object("kv");
        RolePatterns patterns = RolePatterns.of(keys.texts("read"), keys.texts("write"));
        if (patterns.all().contains("")) {
            throw new IOException("empty pattern");
        }
        return patterns;
    }

    private CompletableFuture<Page> put(String name, JsonTree body) {
        RolePatterns initial;
        RolePatterns granted;
        RolePatterns revoked;
        try {
            if (!body.text("role").equals(name)) {
                throw new Refusal(BAD_REQUEST, "Role JSON name does not match the name in the URL");
            }
            initial = patterns(body.object("permissions"));
            granted = patterns(body.object("grant"));
            revoked = patterns(body.object("revoke"));
        } catch (IOException e) {
            throw invalidBody();
        }
        if (granted.isEmpty() && revoked.isEmpty()) {
            checkChangeable(name);
            return auth.roleAdd(name)
                    .thenCompose(added -> change(name, RolePatterns.NONE, initial))
                    .thenApply(done -> json(CREATED, initial.json(name)))
                    .exceptionallyCompose(failure -> AuthHandler.refuse(
                            failure,
                            EtcdError.ROLE_ALREADY_EXIST,
                            new Refusal(CONFLICT, "auth: Role " + name + " already exists.")));
        }
        if (!initial.isEmpty()) {
            throw new Refusal(BAD_REQUEST, "Role JSON contains both permissions and grant/revoke");
        }
        checkChangeable(name);
        return get(name).thenCompose(before -> {
            RolePatterns after = before.grant(granted).revoke(revoked);
            if (after.equals(before)) {
                throw new Refusal(BAD_REQUEST, "auth: Role not updated. Use grant/revoke to update the role.");
            }
            return change(name, before, after).thenApply(done -> json(OK, after.json(name)));
        });
    }

    private CompletableFuture<?> change(String role, RolePatterns before, RolePatterns after) {
        NavigableSet<String> patterns = before.all();
        patterns.addAll(after.all());
        CompletableFuture<?> changes = CompletableFuture.completedFuture(null);
        for (String pattern : patterns) {
            List<Permission> wanted = after.permission(pattern);
            if (!wanted.equals(before.permission(pattern))) {
                changes = changes.thenCompose(previous -> wanted.isEmpty()
                        ? auth.roleRevokePermission(role, RolePatterns.rangeOf(pattern))
                        : auth.roleGrantPermission(role, wanted.get(0)));
            }
        }
        return changes;
    }

    private CompletableFuture<Page> delete(String name) {
        checkChangeable(name);
        return auth.roleDelete(name)
                .thenApply(done -> AuthHandler.empty())
                .exceptionallyCompose(failure -> AuthHandler.refuse(
                        failure,
                        EtcdError.ROLE_NOT_FOUND,
                        new Refusal(NOT_FOUND, "auth: Role " + name + " doesn't exist.")));
    }
}
