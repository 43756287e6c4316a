/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core.tracker;

import dev.quorate.raft.core.quorum.IdSet;
import java.util.Arrays;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Progress of each member, in unsigned order of the ids. The map is immutable, but the progress objects are not. */
@API(status = API.Status.INTERNAL)
public final class ProgressMap {
    static final ProgressMap EMPTY = new ProgressMap(IdSet.EMPTY, new Progress[0]);

    /** Called for each member. */
    @FunctionalInterface
    public interface Visitor {
        /** Called for each member. */
        void visit(long id, Progress progress);
    }

    private final IdSet ids;
    private final Progress[] all;

    private ProgressMap(IdSet ids, Progress[] all) {
        this.ids = ids;
        this.all = all;
    }

    private int position(long id) {
        for (int i = 0; i < all.length; i++) {
            if (ids.at(i) == id) {
                return i;
            }
        }
        return -1;
    }

    /**
     * Returns the progress of a member.
     *
     * @return its progress, null if it is not a member
     */
    @Nullable
    public Progress get(long id) {
        int at = position(id);
        return at < 0 ? null : all[at];
    }

    /** Returns whether a member has a progress. */
    public boolean contains(long id) {
        return position(id) >= 0;
    }

    /** Returns the ids of all members. */
    public IdSet ids() {
        return ids;
    }

    /** Calls a visitor for each member, in unsigned order of the ids. */
    public void forEach(Visitor visitor) {
        for (int i = 0; i < all.length; i++) {
            visitor.visit(ids.at(i), all[i]);
        }
    }

    ProgressMap with(long id, Progress progress) {
        IdSet more = ids.with(id);
        Progress[] those = new Progress[more.size()];
        for (int i = 0; i < those.length; i++) {
            int at = position(more.at(i));
            those[i] = more.at(i) == id || at < 0 ? progress : all[at];
        }
        return new ProgressMap(more, those);
    }

    ProgressMap without(long id) {
        int at = position(id);
        if (at < 0) {
            return this;
        }
        Progress[] fewer = Arrays.copyOf(all, all.length - 1);
        System.arraycopy(all, at + 1, fewer, at, fewer.length - at);
        return new ProgressMap(ids.without(id), fewer);
    }

    /** Returns a deep copy. */
    ProgressMap copy() {
        Progress[] copies = new Progress[all.length];
        Arrays.setAll(copies, i -> all[i].copy());
        return new ProgressMap(ids, copies);
    }

    /** Formats the progress of each member on a line, as etcd does. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        forEach((id, progress) -> text.append(Long.toUnsignedString(id))
                .append(": ")
                .append(progress)
                .append('\n'));
        return text.toString();
    }
}
