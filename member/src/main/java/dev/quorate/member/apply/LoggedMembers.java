/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.logging.Logs;
import dev.quorate.membership.Membership;
import dev.quorate.membership.MembershipChange;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.V2StoreRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Members according to a snapshot and the entries after it, which replace the member rows of etcd 3.5.
 *
 * <p>etcd 3.5 reads its members from the v2 store and the log. From 3.5.1 to 3.5.19 it never changes an existing row,
 * so the rows miss promotions, peer URLs, names and client URLs. A restore with etcd 3.4 leaves rows of former members.
 *
 * <p>Source: etcd v3.5.16 and v3.5.35, {@code server/etcdserver/api/membership}. Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class LoggedMembers {
    private static final Logger LOG = Logs.of(LoggedMembers.class);

    private final StorageEngine engine;
    private final Membership rows;
    private final Membership logged;

    /**
     * Starts at a snapshot. The voters are those of Raft's configuration, because etcd 3.5.16 stores a learner as a
     * voter when its peer URLs change.
     *
     * @param raft configuration of the snapshot; empty in the records of etcd 3.4
     * @param v2Store JSON of the snapshot's v2 store; the rows supply what it lacks
     */
    public LoggedMembers(StorageEngine engine, ConfState raft, Bytes v2Store) {
        this.engine = engine;
        this.rows = Membership.restore(engine);
        Membership v2 = Membership.of(V2StoreRecord.members(v2Store));
        List<Member> members = new ArrayList<>();
        raft.voters().forEach(id -> members.add(merge(id, false, v2.member(id))));
        raft.learners().forEach(id -> members.add(merge(id, true, v2.member(id))));
        if (members.isEmpty()) {
            v2.members().forEach(member -> members.add(merge(member.id(), member.learner(), member)));
        }
        this.logged = Membership.of(members);
    }

    private Member merge(long id, boolean learner, @Nullable Member v2) {
        Member row = Objects.requireNonNullElse(rows.member(id), new Member(id, "", List.of(), List.of(), learner));
        Member published = v2 == null || v2.clientUrls().isEmpty() ? row : v2;
        return new Member(id, published.name(), (v2 == null ? row : v2).peerUrls(), published.clientUrls(), learner);
    }

    /** Returns whether the cluster version admits members of etcd 3.5. Version 3.0 means that it is not known yet. */
    public static boolean areNeeded(StorageEngine engine) {
        return Membership.restore(engine).clusterVersion().matches("3\\.[1-5]\\..*");
    }

    /** Replays a configuration change that the store has applied or rejected. */
    public void change(Entry entry) {
        MembershipChange change = MembershipApplier.decode(ConfChange.decode(entry.data()), entry.index());
        // The limit of that time is unknown, but an accepted learner has left a row. Each limit admits one learner.
        boolean hasRow = rows.member(change.id()) != null || rows.isRemoved(change.id());
        try {
            logged.check(change, hasRow ? Integer.MAX_VALUE : 1);
        } catch (EtcdException rejected) {
            return;
        }
        logged.apply(change, new WriteBatch());
    }

    /** Replays the publication of a name and client URLs. */
    public void publish(Command.ClusterMemberAttrSet attributes) {
        logged.setAttributes(attributes.memberId(), attributes.name(), attributes.clientUrls(), new WriteBatch());
    }

    /** Rewrites the rows that differ, atomically and durably. Does nothing if the log names no member. */
    public void correctRows() {
        if (logged.members().isEmpty()) {
            return;
        }
        Set<Long> ids = new HashSet<>();
        rows.members().forEach(member -> ids.add(member.id()));
        logged.members().forEach(member -> ids.add(member.id()));
        WriteBatch batch = new WriteBatch();
        for (long id : ids) {
            Member row = rows.member(id);
            Member member = logged.member(id);
            if (Objects.equals(row, member) || (row == null && rows.isRemoved(id))) { // a removal is final
                continue;
            }
            if (member == null) { // not marked as removed: in etcd 3.4 the rows can be ahead of the applied index
                batch.delete(Buckets.MEMBERS, MemberRecords.key(id));
            } else {
                batch.put(Buckets.MEMBERS, MemberRecords.key(id), MemberRecords.encode(member, rows.hasStarted(id)));
            }
            LOG.atWarn()
                    .addKeyValue("member-id", Long.toHexString(id))
                    .addKeyValue("in-store", text(row))
                    .addKeyValue("in-log", text(member))
                    .log("correcting a member that etcd 3.5 has left outdated in the store");
        }
        if (batch.size() > 0) {
            engine.write(batch, engine.durableMark());
            engine.flush();
        }
    }

    private static String text(@Nullable Member member) {
        return member == null ? "none" : MemberRecords.encode(member).toUtf8();
    }
}
