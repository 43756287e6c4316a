/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.schema.MemberRecords;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What has happened in one cluster, derived from the applied entries and the responses to clients. */
final class ClusterHistory {
    final int number; // in the order of the foundings
    final long id;
    final @Nullable ClusterHistory parent; // the history that a forced recovery has continued
    final List<Member> founders;
    final Map<Long, Entry> applied = new HashMap<>();
    final Map<Long, Long> admittedAt = new HashMap<>(); // index of the entry, by member id
    final List<Write> confirmed = new ArrayList<>();
    final List<Write> restored = new ArrayList<>(); // from the snapshot of the bootstrap
    final NavigableMap<Long, Map<Long, Member>> configurations = new TreeMap<>(); // by the index of their entry
    long lastFounderIndex; // the log begins with an entry for each founder
    long revision; // the highest of all responses
    long leaderMillis; // when it last had a leader
    long forkedMillis; // when a recovery last left it

    record Write(Bytes key, long revision, Entry entry) {}

    ClusterHistory(int number, long id, List<Member> founders) {
        this.number = number;
        this.id = id;
        this.founders = founders;
        parent = null;
        lastFounderIndex = founders.size();
        Map<Long, Member> first = new TreeMap<>();
        founders.forEach(founder -> first.put(founder.id(), founder));
        configurations.put(0L, first);
        founders.stream().filter(Member::learner).forEach(learner -> admittedAt.put(learner.id(), lastFounderIndex));
    }

    /** Continues a history from the store of a survivor, which had these acknowledged writes. */
    ClusterHistory(long id, ClusterHistory parent, long appliedIndex, List<Write> kept) {
        this.id = id;
        this.parent = parent;
        number = parent.number;
        founders = parent.founders;
        lastFounderIndex = parent.lastFounderIndex;
        applied.putAll(parent.applied);
        applied.keySet().removeIf(index -> index > appliedIndex);
        admittedAt.putAll(parent.admittedAt);
        admittedAt.values().removeIf(index -> index > appliedIndex);
        configurations.putAll(parent.configurations.headMap(appliedIndex, true));
        confirmed.addAll(kept);
        restored.addAll(parent.restored);
        revision = kept.stream().mapToLong(Write::revision).max().orElse(0);
    }

    /** Returns the restored writes, and those of the acknowledged ones that pass a test. */
    List<Write> writes(Predicate<Write> test) {
        return Stream.concat(restored.stream(), confirmed.stream().filter(test)).toList();
    }

    /** Returns the history that was bootstrapped. */
    ClusterHistory root() {
        return parent == null ? this : parent.root();
    }

    /** Returns whether this is a history, or continues it. */
    boolean continues(long clusterId) {
        return id == clusterId || (parent != null && parent.continues(clusterId));
    }

    /** Returns the last entry up to an index that writes a key. */
    Entry entryOf(Bytes key, long lastIndex) {
        for (long index = lastIndex; ; index--) {
            Entry entry = Objects.requireNonNull(applied.get(index));
            if (new String(entry.data().toArray(), StandardCharsets.ISO_8859_1).contains(key.toUtf8())) {
                return entry;
            }
        }
    }

    Map<Long, Member> members() {
        return configurations.lastEntry().getValue();
    }

    Map<Long, Member> membersBefore(long index) {
        return Objects.requireNonNull(configurations.lowerEntry(index)).getValue();
    }

    /** Returns the members after a change, as if it were valid. */
    static Map<Long, Member> after(Map<Long, Member> before, ConfChange change) {
        Map<Long, Member> next = new TreeMap<>(before);
        switch (change.type()) {
            case ADD_LEARNER_NODE ->
                next.put(
                        change.nodeId(),
                        MemberRecords.decodeContext(change.context()).member());
            case REMOVE_NODE -> next.remove(change.nodeId());
            case UPDATE_NODE -> {
                List<String> urls =
                        MemberRecords.decodeContext(change.context()).member().peerUrls();
                next.computeIfPresent(
                        change.nodeId(), (id, old) -> new Member(id, old.name(), urls, List.of(), old.learner()));
            }
            case ADD_NODE ->
                next.computeIfPresent(
                        change.nodeId(), (id, old) -> new Member(id, old.name(), old.peerUrls(), List.of(), false));
        }
        return next;
    }

    static boolean hasMajority(Collection<Member> members, LongPredicate counts) {
        List<Member> voters = members.stream().filter(one -> !one.learner()).toList();
        return voters.stream().filter(one -> counts.test(one.id())).count() > voters.size() / 2;
    }
}
