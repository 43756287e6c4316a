/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.server.simulation.ServerRules.Check;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Model of the multi-version store. Records each row when the first member stores it. All other members must store the
 * same rows, and each response to a client must match them.
 */
final class Revisions {
    /** Change of a key. For a tombstone, {@code kv} contains only the key. */
    record Row(long main, long sub, boolean tombstone, KeyValue kv) {}

    /** Content of a member at an applied index, apart from its keys. */
    private record Content(long revision, int rows) {}

    private final ServerRules rules;
    // Revisions 0 and 1 are empty.
    private final List<List<Row>> byMain = new ArrayList<>(List.of(List.of(), List.of()));
    private final Map<Bytes, TreeMap<Long, Row>> byKey = new TreeMap<>();
    // Iteration order of this and the next two maps must not matter.
    private final Map<Long, TreeSet<Bytes>> byLease = new HashMap<>();
    private final Map<Bytes, Long> byValue = new HashMap<>();
    private final Map<Long, Content> contents = new HashMap<>(); // by applied index
    private long observed = 1; // highest revision in a response to a client
    private long compacted; // highest requested compaction

    Revisions(ServerRules rules) {
        this.rules = rules;
    }

    /** Records a row that a member stores. */
    void record(Object member, Row row) {
        if (row.main() == byMain.size()) {
            byMain.add(new ArrayList<>());
        }
        rules.require(row.main() < byMain.size(), "revisions have no gaps", member, row, last());
        List<Row> rows = byMain.get((int) row.main());
        if (row.sub() < rows.size()) {
            Row known = rows.get((int) row.sub());
            rules.require(known.equals(row), "all members store the same rows", member, row, known);
            return;
        }
        rules.require(
                row.main() == last() && row.sub() == rows.size(),
                "all members store the same rows",
                member,
                row,
                last());
        rows.add(row);
        Bytes key = row.kv().key();
        byKey.computeIfAbsent(key, any -> new TreeMap<>()).put(row.main(), row);
        if (row.kv().lease() != 0) {
            byLease.computeIfAbsent(row.kv().lease(), any -> new TreeSet<>()).add(key);
        }
        if (!row.tombstone() && KvClients.ALL.contains(key)) { // only these have unique values
            Bytes value = row.kv().value();
            Long before = byValue.put(value, row.main());
            if (rules.tally.applies(Check.APPLIED_ONCE, !rules.isRepeated(value))) {
                rules.require(before == null, "a write is applied once", member, row, before);
            }
        }
    }

    /** Returns the number of rows of a revision. */
    int count(long main) {
        return byMain.get((int) main).size();
    }

    /** Checks that all members have the same content at the same applied index. */
    void checkContent(Object member, long index, long revision, int rows) {
        Content present = new Content(revision, rows);
        Content known = contents.putIfAbsent(index, present);
        rules.require(
                known == null || known.equals(present),
                "members have equal content at equal applied indexes",
                member,
                index,
                present,
                known);
    }

    boolean isWritten(Bytes value) {
        return byValue.containsKey(value) && !rules.isRepeated(value);
    }

    /** Returns the last revision. */
    long last() {
        return byMain.size() - 1L;
    }

    long observed() {
        return observed;
    }

    /** Records the revision in a response to a client. */
    void observe(long revision) {
        rules.require(revision <= last(), "no response contains a revision that is not stored", revision, last());
        observed = Math.max(observed, revision);
    }

    long compacted() {
        return compacted;
    }

    void compacts(long revision) {
        compacted = Math.max(compacted, revision);
    }

    List<Row> at(long main) {
        return byMain.get((int) main);
    }

    /** Returns the last change of a key up to a revision; null if there is none. */
    @Nullable
    Row at(Bytes key, long revision) {
        TreeMap<Long, Row> rows = byKey.get(key);
        Map.Entry<Long, Row> row = rows == null ? null : rows.floorEntry(revision);
        return row == null ? null : row.getValue();
    }

    /** Returns the keys of a range at a revision, sorted. */
    List<KeyValue> range(KeyRange range, long revision) {
        List<KeyValue> found = new ArrayList<>();
        for (Bytes key : byKey.keySet()) {
            Row row = range.contains(key) ? at(key, revision) : null;
            if (row != null && !row.tombstone()) {
                found.add(row.kv());
            }
        }
        return found;
    }

    /** Returns the keys attached to a lease at a revision. */
    List<Bytes> keysOf(long lease, long revision) {
        List<Bytes> keys = new ArrayList<>();
        for (Bytes key : byLease.getOrDefault(lease, new TreeSet<>())) {
            Row row = at(key, revision);
            if (row != null && !row.tombstone() && row.kv().lease() == lease) {
                keys.add(key);
            }
        }
        return keys;
    }
}
