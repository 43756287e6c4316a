/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.rollback;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.session.Session;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Keys that were written and then deleted between two revisions. A missing key has no revision, so only the history
 * shows whether a client has used it meanwhile. The history is read on first use.
 */
final class Deletions {
    private final Session session;
    private final Client client;
    private final KeyRange range;
    private final long firstExclusive;
    private final long last;
    private final Map<Bytes, Long> lastPuts = new HashMap<>();
    /** All deletions after this revision are known; -1 until the history is read. */
    private long knownAfter = -1;

    Deletions(Session session, Client client, KeyRange range, long firstExclusive, long last) {
        this.session = session;
        this.client = client;
        this.range = range;
        this.firstExclusive = firstExclusive;
        this.last = last;
    }

    /**
     * Returns the mod revision of the last deleted value of a key; 0 if no deletion is known. If a compaction has kept
     * only the deletion, returns the negated revision of that deletion.
     */
    long lastPut(Bytes key) {
        read();
        return lastPuts.getOrDefault(key, 0L);
    }

    /** Returns whether the history after a revision is complete. */
    boolean covers(long revision) {
        read();
        return Math.max(1, revision) >= knownAfter;
    }

    boolean isEmpty() {
        read();
        return lastPuts.isEmpty();
    }

    private void read() {
        if (knownAfter < 0) {
            knownAfter = Math.max(1, firstExclusive); // revision 1 is the empty store
            for (boolean done = false; !done && knownAfter < last; ) {
                WatchCreateRequest request = new WatchCreateRequest(
                        range, knownAfter + 1, false, List.of(WatchFilter.NO_PUT), /* prevKv= */ true, 0, true);
                try (Watcher watcher = new Watcher(client.services(), request)) {
                    done = read(watcher);
                }
            }
        }
    }

    /** Returns whether the watcher has reached the last revision. If not, advances {@link #knownAfter}. */
    private boolean read(Watcher watcher) {
        for (long reached = 0; reached < last; ) {
            WatchResponse response = watcher.nextOrProgress(session.commandDeadline());
            if (response == null || response.canceled()) {
                boolean compacted = response != null && response.compactRevision() > knownAfter;
                knownAfter = compacted ? Objects.requireNonNull(response).compactRevision() : last;
                return false;
            }
            reached = response.events().isEmpty() ? response.header().revision() : reached;
            for (Event event : response.events()) {
                reached = event.kv().modRevision();
                KeyValue deleted = event.prevKv();
                if (deleted == null) {
                    knownAfter = reached;
                    lastPuts.put(event.kv().key().compact(), -reached);
                } else if (deleted.modRevision() > firstExclusive) {
                    lastPuts.put(event.kv().key().compact(), deleted.modRevision());
                }
            }
        }
        return true;
    }
}
