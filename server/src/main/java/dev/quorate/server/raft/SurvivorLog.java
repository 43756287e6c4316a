/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.model.Member;
import dev.quorate.membership.MemberIds;
import dev.quorate.membership.Membership;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apiguardian.api.API;

/**
 * Raft log of a member that has not started yet, and the logs with which it can continue as the only voter
 * ({@code --force-new-cluster}). Source: etcd v3.7.1, {@code server/storage/util.go}.
 *
 * @param applied last entry applied to the store; it counts as committed even if the log has a lower commit index
 * @param rows the members in the store
 */
@API(status = API.Status.INTERNAL)
public record SurvivorLog(long memberId, long clusterId, StoredLog log, long applied, Membership rows) {
    /** The beginning of each refusal. */
    public static final String REFUSED = "force-new-cluster is refused, and the data is unchanged: ";

    /** The remedy for a member that {@linkplain #isRemoved was removed}. */
    public static final String REMOVED = "the log has the removal of this member. Use another member, or save this"
            + " one with \"quoratectl snapshot save FILE --data-dir DIR\", and restore that file as a new cluster";

    public long commitIndex() {
        return Math.max(log.state().commit(), applied);
    }

    public long lastIndex() {
        return log.lastIndex();
    }

    /**
     * Returns the index of the last entry whose loss would matter. A new leader appends an empty entry, and may raise
     * the cluster version. A member publishes its name at each startup. A recovered cluster repeats all three by
     * itself.
     */
    public long lastWriteIndex() {
        List<Entry> entries = log.entries();
        int last = entries.size() - 1;
        while (last > 0 && !isWrite(entries.get(last))) {
            last--;
        }
        return last < 0 ? lastIndex() : entries.get(last).index();
    }

    private static boolean isWrite(Entry entry) {
        if (entry.data().isEmpty() || entry.type() != EntryType.NORMAL) {
            return !entry.data().isEmpty();
        }
        try {
            Command<?> command = Commands.decode(entry.data()).command();
            return !(command instanceof Command.ClusterVersionSet || command instanceof Command.ClusterMemberAttrSet);
        } catch (MalformedProtoException e) {
            return true;
        }
    }

    /** Returns the term of an entry, or of the snapshot with which the log begins. */
    public long termOf(long index) {
        return entries(index - 1, index).stream()
                .map(Entry::term)
                .findFirst()
                .orElse(log.snapshot().term());
    }

    public Position positionOf(long index) {
        return new Position(termOf(index), index);
    }

    /** Returns the point at which a forced recovery leaves this log, if it keeps the entries up to an index. */
    public Lineage.Fork forkAfter(long index) {
        return new Lineage.Fork(clusterId, commitIndex(), positionOf(index));
    }

    /** Returns the entries of a range, without its first index. */
    public List<Entry> entries(long afterIndex, long lastIndex) {
        return log.entries().stream()
                .filter(entry -> entry.index() > afterIndex && entry.index() <= lastIndex)
                .toList();
    }

    private List<ConfChange> changesUpTo(long index) {
        return entries(applied, index).stream()
                .filter(entry -> entry.type() == EntryType.CONF_CHANGE)
                .map(entry -> ConfChange.decode(entry.data()))
                .toList();
    }

    /** Returns the configuration after an entry from the applied one on. */
    public ConfState membersAt(long index) {
        SortedSet<Long> voters = new TreeSet<>(Long::compareUnsigned);
        SortedSet<Long> learners = new TreeSet<>(Long::compareUnsigned);
        if (applied == log.snapshot().index() && !log.snapshot().confState().equals(ConfState.EMPTY)) {
            voters.addAll(log.snapshot().confState().voters());
            learners.addAll(log.snapshot().confState().learners());
        } else {
            rows.members().forEach(member -> (member.learner() ? learners : voters).add(member.id()));
        }
        for (ConfChange change : changesUpTo(index)) {
            switch (change.type()) {
                case ADD_NODE -> voters.add(change.nodeId());
                case ADD_LEARNER_NODE -> learners.add(change.nodeId());
                case REMOVE_NODE -> List.of(voters, learners).forEach(ids -> ids.remove(change.nodeId()));
                case UPDATE_NODE -> {}
            }
        }
        learners.removeAll(voters);
        return ConfState.of(List.copyOf(voters), List.copyOf(learners));
    }

    /** Returns the peer URLs of the members at the end of the log, by id. The store may lack the latest members. */
    public Map<Long, List<String>> peerUrls() {
        Map<Long, List<String>> urls = new TreeMap<>();
        rowsAt(lastIndex()).forEach((id, row) -> urls.put(id, row.peerUrls()));
        return urls;
    }

    /** Returns the members from which a forced startup would continue. */
    public List<Member> members() {
        long index = lastIndexBeforeRemoval();
        List<Long> learners = membersAt(index).learners();
        return rowsAt(index).values().stream()
                .map(row -> new Member(row.id(), row.name(), row.peerUrls(), List.of(), learners.contains(row.id())))
                .toList();
    }

    private Map<Long, Member> rowsAt(long index) {
        Map<Long, Member> members = new TreeMap<>();
        rows.members().forEach(row -> members.put(row.id(), row));
        for (ConfChange change : changesUpTo(index)) {
            if (change.type() == ConfChange.Type.REMOVE_NODE) {
                members.remove(change.nodeId());
            } else if (!MemberRecords.decodeContext(change.context()).promote()) {
                Member row = MemberRecords.decode(change.context());
                members.put(change.nodeId(), new Member(change.nodeId(), row.name(), row.peerUrls(), List.of(), false));
            }
        }
        return members;
    }

    /**
     * Returns whether this member has bootstrapped its cluster alone, and has never had a peer. The cluster id is the
     * hash of the initial member ids, and a later member stays listed as a member or as removed.
     */
    public boolean hasAlwaysBeenAlone() {
        return clusterId == MemberIds.ofCluster(List.of(memberId)) && knowsNoPeer();
    }

    /** Returns whether the log and the store name no other member, not even a removed one. */
    public boolean knowsNoPeer() {
        return applied >= log.snapshot().index() // otherwise the rows are incomplete
                && rows.removed().isEmpty()
                && peerUrls().keySet().equals(Set.of(memberId))
                && changesUpTo(lastIndex()).stream().allMatch(change -> change.nodeId() == memberId);
    }

    /**
     * Returns whether this is the log of a plain store: it has always been alone, and still has the default peer URL or
     * the default name. The caller checks that the directory has no record of the autopilot.
     */
    public boolean isPlain() {
        Member row = rows.member(memberId);
        return hasAlwaysBeenAlone()
                && (Flags.INITIAL_ADVERTISE_PEER_URLS
                                .defaultValue()
                                .equals(peerUrls().get(memberId))
                        || (row != null && row.name().equals(MemberConfig.DEFAULTS.name())));
    }

    /**
     * Returns whether this member was to bootstrap a cluster with others, but has never seen an election. It has then
     * neither voted nor acknowledged a write.
     */
    public boolean isUnused() {
        return clusterId != MemberIds.ofCluster(List.of(memberId))
                && log.snapshot().index() == 0
                && term() <= 1
                && log.entries().stream().allMatch(entry -> entry.type() == EntryType.CONF_CHANGE);
    }

    /** Returns whether this member is removed up to an entry. Its id can then never vote again. */
    public boolean isRemoved(long index) {
        return rows.isRemoved(memberId)
                || changesUpTo(index).stream()
                        .anyMatch(
                                change -> change.type() == ConfChange.Type.REMOVE_NODE && change.nodeId() == memberId);
    }

    /** Returns the last entry, or the one before an uncommitted removal of this member or of the last voter. */
    public long lastIndexBeforeRemoval() {
        for (Entry entry : entries(commitIndex(), lastIndex())) {
            long index = entry.index();
            if (entry.type() == EntryType.CONF_CHANGE
                    && (isRemoved(index) || membersAt(index).voters().isEmpty())) {
                return index - 1;
            }
        }
        return lastIndex();
    }

    /** Continues the same log after an entry from the commit index on, and discards the later entries. */
    public RaftBootstrap aloneAfter(long index) {
        List<Entry> forced = removeOthersAfter(index);
        return new RaftBootstrap(committed(log.snapshot(), index, forced), forced);
    }

    /**
     * Returns a new log that begins at the applied entry and commits all later ones: a follower acknowledges a write
     * before it learns that it is committed.
     *
     * @param ownUrls the peer URLs that this member has from now on
     */
    public StoredLog wholeAlone(List<String> ownUrls) {
        SnapshotMark start =
                applied == 0 ? SnapshotMark.NONE : new SnapshotMark(applied, termOf(applied), membersAt(applied));
        List<Entry> forced = new ArrayList<>(removeOthersAfter(lastIndex()));
        if (!Set.copyOf(ownUrls).equals(Set.copyOf(peerUrls().getOrDefault(memberId, ownUrls)))) {
            Bytes row = MemberRecords.encode(new Member(memberId, "", ownUrls, List.of(), false));
            long index = lastIndex() + 1 + forced.size();
            forced.add(RaftBootstrap.change(term(), index, ConfChange.Type.UPDATE_NODE, memberId, row));
        }
        return committed(start, lastIndex(), forced);
    }

    private StoredLog committed(SnapshotMark start, long lastKept, List<Entry> forced) {
        List<Entry> entries = new ArrayList<>(entries(start.index(), lastKept));
        entries.addAll(forced);
        return new StoredLog(new HardState(term(), log.state().vote(), lastKept + forced.size()), start, entries);
    }

    /** A torn write can leave entries of a term that the hard state has not reached. */
    private long term() {
        return Math.max(log.state().term(), termOf(lastIndex()));
    }

    /** This member becomes a voter first, since a configuration without voters is invalid. */
    private List<Entry> removeOthersAfter(long index) {
        ConfState members = membersAt(index);
        List<Entry> forced = new ArrayList<>();
        if (!members.voters().contains(memberId)) {
            Member self = new Member(memberId, "", List.of("http://localhost:2380"), List.of(), false);
            Bytes context = members.learners().contains(memberId)
                    ? MemberRecords.encodeContext(new MemberRecords.Context(self, true))
                    : MemberRecords.encode(self);
            forced.add(RaftBootstrap.change(term(), index + 1, ConfChange.Type.ADD_NODE, memberId, context));
        }
        SortedSet<Long> others = new TreeSet<>(Long::compareUnsigned);
        others.addAll(members.voters());
        others.addAll(members.learners());
        others.remove(memberId);
        for (long other : others) {
            long next = index + 1 + forced.size();
            forced.add(RaftBootstrap.change(term(), next, ConfChange.Type.REMOVE_NODE, other, Bytes.EMPTY));
        }
        return forced;
    }
}
