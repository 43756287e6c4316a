/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core.quorum;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import org.apiguardian.api.API;

/** Immutable set of member ids in unsigned order. A sorted array, since groups are small. */
@API(status = API.Status.INTERNAL)
public final class IdSet {
    /** The empty set. */
    public static final IdSet EMPTY = new IdSet(new long[0]);

    private final long[] ids;

    private IdSet(long[] ids) {
        this.ids = ids;
    }

    /** Returns the number of ids. */
    public int size() {
        return ids.length;
    }

    /**
     * Returns whether the set is empty.
     *
     * @return true if it has no ids
     */
    public boolean isEmpty() {
        return ids.length == 0;
    }

    /**
     * Returns an id by its position in unsigned order.
     *
     * @param position the position, from 0 on
     */
    public long at(int position) {
        return ids[position];
    }

    /**
     * Returns whether the set contains an id.
     *
     * @return true if it does
     */
    public boolean contains(long id) {
        for (long each : ids) {
            if (each == id) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns a set with an additional id.
     *
     * @return this set if it contains the id already
     */
    public IdSet with(long id) {
        if (contains(id)) {
            return this;
        }
        int at = 0;
        while (at < ids.length && Long.compareUnsigned(ids[at], id) < 0) {
            at++;
        }
        long[] more = new long[ids.length + 1];
        System.arraycopy(ids, 0, more, 0, at);
        more[at] = id;
        System.arraycopy(ids, at, more, at + 1, ids.length - at);
        return new IdSet(more);
    }

    /**
     * Returns a set without an id.
     *
     * @return this set if it does not contain the id
     */
    public IdSet without(long id) {
        return contains(id)
                ? new IdSet(Arrays.stream(ids).filter(each -> each != id).toArray())
                : this;
    }

    /**
     * Returns the union with another set.
     *
     * @return all ids of both sets
     */
    public IdSet union(IdSet other) {
        IdSet all = this;
        for (long id : other.ids) {
            all = all.with(id);
        }
        return all;
    }

    /**
     * Returns the size of the symmetric difference with another set.
     *
     * @return the number of ids that are in only one of the sets
     */
    public int differences(IdSet other) {
        return 2 * union(other).size() - size() - other.size();
    }

    /**
     * Returns the ids in unsigned order.
     *
     * @return a new list
     */
    public List<Long> toList() {
        List<Long> list = new ArrayList<>(ids.length);
        for (long id : ids) {
            list.add(id);
        }
        return list;
    }

    /** Formats the ids as etcd does, in hexadecimal: {@code (1 2 a)}. */
    @Override
    public String toString() {
        StringJoiner text = new StringJoiner(" ", "(", ")");
        for (long id : ids) {
            text.add(Long.toHexString(id));
        }
        return text.toString();
    }
}
