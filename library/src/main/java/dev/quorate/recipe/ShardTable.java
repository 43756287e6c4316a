/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ShardKeys} at one revision, and the assignment that each instance derives from them.
 *
 * <p>Each of n instances has a quota of {@code count / n}. The remainder goes first to those that already own more, and
 * then to the oldest. So the fewest shards move, and the quotas stay the same while they do. The free shards are dealt
 * in order to the instances below their quota, the oldest first, so that they do not compete.
 */
final class ShardTable {
    final @Nullable KeyValue record;
    final SortedMap<Integer, KeyValue> owners;
    final Map<Long, KeyValue> instances = new LinkedHashMap<>(); // by lease, the oldest first
    private final List<KeyValue> workers; // the instances that have the recorded count and are not leaving

    /** The number of shards that an instance may keep, and the free ones that it is to acquire. */
    record Share(int quota, List<Integer> free) {
        static final Share NONE = new Share(0, List.of());
    }

    ShardTable(ShardKeys keys, KeyTree stored) {
        KeyValue count = stored.get(keys.count());
        record = count;
        owners = keys.ownersIn(stored);
        Participants all = keys.instances();
        KeyRange range = all.range();
        StreamSupport.stream(stored.spliterator(), false)
                .filter(key -> range.contains(key.key()) && all.hasItsLease(key))
                .sorted(Comparator.comparingLong(KeyValue::createRevision))
                .forEach(key -> instances.put(key.lease(), key));
        workers = instances.values().stream()
                .filter(key -> count != null && key.value().equals(count.value()))
                .toList();
    }

    /** Returns whether a live instance has the recorded count, or a shard is held. */
    boolean isInUse() {
        return !workers.isEmpty() || !owners.isEmpty();
    }

    /** Returns whether the record is no longer in use, and an instance is the oldest that waits. */
    boolean mayRecord(KeyValue own) {
        return !isInUse()
                && instances.values().stream()
                        .filter(key -> !key.value().toUtf8().endsWith(ShardKeys.LEAVING))
                        .limit(1)
                        .anyMatch(own::equals);
    }

    Share shareOf(KeyValue own, int count) {
        if (!workers.contains(own)) {
            return Share.NONE;
        }
        Map<Long, Integer> owned = new HashMap<>();
        owners.values().forEach(key -> owned.merge(key.lease(), 1, Integer::sum));
        int base = count / workers.size();
        List<KeyValue> favoured = workers.stream()
                .sorted(Comparator.comparing(key -> owned.getOrDefault(key.lease(), 0) <= base))
                .limit(count % workers.size())
                .toList();
        int quota = 0;
        int dealt = 0;
        int lacking = 0;
        for (KeyValue worker : workers.subList(0, workers.indexOf(own) + 1)) {
            dealt += lacking;
            quota = favoured.contains(worker) ? base + 1 : base;
            lacking = Math.max(0, quota - owned.getOrDefault(worker.lease(), 0));
        }
        // Owners have another count only if an operator has overwritten the record. They then give up their shards.
        boolean mixed = instances.values().stream()
                .filter(key -> owned.containsKey(key.lease()))
                .anyMatch(key ->
                        !key.value().toUtf8().replace(ShardKeys.LEAVING, "").equals(Integer.toString(count)));
        return new Share(
                quota,
                IntStream.range(0, mixed ? 0 : count)
                        .filter(shard -> !owners.containsKey(shard))
                        .skip(dealt)
                        .limit(lacking)
                        .boxed()
                        .toList());
    }
}
