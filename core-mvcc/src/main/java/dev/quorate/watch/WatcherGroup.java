/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import java.util.ArrayList;
import java.util.List;

/**
 * The watchers of one range. They receive the same events, except for filters and previous values, so events are
 * encoded once per group.
 */
final class WatcherGroup {
    final KeyRange range;
    final List<Watcher> watchers = new ArrayList<>(1);

    /** Number of watchers that need previous values. */
    private int withPrevious;

    /** Number of those that do not filter out deletions. */
    private int withPreviousOfDeletes;

    /** Events that are not delivered yet; confined to the dispatcher. */
    private List<ChangeEvent> matches = List.of();

    WatcherGroup(KeyRange range) {
        this.range = range;
    }

    void add(Watcher watcher) {
        watcher.group = this;
        watcher.indexInGroup = watchers.size();
        watchers.add(watcher);
        if (EventVariant.hasPrevious(watcher.variant)) {
            withPrevious++;
            withPreviousOfDeletes += EventVariant.includes(watcher.variant, EventType.DELETE) ? 1 : 0;
        }
    }

    /** Removes a watcher and moves the last one to its index. */
    void remove(Watcher watcher) {
        Watcher last = watchers.removeLast();
        if (last != watcher) {
            watchers.set(watcher.indexInGroup, last);
            last.indexInGroup = watcher.indexInGroup;
        }
        watcher.group = null;
        if (EventVariant.hasPrevious(watcher.variant)) {
            withPrevious--;
            withPreviousOfDeletes -= EventVariant.includes(watcher.variant, EventType.DELETE) ? 1 : 0;
        }
    }

    boolean hasMatches() {
        return !matches.isEmpty();
    }

    void addMatch(ChangeEvent event) {
        if (matches.isEmpty()) {
            matches = new ArrayList<>(1);
        }
        matches.add(event);
    }

    /** Returns the events added since the last call. */
    EventBatches takeMatched() {
        EventBatches batches = new EventBatches(
                matches,
                new EventBatches.Needs(withPrevious < watchers.size(), withPrevious > 0, withPreviousOfDeletes > 0));
        matches = List.of();
        return batches;
    }
}
