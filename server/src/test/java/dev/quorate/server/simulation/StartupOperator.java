/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.text.FailureText;
import dev.quorate.server.config.Flags.ClusterState;
import dev.quorate.server.datadir.Marks;
import dev.quorate.server.simulation.StartupRules.Exit;
import dev.quorate.server.simulation.StartupRules.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Follows the advice of refusals and waits, until all members of a {@link ScriptedCluster} form one healthy cluster. A
 * step is taken only if a message names it. Without a quorum, the operator follows the page "Disaster recovery".
 */
final class StartupOperator {
    private static final int ROUNDS_MAX = 8;

    private final ScriptedCluster cluster;
    private final StartupRules rules;
    private final List<ScriptedMember> members;
    private long probedMillis;

    StartupOperator(ScriptedCluster cluster) {
        this.cluster = cluster;
        rules = cluster.rules;
        members = cluster.members;
    }

    void repair() {
        for (int round = 0; !becomesHealthy(); round++) {
            rules.require(round < ROUNDS_MAX, "the advice leads to one healthy cluster");
            members.forEach(this::count);
            Optional<ScriptedMember> serving = members.stream()
                    .filter(this::serves)
                    .max(Comparator.comparingLong(one -> members.stream()
                            .filter(other -> belongs(other, one))
                            .count()));
            List<ScriptedMember> forced =
                    exited(Exit.FORCE_BESIDE_QUORUM, Exit.FORCE_OF_REMOVED).toList();
            if (!forced.isEmpty()) {
                forced.forEach(member -> member.force(false));
            } else if (serving.isPresent()) {
                replaceOthers(serving.get());
            } else {
                beginCluster();
            }
        }
        cluster.expectOneStore(members.toArray(ScriptedMember[]::new));
    }

    /** Starts all members, as a supervisor would, and waits until all serve or have had the time to say why not. */
    private boolean becomesHealthy() {
        members.forEach(ScriptedMember::start);
        cluster.passUntil(
                ScriptedCluster.PATIENCE_MILLIS,
                () -> members.stream().allMatch(one -> one.exit != null || (one.process != null && one.process.ready)));
        exited(Exit.NO_PEER).forEach(ScriptedMember::start);
        probedMillis = cluster.millis();
        cluster.passUntil(ScriptedCluster.PATIENCE_MILLIS, () -> {
            if ((cluster.millis() - probedMillis) % ScriptedCluster.ELECTION_MILLIS == 0) {
                running().filter(process -> process.ready).toList().forEach(cluster::read);
            }
            return members.stream().allMatch(one -> one.exit != null || serves(one));
        });
        return members.stream().allMatch(one -> belongs(one, members.getFirst()));
    }

    private boolean serves(ScriptedMember member) {
        return member.process != null && member.process.servedMillis >= probedMillis;
    }

    /** Returns whether a member serves the same store as another. */
    private boolean belongs(ScriptedMember member, ScriptedMember other) {
        return serves(member) && member.directory.timeline == other.directory.timeline;
    }

    private Stream<MemberProcess> running() {
        return members.stream().map(member -> member.process).filter(Objects::nonNull);
    }

    private Stream<ScriptedMember> exited(Exit... reasons) {
        return members.stream()
                .filter(one -> one.exit != null && List.of(reasons).contains(Exit.of(one.exit)));
    }

    private void count(ScriptedMember member) {
        if (member.exit != null) {
            switch (Exit.of(member.exit)) {
                case COPY -> cluster.tally.count(Kind.REFUSED_COPY);
                case LONE_STORE -> cluster.tally.count(Kind.REFUSED_LONE_STORE);
                case LONE_RESTORE -> cluster.tally.count(Kind.REFUSED_LONE_RESTORE);
                case EMPTY -> cluster.tally.count(Kind.REFUSED_EMPTY);
                case FORCE_BESIDE_QUORUM -> cluster.tally.count(Kind.REFUSED_FORCE);
                case SPLIT_BRAIN -> cluster.tally.count(Kind.SPLIT_BRAIN);
                case REMOVED -> cluster.tally.count(Kind.REMOVED);
                default -> {}
            }
        } else if (member.process != null && member.process.node != null && !member.directory.isUsed()) {
            String problems = member.process.problems();
            cluster.tally.countIf(Kind.WAITED_FOR_A_PEER, problems.contains("an answer from"));
            cluster.tally.countIf(Kind.WAITED_BESIDE_A_CLUSTER, problems.contains("already serve"));
        }
    }

    private void requireAdvice(ScriptedMember member, String words) {
        String message = member.exit == null ? member.running().problems() : FailureText.of(member.exit);
        rules.require(message.contains(words), "the message has the step that helps", words, message);
    }

    // ---------------------------------------------------------------- beside a store that serves

    /** Replaces each member that does not serve the store of one that does. */
    private void replaceOthers(ScriptedMember serving) {
        List<ScriptedMember> others =
                members.stream().filter(one -> !belongs(one, serving)).toList();
        for (ScriptedMember member : others) {
            if (member.exit != null) {
                switch (Exit.of(member.exit)) {
                    case COPY, LONE_STORE, LONE_RESTORE -> requireAdvice(member, "member add");
                    case EMPTY, SPLIT_BRAIN -> requireAdvice(member, "add it again");
                    default -> {} // etcd's messages
                }
            } else if (member.process != null && member.process.node != null) {
                rules.require(
                        !member.directory.isUsed()
                                || rules.timelineOf(member.directory) != serving.directory.timeline
                                || !isMember(member, serving.running()),
                        "a member with its data serves beside a quorum",
                        member.name);
            }
        }
        others.forEach(ScriptedMember::stop);
        if (others.stream().allMatch(member -> cluster.tryRemove(serving, member))) {
            for (ScriptedMember member : others) {
                if (!cluster.tryAdd(serving, member.token(serving.token))) {
                    return;
                }
                cluster.tally.count(Kind.REPLACED);
            }
        }
    }

    private static boolean isMember(ScriptedMember member, MemberProcess viewer) {
        return viewer.member().membership().member(member.directory.memberId()) != null;
    }

    // ---------------------------------------------------------------- without a store that serves

    private void beginCluster() {
        List<MemberProcess> survivors = running()
                .filter(process -> process.member != null && process.directory.isUsed())
                .filter(process -> !process.member().membership().isRemoved(process.directory.memberId()))
                .toList();
        survivors.forEach(survivor -> requireLostQuorum(survivor, survivors));
        Optional<ScriptedMember> restored = exited(Exit.LONE_RESTORE).findFirst();
        Optional<ScriptedMember> lone = exited(Exit.LONE_STORE).findFirst();
        Optional<ScriptedMember> split = exited(Exit.SPLIT_BRAIN).findFirst();
        if (restored.isPresent()) {
            requireAdvice(restored.get(), "Restore all members");
            members.forEach(member -> member.listsAll().token(restored.get().token));
            cluster.restore(
                    Objects.requireNonNull(restored.get().directory.source), members.toArray(ScriptedMember[]::new));
            cluster.tally.count(Kind.ALL_RESTORED);
        } else if (lone.isPresent()) {
            requireAdvice(lone.get(), "member add");
            growFrom(lone.get().lists(lone.get()));
            cluster.tally.count(Kind.LONE_STORE_GROWN);
        } else if (!survivors.isEmpty()) {
            ScriptedMember survivor = survivors.stream()
                    .max(Comparator.comparingLong(process -> process.member().revision()))
                    .orElseThrow()
                    .machine;
            survivor.stop().directory.marks.remove(Marks.FORCED);
            growFrom(survivor.force(true));
            cluster.tally.count(Kind.QUORUM_RECOVERED);
        } else if (split.isPresent()) {
            requireAdvice(split.get(), "delete member/" + Marks.SPLIT_BRAIN);
            split.get().directory.marks.remove(Marks.SPLIT_BRAIN);
            growFrom(split.get());
        } else { // only copies, removed members and empty directories are left
            members.forEach(
                    member -> member.wipe().lists(members, ClusterState.NEW).token(members.getFirst().token));
        }
    }

    /** The operator may give a store up only if a majority of its members no longer has its data. */
    private void requireLostQuorum(MemberProcess survivor, List<MemberProcess> survivors) {
        Set<Long> ids = survivors.stream()
                .filter(other -> rules.timelineOf(other.directory) == rules.timelineOf(survivor.directory))
                .map(other -> other.directory.memberId())
                .collect(Collectors.toSet());
        rules.require(
                !ClusterHistory.hasMajority(survivor.member().membership().members(), ids::contains),
                "a store serves if a majority of its members has its data",
                survivor.machine.name);
    }

    /** Starts one member alone, and adds the others. */
    private void growFrom(ScriptedMember first) {
        members.forEach(ScriptedMember::stop);
        first.start();
        cluster.passUntil(
                5 * ScriptedCluster.PATIENCE_MILLIS,
                () -> first.exit != null || (first.process != null && first.process.ready));
        if (first.exit == null) {
            cluster.expectOneStore(first);
            for (ScriptedMember member : members) {
                if (member != first) {
                    cluster.add(first, member.token(first.token));
                }
            }
        }
    }
}
