/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.migrate.MigrationReport.Omitted;
import dev.quorate.migrate.MigrationReport.Reason;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.migrate.store.V2Store;
import dev.quorate.server.offline.ImportedStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Users and roles of the v2 API, which a v2 store has below {@code /2}. Both APIs hash passwords in the same way.
 *
 * <p>Source: etcd v3.4.45, {@code etcdserver/api/v2auth/auth.go}.
 *
 * @param userNames users of the v3 store; receives the migrated ones
 * @param roleNames roles of the v3 store; receives the migrated ones
 */
record V2Users(V2Store store, Set<String> userNames, Set<String> roleNames) {
    private static final JsonFactory JSON = new JsonFactory();
    private static final String ROOT = "root";

    /** Migrates users and roles, or returns them as omitted. */
    List<Omitted> migrate(boolean wanted, ImportedStore target) throws IOException {
        List<Omitted> omitted = new ArrayList<>();
        List<V2Node> users = list("/2/users");
        List<String> known = list("/2/roles").stream().map(V2Node::name).toList();
        for (V2Node user : users) {
            if (!wanted) {
                omitted.add(new Omitted(Reason.USER, user.name()));
            } else {
                add("user", user.name(), userNames);
                Map<String, List<String>> fields = fields(user.value());
                TreeSet<String> roles = new TreeSet<>(fields.getOrDefault("roles", List.of()));
                // A v2 user keeps the name of a deleted role, which must not select a v3 role.
                roles.removeIf(role -> !role.equals(ROOT) && !known.contains(role));
                if (user.name().equals(ROOT)) {
                    roles.add(ROOT); // implied in the v2 API
                }
                String password = fields.getOrDefault("password", List.of("")).get(0);
                target.user(user.name(), password, List.copyOf(roles));
            }
        }
        for (V2Node role : list("/2/roles")) {
            if (!wanted) {
                omitted.add(new Omitted(Reason.ROLE, role.name()));
            } else {
                add("role", role.name(), roleNames);
                target.role(role.name(), permissions(fields(role.value())));
            }
        }
        if (wanted && users.stream().anyMatch(user -> user.name().equals(ROOT))) {
            if (roleNames.add(ROOT)) {
                target.role(ROOT, List.of()); // needs no permissions
            }
            if (authEnabled()) {
                target.enableAuth();
            }
        } else if (wanted && authEnabled()) {
            throw new IllegalArgumentException("the v2 store has authentication enabled, but no user root, which v3"
                    + " requires: add that user with etcd, or migrate with --with-auth=false");
        }
        return omitted;
    }

    /** Returns the users and roles whose names the v3 store has too. Call it before {@link #migrate}. */
    List<String> conflicts() {
        return Stream.concat(
                        list("/2/users").stream().map(V2Node::name).filter(userNames::contains),
                        list("/2/roles").stream().map(V2Node::name).filter(roleNames::contains))
                .toList();
    }

    /** Returns the names of the users and roles of the v2 store. */
    Set<String> names() {
        return Stream.concat(list("/2/users").stream(), list("/2/roles").stream())
                .map(V2Node::name)
                .collect(Collectors.toSet());
    }

    boolean authEnabled() {
        V2Node enabled = store.find("/2/enabled");
        return enabled != null && enabled.value().equals(Bytes.utf8("true"));
    }

    private static void add(String kind, String name, Set<String> names) {
        if (!names.add(name)) {
            throw new IllegalArgumentException("the " + kind + " \"" + name + "\" exists in the v2 and the v3 store:"
                    + " delete one of them with etcd, or migrate with --with-auth=false");
        }
    }

    private List<V2Node> list(String path) {
        V2Node directory = store.find(path);
        return directory == null ? List.of() : directory.list();
    }

    /** Returns all texts and lists of texts in an object and in the objects inside it, by field name. */
    private static Map<String, List<String>> fields(Bytes json) throws IOException {
        Map<String, List<String>> fields = new HashMap<>();
        try (JsonParser parser = JSON.createParser(json.toArray())) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.VALUE_STRING) {
                    String name = parser.getParsingContext().inArray()
                            ? parser.getParsingContext().getParent().getCurrentName()
                            : parser.currentName();
                    fields.computeIfAbsent(String.valueOf(name), any -> new ArrayList<>())
                            .add(parser.getText());
                }
            }
        }
        return fields;
    }

    /** Converts path patterns. A pattern selects one key, or all keys with a prefix if it ends with an asterisk. */
    private static List<Permission> permissions(Map<String, List<String>> fields) {
        List<String> readable = fields.getOrDefault("read", List.of());
        List<String> writable = fields.getOrDefault("write", List.of());
        TreeSet<String> patterns = new TreeSet<>(readable);
        patterns.addAll(writable);
        return patterns.stream()
                .map(pattern -> new Permission(
                        !writable.contains(pattern)
                                ? PermissionType.READ
                                : readable.contains(pattern) ? PermissionType.READWRITE : PermissionType.WRITE,
                        pattern.endsWith("*")
                                ? KeyRange.prefix(Bytes.utf8(pattern.substring(0, pattern.length() - 1)))
                                : KeyRange.single(Bytes.utf8(pattern))))
                .sorted(Comparator.comparing(permission -> permission.range().key()))
                .toList();
    }
}
