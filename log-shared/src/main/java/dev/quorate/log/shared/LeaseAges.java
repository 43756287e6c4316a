/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.log.shared.log.Fields;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * What the log says about each lease: the entry that has last granted or renewed it, and a time that has certainly
 * passed since. Replicated, so that a new instance does not give every lease its full TTL again.
 */
final class LeaseAges {
    /** After an outage, a lease has at least this time or its TTL. */
    private static final long GRACE_MILLIS = 60_000;

    private record Start(long index, long millis) {}

    private final Map<Long, Long> recent = new LinkedHashMap<>(); // last renewal index of leases of age 0, oldest first
    private final Map<Long, Start> ageing = new HashMap<>();
    /** The value of {@link #millis} at each stall that is some lease's first since its renewal, by entry index. */
    private final TreeMap<Long, Long> stalls = new TreeMap<>();

    private long millis; // the sum of all logged durations
    private long elapsedIndex; // of the last entry that has logged a duration or an outage
    private long outageMillis;

    void touch(long id, long index) {
        remove(id);
        recent.put(id, index);
    }

    void remove(long id) {
        recent.remove(id);
        ageing.remove(id);
    }

    /** An imported lease counts as granted before the first entry. */
    private Start startOf(long id) {
        Long index = recent.get(id);
        return index != null ? new Start(index, millis) : ageing.getOrDefault(id, new Start(0, 0));
    }

    boolean isTouchedAfter(long id, long index) {
        return startOf(id).index > index;
    }

    /** Adds a duration that began after the entry {@code since}, unless it overlaps the previous one. */
    void elapse(long since, long duration, long index) {
        if (since < elapsedIndex) {
            return;
        }
        for (Iterator<Map.Entry<Long, Long>> oldest = recent.entrySet().iterator(); oldest.hasNext(); ) {
            Map.Entry<Long, Long> lease = oldest.next();
            if (lease.getValue() > since) {
                break;
            }
            ageing.put(lease.getKey(), new Start(lease.getValue(), millis));
            oldest.remove();
        }
        millis += duration;
        elapsedIndex = index;
    }

    void outage(long index) {
        outageMillis = millis;
        elapsedIndex = index;
    }

    /** Records a stall. Each lease gets a grace period only for the first stall since its last renewal. */
    void stall(long index) {
        stalls.put(index, millis);
        Set<Long> firsts = new HashSet<>();
        firsts.add(stalls.firstKey()); // for imported leases
        recent.values().forEach(touched -> firsts.add(stalls.higherKey(touched)));
        ageing.values().forEach(start -> firsts.add(stalls.higherKey(start.index)));
        stalls.keySet().retainAll(firsts);
        elapsedIndex = index;
    }

    static long graceMillis(long ttlSeconds) {
        return Math.min(ttlSeconds * 1000, GRACE_MILLIS);
    }

    long remainingMillis(long id, long ttlSeconds) {
        Start start = startOf(id);
        Map.Entry<Long, Long> stall = stalls.higherEntry(start.index);
        long graced = Math.max(outageMillis, stall == null ? 0 : stall.getValue());
        long end = Math.max(start.millis + ttlSeconds * 1000, graced + graceMillis(ttlSeconds));
        return Math.max(0, end - millis);
    }

    void writeTo(ProtoWriter out) {
        if (!stalls.isEmpty()) {
            ProtoWriter extension = new ProtoWriter();
            stalls.forEach((index, time) -> Fields.add(extension, index, time));
            out.bytesAlways(2, extension.toBytes());
        }
        Fields.add(out, millis, elapsedIndex, outageMillis, recent.size());
        recent.forEach((id, index) -> Fields.add(out, id, index));
        ageing.forEach((id, start) -> Fields.add(out, id, start.index, start.millis));
    }

    static LeaseAges read(Fields in) {
        LeaseAges ages = new LeaseAges();
        for (Fields extension = in.extension(); extension.hasMore(); ) {
            ages.stalls.put(extension.number(), extension.number());
        }
        ages.millis = in.number();
        ages.elapsedIndex = in.number();
        ages.outageMillis = in.number();
        for (long left = in.number(); left > 0; left--) {
            ages.recent.put(in.number(), in.number());
        }
        while (in.hasMore()) {
            ages.ageing.put(in.number(), new Start(in.number(), in.number()));
        }
        return ages;
    }
}
