/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Change;
import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.View;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * The model of {@link RecipesModelIT}: what the store had under {@link #DATA} at each revision. A restore begins
 * another history. Not thread-safe.
 */
final class ModelHistory {
    static final String DATA = "data/";

    /** The value of such a key is the token of the hold that has guarded the write. */
    static final String GUARDED = DATA + "guarded/";

    // The index is the revision. An empty store has revision 1.
    private final List<List<Change>> changes = new ArrayList<>(List.of(List.of(), List.of()));
    private final List<List<Entry>> states = new ArrayList<>(List.of(List.of(), List.of()));
    private final Map<String, Entry> state = new TreeMap<>();
    private final Map<String, Long> tokens = new HashMap<>();

    long revision() {
        return changes.size() - 1L;
    }

    /** Reads the history up to a revision. Each revision changes some key, so a gap in this watch cannot hide. */
    void readUntil(long last, Quorate observer) {
        BlockingQueue<List<Change>> read = new LinkedBlockingQueue<>();
        Subscription watch = ModelApplication.retry("a watch", () -> observer.watch("", revision() + 1, read::add));
        try {
            while (revision() < last) {
                add(Results.take(read));
            }
        } finally {
            watch.close();
        }
    }

    private void add(List<Change> all) {
        assertThat(all.get(0).revision()).as("the next revision of the store").isEqualTo(revision() + 1);
        List<Change> data =
                all.stream().filter(change -> change.key().startsWith(DATA)).toList();
        assertThat(data)
                .as("a conditional write with a TTL replaces no key")
                .noneMatch(change -> change.key().startsWith(ModelApplication.SLOTS)
                        && !change.deleted()
                        && state.containsKey(change.key()));
        apply(data, state);
        changes.add(data);
        states.add(List.copyOf(state.values()));
        for (Change change : data) {
            if (change.key().startsWith(GUARDED)) {
                long token = Long.parseLong(change.text());
                assertThat(token)
                        .as("guarded writes do not interleave: the token of %s", change)
                        .isGreaterThanOrEqualTo(tokens.getOrDefault(change.key(), 0L));
                tokens.put(change.key(), token);
            }
        }
    }

    static void apply(List<Change> changes, Map<String, Entry> state) {
        for (Change change : changes) {
            if (change.deleted()) {
                state.remove(change.key());
            } else {
                state.put(
                        change.key(),
                        new Entry(
                                change.keyBytes(),
                                change.bytes(),
                                change.revision(),
                                change.createRevision(),
                                change.version(),
                                change.lease()));
            }
        }
    }

    /** Returns the changes of a revision, which may be none. */
    List<Change> changesAt(long revision) {
        return revision > revision() ? List.of() : changes.get((int) revision);
    }

    boolean had(View.Snapshot snapshot) {
        return snapshot.revision() <= revision()
                && states.get((int) snapshot.revision()).equals(snapshot.entries());
    }
}
