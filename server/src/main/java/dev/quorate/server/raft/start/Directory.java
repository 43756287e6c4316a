/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.model.Member;
import dev.quorate.logging.Logs;
import dev.quorate.raft.log.WalContent;
import dev.quorate.server.datadir.Marks;
import dev.quorate.server.raft.SurvivorLog;
import java.util.List;
import java.util.Optional;

/**
 * What a data directory shows at a startup. Immutable.
 *
 * @param members the members at the end of the log, or those that the member is about to get
 * @param alone whether the data shows that there has been no other member since the bootstrap or restore
 * @param hadForce whether the directory has {@link Marks#FORCED}
 * @param splitBrainMark the place of {@link Marks#SPLIT_BRAIN}; empty if the directory lacks it
 */
record Directory(
        ClusterBootstrap.Identity ids,
        Origin origin,
        Stage stage,
        List<Member> members,
        boolean alone,
        boolean hadForce,
        String splitBrainMark) {
    enum Stage {
        /** Has no log, and gets one from a leader. */
        JOINING,
        /** Has yet to write the entries of its initial members. */
        BOOTSTRAPPING,
        /** Has only those entries, and has been in no election. */
        BOOTSTRAPPED,
        /** Has any other log. */
        ESTABLISHED
    }

    /** Describes a directory without a log. */
    static Directory empty(ClusterBootstrap cluster) {
        Stage stage = cluster.initialMembers().isEmpty() ? Stage.JOINING : Stage.BOOTSTRAPPING;
        return new Directory(cluster.identity(), Origin.EMPTY, stage, cluster.known(), false, false, "");
    }

    /**
     * @param unwritten the initial members if the log lacks some of their entries, and otherwise none
     * @param hasDrawnId whether the autopilot has drawn the ID for this directory, so that it cannot have run before
     */
    static Directory read(StoredMember stored, Marks marks, List<Member> unwritten, boolean hasDrawnId) {
        WalContent content = stored.content();
        boolean hadForce = marks.read(Marks.FORCED).isPresent();
        String splitBrain = marks.read(Marks.SPLIT_BRAIN).isPresent() ? marks.place(Marks.SPLIT_BRAIN) : "";
        if (content == null || !unwritten.isEmpty()) {
            Stage stage = unwritten.isEmpty() ? Stage.JOINING : Stage.BOOTSTRAPPING;
            return new Directory(stored.identity(), Origin.EMPTY, stage, unwritten, false, hadForce, splitBrain);
        }
        SurvivorLog log = stored.survivorLog(content);
        List<Member> members = log.members();
        Origin origin = recorded(marks).orElseGet(() -> inferOrigin(stored, log, hadForce));
        boolean isNew = origin.equals(Origin.EMPTY)
                && content.state().term() == 1
                && content.snapshot().index() == 0;
        Stage stage = isNew && !hasDrawnId ? Stage.BOOTSTRAPPED : Stage.ESTABLISHED;
        return new Directory(stored.identity(), origin, stage, members, log.knowsNoPeer(), hadForce, splitBrain);
    }

    private static Optional<Origin> recorded(Marks marks) {
        Optional<Origin> origin = marks.read(Marks.ORIGIN).map(Origin::new);
        if (origin.isPresent() && !origin.get().isValid()) {
            Logs.of(Directory.class)
                    .atWarn()
                    .addKeyValue("path", marks.place(Marks.ORIGIN))
                    .log("replacing a corrupt file; the origin of the data dir is inferred from its WAL");
        }
        return origin.filter(Origin::isValid);
    }

    /**
     * Infers the origin of a directory of etcd or of an earlier release. Only a restore writes a snapshot before the
     * first election. A member that is left after removals looks like a forced one, and is treated alike. It has
     * published its name since, so another name shows that it was not forced with the current settings.
     */
    private static Origin inferOrigin(StoredMember stored, SurvivorLog log, boolean hadForce) {
        boolean isLeft = log.members().size() == 1 && log.peerUrls().containsKey(log.memberId()) && !log.knowsNoPeer();
        boolean hasName = log.members().stream()
                .allMatch(member -> member.name().equals(stored.config().name()));
        if (hasName && (isLeft || (hadForce && log.knowsNoPeer()))) {
            return Origin.forcedWith(stored.config());
        }
        return log.log().snapshot().term() == 1 ? Origin.RESTORED : Origin.EMPTY;
    }

    boolean hasLog() {
        return stage == Stage.BOOTSTRAPPED || stage == Stage.ESTABLISHED;
    }

    Optional<Member> self() {
        return members.stream().filter(member -> member.id() == ids.memberId()).findFirst();
    }

    List<Member> others() {
        return members.stream().filter(member -> member.id() != ids.memberId()).toList();
    }

    List<String> peerUrls() {
        return PeerSurvey.urlsOfOthers(members, ids.memberId());
    }
}
