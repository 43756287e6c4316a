/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.recipe.KeyTree;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.WorkLog;
import java.time.Instant;
import java.util.AbstractList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A local copy of the keys with a prefix, which stays current. Reading it needs no call to the store, and works during
 * an outage. After {@link #close} it keeps its last state. After any other end, reading it throws a
 * {@link QuorateException} with the cause. Thread-safe.
 *
 * @see Quorate#view(String, java.util.function.Consumer)
 */
@API(status = API.Status.STABLE)
public interface View extends Subscription {
    /** Returns the present state. This copies nothing, so it is cheap for a view of any size. */
    Snapshot snapshot();

    /** Returns the revision of the present state. It decreases only if the store is restored or replaced. */
    default long revision() {
        return snapshot().revision();
    }

    /**
     * Returns when the store last sent changes, or confirmed that there are none. The view asks every five seconds, so
     * an older time means that it is cut off or waits for its listener.
     *
     * @return the epoch if the implementation does not know
     */
    Instant lastContact();

    /**
     * Waits until the view has reached a revision, even one that has changed nothing under its prefix. So
     * {@code view.await(store.put(key, value))} lets a writer read its own write. The listener may still be running. A
     * remote store is asked to confirm that it has not been restored. In an outage, a state that has the revision is
     * therefore returned only at the time limit; {@link #snapshot} does not wait.
     *
     * @return a state at that revision or a later one
     * @throws QuorateException at the time limit of the client, or if the view has ended
     * @throws IllegalStateException if the view's own listener would wait, since the view advances only after it
     */
    Snapshot await(long revision) throws InterruptedException;

    /**
     * One step of a view: its changes, and the state to which they have led. Immutable.
     *
     * @see Quorate#follow(String, java.util.function.Consumer)
     */
    final class Update {
        private final List<Change> changes;
        private final Snapshot snapshot;
        private final Map<Change, Entry> replaced = new HashMap<>();

        Update(@Nullable Snapshot former, List<Change> changes, Snapshot snapshot) {
            this.changes = changes;
            this.snapshot = snapshot;
            if (former == null) {
                return;
            }
            Map<Bytes, Change> latest = new HashMap<>(); // a key may change in several revisions of one step
            for (Change change : changes) {
                Change earlier = latest.put(change.keyBytes(), change);
                if (earlier == null) {
                    former.get(change.keyBytes()).ifPresent(entry -> replaced.put(change, entry));
                } else if (!earlier.deleted()) {
                    replaced.put(change, earlier.entry());
                }
            }
        }

        /** Returns the changes, in order. */
        public List<Change> changes() {
            return changes;
        }

        /** Returns the state after all changes. */
        public Snapshot snapshot() {
            return snapshot;
        }

        /** Returns the entry that one of these changes has replaced or deleted in the view; empty for a new key. */
        public Optional<Entry> previous(Change change) {
            return Optional.ofNullable(replaced.get(change));
        }
    }

    /** The keys with the prefix, exactly as the store had them at one revision. Immutable. */
    final class Snapshot {
        private final Bytes prefix;
        private final LocalView.State state;

        Snapshot(Bytes prefix, LocalView.State state) {
            this.prefix = prefix;
            this.state = state;
        }

        /** Returns the revision of the store. */
        public long revision() {
            return state.revision();
        }

        /**
         * Returns the entry of a key, if it exists.
         *
         * @throws IllegalArgumentException if the key does not start with the prefix of the view
         */
        public Optional<Entry> get(String key) {
            return get(Arguments.key(key));
        }

        /** Like {@link #get(String)}, for bytes. */
        public Optional<Entry> get(Bytes key) {
            requireInView(Arguments.key(key), "the key ");
            return Optional.ofNullable(state.keys().get(key)).map(Entry::of);
        }

        private void requireInView(Bytes key, String kind) {
            if (!key.startsWith(prefix)) {
                throw new IllegalArgumentException("the view of " + WorkLog.quote(prefix.toUtf8()) + " cannot know "
                        + kind + WorkLog.quote(key.toUtf8()) + "; pass the key with its prefix");
            }
        }

        /**
         * Like {@link #entries()}, but only those whose keys start with a prefix. Finding them takes logarithmic time.
         *
         * @throws IllegalArgumentException if the prefix does not start with the prefix of the view
         */
        public List<Entry> entries(String prefix) {
            return entries(Arguments.utf8(prefix, "prefix"));
        }

        /** Like {@link #entries(String)}, for bytes. */
        public List<Entry> entries(Bytes prefix) {
            requireInView(Arguments.present(prefix, "prefix"), "all keys that start with ");
            KeyRange range = KeyRange.prefix(prefix);
            KeyTree keys = state.keys();
            return entries()
                    .subList(keys.countBelow(prefix), range.isFromKey() ? keys.size() : keys.countBelow(range.end()));
        }

        /** Returns all entries, in the order of the keys. The list cannot be changed. */
        public List<Entry> entries() {
            return new AbstractList<>() {
                @Override
                public Entry get(int index) {
                    return Entry.of(state.keys().at(index));
                }

                @Override
                public int size() {
                    return state.keys().size();
                }
            };
        }

        @Override
        public String toString() {
            return "Snapshot[" + state.keys().size() + " keys, revision " + revision() + "]";
        }
    }
}
