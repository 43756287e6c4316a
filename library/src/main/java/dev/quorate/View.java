/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.LocalView;
import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * A local copy of the keys with a prefix, which stays current. Reading it needs no call to the store, and works during
 * an outage. After its end it keeps its last state. Thread-safe.
 *
 * @see Quorate#view(String, java.util.function.Consumer)
 */
@API(status = API.Status.EXPERIMENTAL)
public interface View extends Subscription {
    /** Returns the present state. This copies nothing, so it is cheap for a view of any size. */
    Snapshot snapshot();

    /** Returns the revision of the present state. It never decreases. */
    default long revision() {
        return snapshot().revision();
    }

    /**
     * Waits until the view has reached a revision, even one that has changed nothing under its prefix. So
     * {@code view.await(store.put(key, value))} lets a writer read its own write. The listener may still be running.
     *
     * @return a state at that revision or a later one
     * @throws QuorateException at the time limit of the client, or if the view has ended
     * @throws IllegalStateException if the view's own listener would wait, since the view advances only after it
     */
    Snapshot await(long revision) throws InterruptedException;

    /** The keys with the prefix, exactly as the store had them at one revision. Immutable. */
    final class Snapshot {
        private final LocalView.State state;

        Snapshot(LocalView.State state) {
            this.state = state;
        }

        /** Returns the revision of the store. */
        public long revision() {
            return state.revision();
        }

        /** Returns the entry of a key, if it exists. The key includes the prefix of the view. */
        public Optional<Entry> get(String key) {
            return get(Arguments.key(key));
        }

        /** Like {@link #get(String)}, for bytes. */
        public Optional<Entry> get(Bytes key) {
            return Optional.ofNullable(state.keys().get(Arguments.key(key))).map(Entry::of);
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
