/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.KeyText;
import dev.quorate.migrate.MigrationReport.Omitted;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;

/** Properties of a v2 store that the result of a migration lacks or changes. Not thread-safe. */
@API(status = API.Status.INTERNAL)
public final class Differences {
    private static final int NAMES_MAX = 3;

    private final Map<Kind, Long> counts = new EnumMap<>(Kind.class);
    private final Map<Kind, List<Bytes>> names = new EnumMap<>(Kind.class);

    /** A property, with the consequence of its loss and the flag that keeps it. */
    public enum Kind {
        OPEN("keys without authentication", "every client can read and write them; --with-auth keeps it on"),
        OPEN_COPY(
                "keys without authentication",
                "every client can read and write them; \"quoratectl auth enable\" protects the new cluster"),
        V3_USER(
                "v3 users whose roles now also apply to the keys that v2 protected",
                "check their permissions before clients connect; no flag avoids it"),
        CLOSED(
                "keys that require a login",
                "v3 has no guest role, so anonymous clients need a user; no flag avoids it"),
        USER("users left out", "they cannot log in; --with-auth keeps them"),
        ROLE("roles left out", "their permissions are gone; --with-auth keeps them"),
        V2_ACCOUNT(
                "v2 users and roles left out",
                "they could reach the protected v3 keys; no flag keeps them, so create those that you need again"),
        CONFLICT("users and roles that exist in v3 too", "only those of v3 are kept; no flag merges them"),
        OUTSIDE(
                "keys outside the prefix",
                "they are only in the old data; a live copy with their --prefix keeps them, and so does a wider --prefix"),
        HIDDEN("hidden keys and directories left out", "they are only in the old data; --with-hidden keeps them"),
        TTL("keys and directories left out for their TTL", "they are only in the old data; --ttl=lease keeps the keys"),
        PERMANENT("keys that lose their TTL", "they never expire; --ttl=lease keeps the TTL"),
        EMPTY_DIRECTORY("empty directories left out", "v3 has no directories; no flag keeps them"),
        REPLACED("keys with U+FFFD in place of bytes that are not UTF-8", "those bytes are lost; no flag keeps them"),
        RENUMBERED("keys whose revisions are not their v2 indexes", "saved indexes are invalid; no flag keeps them");

        private final String subject;
        private final String consequence;

        Kind(String subject, String consequence) {
            this.subject = subject;
            this.consequence = consequence;
        }
    }

    /** Counts keys without naming them. */
    public void add(Kind kind, long count) {
        if (count > 0) {
            counts.merge(kind, count, Long::sum);
        }
    }

    /** Counts one key, directory, user or role. */
    public void add(Kind kind, String name) {
        add(kind, 1);
        List<Bytes> first = names.computeIfAbsent(kind, any -> new ArrayList<>());
        if (first.size() < NAMES_MAX) {
            first.add(Bytes.utf8(name));
        }
    }

    /** Counts an entry of a report. */
    public void add(Omitted omitted) {
        add(Kind.valueOf(omitted.reason().name()), omitted.name());
    }

    /** Returns a warning for each property, the most serious first. */
    public List<String> warnings() {
        List<String> lines = new ArrayList<>();
        counts.forEach((kind, count) -> {
            List<String> first = names.getOrDefault(kind, List.of()).stream()
                    .map(KeyText::of)
                    .toList();
            String examples =
                    first.isEmpty() ? "" : " (" + String.join(", ", first) + (count > first.size() ? ", ...)" : ")");
            lines.add("warning: " + kind.subject + ": " + count + examples + "; " + kind.consequence);
        });
        return lines;
    }
}
