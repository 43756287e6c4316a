/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.bytes.Bytes;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Bounded queue that serves client addresses in turn, and the lanes of one address in turn, such as its users. An
 * address that adds many items delays other addresses by at most one item each.
 *
 * <p>When the queue is full, the address with the most items loses its newest one.
 *
 * <p>Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class FairQueue<T> {
    private final int sizeMax;
    private final Map<String, Address<T>> addresses = new LinkedHashMap<>();
    private int size;

    /** Items of one address. Both maps of this class are ordered by turn: the first is served next. */
    private static final class Address<T> {
        final Map<Bytes, ArrayDeque<T>> lanes = new LinkedHashMap<>();
        int size;
    }

    public FairQueue(int sizeMax) {
        this.sizeMax = sizeMax;
    }

    int size() {
        return size;
    }

    /**
     * Adds an item.
     *
     * @return the item that was dropped because the queue is full, possibly the new one; otherwise null
     */
    public @Nullable T add(String address, Bytes lane, T item) {
        Address<T> source = addresses.computeIfAbsent(address, _ -> new Address<>());
        source.lanes.computeIfAbsent(lane, _ -> new ArrayDeque<>()).add(item);
        source.size++;
        size++;
        return size > sizeMax ? dropNewest() : null;
    }

    private T dropNewest() {
        String address = largest(addresses, source -> source.size);
        Address<T> source = found(addresses, address);
        Bytes lane = largest(source.lanes, ArrayDeque::size);
        ArrayDeque<T> items = found(source.lanes, lane);
        T dropped = items.removeLast();
        if (items.isEmpty()) {
            source.lanes.remove(lane);
        }
        forgetOne(address, source);
        return dropped;
    }

    /** Returns the key of the largest entry, and the last one of several: a new entry is the last one. */
    private static <K, V> K largest(Map<K, V> entries, ToIntFunction<V> size) {
        return entries.entrySet().stream()
                .reduce((one, other) ->
                        size.applyAsInt(other.getValue()) >= size.applyAsInt(one.getValue()) ? other : one)
                .orElseThrow()
                .getKey();
    }

    private static <K, V> V found(Map<K, V> entries, K key) {
        return Objects.requireNonNull(entries.get(key));
    }

    private void forgetOne(String address, Address<T> source) {
        source.size--;
        size--;
        if (source.size == 0) {
            addresses.remove(address);
        }
    }

    /** Removes the next item; returns null if the queue is empty. */
    public @Nullable T poll() {
        return poll(item -> true);
    }

    /** Removes the next item that may start, if any. A lane whose first item may not start keeps its place. */
    public @Nullable T poll(Predicate<T> mayStart) {
        for (Map.Entry<String, Address<T>> address : addresses.entrySet()) {
            for (Map.Entry<Bytes, ArrayDeque<T>> lane : address.getValue().lanes.entrySet()) {
                if (mayStart.test(lane.getValue().getFirst())) {
                    return take(address.getKey(), lane.getKey());
                }
            }
        }
        return null;
    }

    private T take(String address, Bytes lane) {
        Address<T> source = found(addresses, address);
        ArrayDeque<T> items = found(source.lanes, lane);
        T next = items.removeFirst();
        source.lanes.remove(lane);
        if (!items.isEmpty()) {
            source.lanes.put(lane, items); // at the end
        }
        addresses.remove(address);
        addresses.put(address, source);
        forgetOne(address, source);
        return next;
    }
}
