/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.timeline.Position;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Log of a member at its start.
 *
 * <p>In a new cluster, each member writes the same committed entries: one configuration change per member, sorted by
 * id. A member that joins an existing cluster starts with an empty log and receives all entries from the leader. A
 * restarted member continues its log.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/bootstrap.go}, {@code server/storage/util.go}; raft v3.7.0,
 * {@code bootstrap.go}.
 *
 * @param log content of the log, including the new entries
 * @param bootstrap entries to append to the log
 */
@API(status = API.Status.INTERNAL)
public record RaftBootstrap(StoredLog log, List<Entry> bootstrap) {
    /** Creates the log of a new member; empty without initial members, as it then comes from a leader. */
    public static RaftBootstrap of(List<Member> initialMembers) {
        if (initialMembers.isEmpty()) {
            return new RaftBootstrap(new StoredLog(HardState.EMPTY, SnapshotMark.NONE, List.of()), List.of());
        }
        List<Entry> entries = new ArrayList<>();
        for (Member member : initialMembers) {
            long index = 1L + entries.size();
            entries.add(change(1, index, ConfChange.Type.ADD_NODE, member.id(), MemberRecords.encode(member)));
        }
        return new RaftBootstrap(
                new StoredLog(new HardState(1, 0, entries.size()), SnapshotMark.NONE, entries), entries);
    }

    /** Continues an existing log. */
    public static RaftBootstrap of(WalContent content) {
        return new RaftBootstrap(new StoredLog(content.state(), content.snapshot(), content.entries()), List.of());
    }

    /** Returns the last entry before the new ones. */
    public Position storedEnd() {
        int stored = log.entries().size() - bootstrap.size();
        Entry last = stored > 0 ? log.entries().get(stored - 1) : null;
        return last == null
                ? new Position(log.snapshot().term(), log.snapshot().index())
                : new Position(last.term(), last.index());
    }

    /** Adds the entries of the initial members that a torn first write has left out. They must not run without them. */
    public RaftBootstrap completedWith(List<Member> initialMembers) {
        long commit = log.state().commit();
        if (commit >= initialMembers.size()) {
            return this;
        }
        RaftBootstrap whole = of(initialMembers);
        return new RaftBootstrap(whole.log, whole.bootstrap.subList((int) commit, initialMembers.size()));
    }

    static Entry change(long term, long index, ConfChange.Type type, long member, Bytes context) {
        return new Entry(term, index, EntryType.CONF_CHANGE, new ConfChange(0, type, member, context).encode());
    }
}
