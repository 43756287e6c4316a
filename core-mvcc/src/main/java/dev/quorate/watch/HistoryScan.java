/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.mvcc.Change;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One bounded read of the history, shared by several lagging watchers. Confined to the dispatcher.
 *
 * <p>The next revision of each of its watchers is the start revision of the scan or a later one. A scan never ends
 * within a revision.
 */
final class HistoryScan {
    private final WatchHistory history;
    private final WatchSettings settings;
    private final long lastRevision;
    private final List<Watcher> watchers = new ArrayList<>();
    private final WatcherIndex index = new WatcherIndex();
    private final Map<WatcherGroup, EventBatches> batches = new HashMap<>();
    private final long startRevision;
    private long endRevision;

    HistoryScan(WatchHistory history, WatchSettings settings, long startRevision, long lastRevision) {
        this.history = history;
        this.settings = settings;
        this.startRevision = startRevision;
        this.lastRevision = lastRevision;
    }

    /** Adds a watcher. Its next revision must not be before the start revision. */
    void add(Watcher watcher) {
        watchers.add(watcher);
        index.add(watcher);
    }

    boolean isEmpty() {
        return watchers.isEmpty();
    }

    List<Watcher> watchers() {
        return watchers;
    }

    /** Returns the last revision that was read, inclusive. */
    long endRevision() {
        return endRevision;
    }

    /** Returns the events of the range of a watcher; null if there are none. */
    @Nullable
    EventBatches eventsFor(Watcher watcher) {
        return batches.get(Objects.requireNonNull(watcher.group, "watcher of this scan has no group"));
    }

    /**
     * Reads the history and encodes the events.
     *
     * @param previousBytesMax limit for the previous values of one revision
     * @return false if the start revision is compacted
     */
    boolean read(long previousBytesMax) {
        Matcher matcher = new Matcher();
        endRevision = lastRevision;
        try {
            history.changes(startRevision, lastRevision, matcher::visit);
        } catch (EtcdException failure) {
            if (failure.is(EtcdError.COMPACTED)) {
                return false;
            }
            throw failure;
        }
        long readBytes = 0;
        for (WatcherGroup group : matcher.groups) {
            EventBatches matched = group.takeMatched();
            readBytes = matched.prepare(firstWithPrevious(group), readBytes, settings.scanBytesMax(), previousBytesMax);
            batches.put(group, matched);
        }
        return true;
    }

    /** Values that no watcher needs must not use up the limit of the scan, or no watcher might advance. */
    private static long firstWithPrevious(WatcherGroup group) {
        long first = Long.MAX_VALUE;
        for (Watcher watcher : group.watchers) {
            if (EventVariant.hasPrevious(watcher.variant)) {
                first = Math.min(first, watcher.nextRevision);
            }
        }
        return first;
    }

    /** Adds each change to the groups that watch its key, until a limit of the scan is reached. */
    private final class Matcher {
        final List<WatcherGroup> groups = new ArrayList<>();
        private long revision;
        private int changes;
        private long bytes;

        boolean visit(Change change) {
            if (change.main() != revision) {
                if (changes >= settings.scanChangesMax() || bytes >= settings.scanBytesMax()) {
                    endRevision = revision;
                    return false;
                }
                revision = change.main();
            }
            changes++;
            ChangeEvent event = new ChangeEvent(change, history);
            index.find(change.key(), group -> {
                if (!group.hasMatches()) {
                    groups.add(group);
                }
                if (event.markMatched()) {
                    bytes += change.record().length();
                }
                group.addMatch(event);
            });
            return true;
        }
    }
}
