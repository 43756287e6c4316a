/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.shared.loop.Loop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The key prefixes that each instance watches. They travel in the log, since any role can listen to notifications.
 * Snapshots omit them, so each instance repeats its own after a hello.
 */
final class Interests {
    private static final int PREFIXES_MAX = 64;
    private static final long LINGER_NANOS = 30 * Loop.SECOND;

    private final long self;
    private final Fold fold;
    private final Replica replica;
    private final Map<Long, List<Bytes>> logged = new HashMap<>();
    private Prefixes ofOthers = new Prefixes(0);
    private Prefixes own = new Prefixes(0); // watched in this period or in the one before
    private Prefixes recent = new Prefixes(PREFIXES_MAX); // watched in this period
    private long periodEndNanos;
    private long sentNanos;
    private boolean repeats;

    Interests(long self, Fold fold, Replica replica, long now) {
        this.self = self;
        this.fold = fold;
        this.replica = replica;
        periodEndNanos = now;
        sentNanos = now - Loop.SECOND;
    }

    /** An ended watch keeps its prefix for a period or two, since a lock's next waiter will need it again. */
    void tick(long now) {
        if (now - periodEndNanos >= 0) {
            periodEndNanos = now + LINGER_NANOS;
            Prefixes both = recent;
            Prefixes next = new Prefixes(PREFIXES_MAX);
            replica.observeWatches(range -> {
                both.add(range);
                next.add(range);
            });
            own = both;
            recent = next;
        }
        if (logged.keySet().retainAll(fold.instances.keySet())) {
            merge();
        }
    }

    /** Returns whether the log lacks the own prefixes. They are appended at most once per second. */
    boolean isDue(long now) {
        return now - sentNanos >= Loop.SECOND && (repeats || !own.list().equals(logged.getOrDefault(self, List.of())));
    }

    Batch.Item item(long now) {
        sentNanos = now;
        return Batch.Item.watches(own.list());
    }

    /** Applies a batch that {@link Fold#counts} has accepted. */
    void take(Batch batch) {
        for (Batch.Item item : batch.items()) {
            if (item.type() == Batch.Type.HELLO) {
                repeats |= !logged.getOrDefault(self, List.of()).isEmpty();
            } else if (item.type() == Batch.Type.WATCHES) {
                repeats &= batch.writer() != self;
                logged.put(batch.writer(), item.prefixes());
                merge();
            }
        }
    }

    private void merge() {
        ofOthers = new Prefixes(Integer.MAX_VALUE);
        logged.forEach((id, prefixes) -> {
            if (id != self) {
                prefixes.forEach(ofOthers::add);
            }
        });
    }

    boolean isWatchedElsewhere(Bytes key) {
        return ofOthers.covers(key);
    }
}
