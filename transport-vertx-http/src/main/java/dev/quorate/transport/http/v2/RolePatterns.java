/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.text.JsonWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Permissions of a role as the v2 API shows them: {@code /foo} permits one key, {@code /foo*} all keys with that
 * prefix. Immutable.
 *
 * @param read patterns of readable keys
 * @param write patterns of writable keys
 */
record RolePatterns(NavigableSet<String> read, NavigableSet<String> write) {
    static final RolePatterns NONE = of(List.of(), List.of());

    /** Permissions of the role {@code root}, which cannot be changed. */
    static final RolePatterns ALL = of(List.of("/*"), List.of("/*"));

    private static final int CONFLICT = 409;

    static RolePatterns of(Collection<String> read, Collection<String> write) {
        return new RolePatterns(new TreeSet<>(read), new TreeSet<>(write));
    }

    /** Converts permissions of v3. Those for other ranges than prefixes have no pattern and are left out. */
    static RolePatterns of(List<Permission> permissions) {
        RolePatterns patterns = NONE;
        for (Permission permission : permissions) {
            List<String> pattern = patternOf(permission.range());
            patterns = patterns.with(of(
                    permission.permits(false) ? pattern : List.of(), permission.permits(true) ? pattern : List.of()));
        }
        return patterns;
    }

    private static List<String> patternOf(KeyRange range) {
        if (range.isSingle()) {
            return List.of(range.key().toUtf8());
        } else if (range.equals(KeyRange.prefix(Bytes.EMPTY))) {
            return List.of("*");
        }
        return range.equals(KeyRange.prefix(range.key())) ? List.of(range.key().toUtf8() + "*") : List.of();
    }

    static KeyRange rangeOf(String pattern) {
        return pattern.endsWith("*")
                ? KeyRange.prefix(Bytes.utf8(pattern.substring(0, pattern.length() - 1)))
                : KeyRange.single(Bytes.utf8(pattern));
    }

    boolean isEmpty() {
        return read.isEmpty() && write.isEmpty();
    }

    private RolePatterns with(RolePatterns more) {
        return of(
                Stream.concat(read.stream(), more.read.stream()).toList(),
                Stream.concat(write.stream(), more.write.stream()).toList());
    }

    /** Adds patterns. Fails if the role has one of them. */
    RolePatterns grant(RolePatterns more) {
        more.read.stream().filter(read::contains).findFirst().ifPresent(known -> {
            throw new Refusal(CONFLICT, "auth: Granting duplicate read permission " + known);
        });
        more.write.stream().filter(write::contains).findFirst().ifPresent(known -> {
            throw new Refusal(CONFLICT, "auth: Granting duplicate write permission " + known);
        });
        return with(more);
    }

    /** Removes patterns. Ignores those that the role does not have. */
    RolePatterns revoke(RolePatterns less) {
        List<String> readable = new ArrayList<>(read);
        List<String> writable = new ArrayList<>(write);
        readable.removeAll(less.read);
        writable.removeAll(less.write);
        return of(readable, writable);
    }

    /** Returns the patterns of both lists, each once. */
    NavigableSet<String> all() {
        NavigableSet<String> all = new TreeSet<>(read);
        all.addAll(write);
        return all;
    }

    /** Returns the permission for a pattern; empty if there is none. */
    List<Permission> permission(String pattern) {
        boolean reads = read.contains(pattern);
        boolean writes = write.contains(pattern);
        if (!reads && !writes) {
            return List.of();
        }
        PermissionType type =
                reads && writes ? PermissionType.READWRITE : reads ? PermissionType.READ : PermissionType.WRITE;
        return List.of(new Permission(type, rangeOf(pattern)));
    }

    /** Returns the role in JSON. etcd writes {@code null} for the lists of a new role. */
    String json(String role) {
        return "{\"role\":" + JsonWriter.quote(role) + ",\"permissions\":{\"kv\":{\"read\":" + list(read)
                + ",\"write\":" + list(write) + "}}}";
    }

    private String list(NavigableSet<String> patterns) {
        return isEmpty() ? "null" : list((Collection<String>) patterns);
    }

    static String list(Collection<String> texts) {
        return texts.stream().map(JsonWriter::quote).collect(Collectors.joining(",", "[", "]"));
    }
}
