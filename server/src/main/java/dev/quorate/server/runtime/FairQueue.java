/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.password;

import dev.quorate.api.bytes.Bytes;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Bounded queue that serves client addresses in turn, and the users of one address in turn. An address that adds many
 * items delays other addresses by at most one item each.
 *
 * <p>When the queue is full, the address with the most items loses its newest one.
 *
 * <p>Not thread-safe.
 */
final class FairQueue<T> {
    private final int sizeMax;
    private final Map<String, Address<T>> addresses = new LinkedHashMap<>();
    private int size;

    /** Items of one address. Both maps of this class are ordered by turn: the first is served next. */
    private static final class Address<T> {
        final Map<Bytes, ArrayDeque<T>> users = new LinkedHashMap<>();
        int size;
    }

    FairQueue(int sizeMax) {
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
    @Nullable
    T add(String address, Bytes user, T item) {
        Address<T> source = addresses.computeIfAbsent(address, unused -> new Address<>());
        source.users.computeIfAbsent(user, unused -> new ArrayDeque<>()).add(item);
        source.size++;
        size++;
        return size > sizeMax ? dropNewest() : null;
    }

    private T dropNewest() {
        String address = largest(addresses, source -> source.size);
        Address<T> source = found(addresses, address);
        Bytes user = largest(source.users, ArrayDeque::size);
        ArrayDeque<T> items = found(source.users, user);
        T dropped = items.removeLast();
        if (items.isEmpty()) {
            source.users.remove(user);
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
    @Nullable
    T poll() {
        if (size == 0) {
            return null;
        }
        String address = addresses.keySet().iterator().next();
        Address<T> source = found(addresses, address);
        Bytes user = source.users.keySet().iterator().next();
        ArrayDeque<T> items = found(source.users, user);
        T next = items.removeFirst();
        source.users.remove(user);
        if (!items.isEmpty()) {
            source.users.put(user, items); // at the end
        }
        addresses.remove(address);
        addresses.put(address, source);
        forgetOne(address, source);
        return next;
    }
}
