/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.LosslessUtf8;
import dev.quorate.api.model.PutRequest;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes a write to watchers, as {@code compareAndSwap /a/b} or {@code delete /a/}. It is stored in the same
 * transaction as the write, always under the same key. A watcher that receives a change reads the entry of its
 * revision.
 *
 * @param action kind of the event; null for a refresh, which causes no event
 * @param path the changed node
 */
record JournalEntry(@Nullable Action action, NodePath path, boolean directory) {
    private static final String REFRESH = "refresh";

    static PutRequest put(Action action, NodePath path, boolean directory) {
        return new JournalEntry(action, path, directory).toPut();
    }

    /** Returns the entry of a changed file or, if only its TTL was refreshed, of a refresh. */
    static PutRequest ofFile(Action action, NodePath path, boolean refresh) {
        return new JournalEntry(refresh ? null : action, path, false).toPut();
    }

    private PutRequest toPut() {
        String text = (action == null ? REFRESH : action.text()) + ' ' + (directory ? path.prefix() : path.text());
        return PutRequest.of(NodePath.JOURNAL, LosslessUtf8.encode(text));
    }

    /** Parses a stored entry. Returns nothing if its action is unknown, because a newer version has written it. */
    static Optional<JournalEntry> parse(String text) {
        int space = text.indexOf(' ');
        if (space < 0) {
            return Optional.empty();
        }
        String name = text.substring(0, space);
        String path = text.substring(space + 1);
        boolean directory = path.endsWith("/");
        if (name.equals(REFRESH)) {
            return Optional.of(new JournalEntry(null, NodePath.of(path), directory));
        }
        for (Action action : Action.values()) {
            if (action.text().equals(name)) {
                return Optional.of(new JournalEntry(action, NodePath.of(path), directory));
            }
        }
        return Optional.empty();
    }
}
