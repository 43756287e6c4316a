/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Events;
import dev.quorate.mvcc.Change;
import org.jspecify.annotations.Nullable;

/**
 * The event of a change, with and without the previous value. Each form is encoded on first use and then shared by all
 * watchers. Confined to the dispatcher.
 */
final class ChangeEvent {
    final Change change;
    private final WatchHistory history;
    private boolean matched;
    private @Nullable Bytes plain;
    private @Nullable Bytes withPrevious;

    ChangeEvent(Change change, WatchHistory history) {
        this.change = change;
        this.history = history;
    }

    /** Records that a watcher matches the change. Returns true for the first one. */
    boolean markMatched() {
        boolean first = !matched;
        matched = true;
        return first;
    }

    Bytes plain() {
        Bytes event = plain;
        if (event == null) {
            event = Events.encode(change.type(), change.record(), null);
            plain = event;
        }
        return event;
    }

    /** Returns whether {@link #withPrevious} would read storage. */
    boolean needsRead() {
        return withPrevious == null && !change.created();
    }

    /** Returns the event with the record at the previous revision, or without one if that revision is compacted. */
    Bytes withPrevious() {
        Bytes event = withPrevious;
        if (event == null) {
            Bytes previous = change.created() ? null : history.recordAt(change.key(), change.main() - 1);
            event = previous == null ? plain() : Events.encode(change.type(), change.record(), previous);
            withPrevious = event;
        }
        return event;
    }
}
