/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.model.Member;
import dev.quorate.log.Logs;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.server.autopilot.History.Position;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.node.SurvivorLog;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Decides whether {@code force-new-cluster} acts, from what the other seeds report. Not thread-safe. */
final class ForcedRecovery {
    final SurvivorLog log;
    private final LocalInstance self;
    private final Actions actions;
    private final SortedMap<String, Report> seeds = new TreeMap<>();

    /** @throws AutopilotException if this instance cannot become the only voter; nothing was written then */
    ForcedRecovery(LocalInstance self, Actions actions) {
        this.self = self;
        this.actions = actions;
        if (!self.isSeed()) {
            throw refusal(
                    "this instance is no seed, and only seeds vote: remove the setting here. If the quorum is lost, force a seed"
                            + " that has data. If none has, start"
                            + " a copy of this data dir with force-new-cluster and without the autopilot, save a snapshot, and"
                            + " restore that for one seed");
        }
        SurvivorLog stored = self.store().readLog();
        if (stored != null && stored.isRemoved(stored.lastIndex())) {
            throw refusal(SurvivorLog.REMOVED);
        } else if (stored == null || !lists(stored.membersAt(stored.lastIndex()), stored.memberId())) {
            throw refusal("this instance has not received the whole log of its cluster. Force another seed, or restore"
                    + " a backup");
        }
        log = stored;
    }

    private static boolean lists(ConfState members, long id) {
        return members.voters().contains(id) || members.learners().contains(id);
    }

    private static AutopilotException refusal(String reason) {
        return new AutopilotException(SurvivorLog.REFUSED + reason);
    }

    /** Called for requests too: a seed that is about to force may close its port before it answers. */
    void heard(Report report) {
        String name = report.instance().self().name();
        if (self.seeds().members().containsKey(name)) {
            seeds.put(name, report);
        }
    }

    /** Forces the recovery, drops it, or leaves it to the next round. */
    void decide(SeedResponses responses, boolean hasListened) {
        responses.answers().values().forEach(this::heard);
        Optional<String> objection = seeds.values().stream()
                .flatMap(seed -> objection(seed).stream())
                .findFirst()
                .or(this::quorum);
        if (objection.isPresent()) {
            self.dropForce(objection.get());
        } else if (!responses.refusals().isEmpty()) {
            throw refusal("a quorum may be working, since " + responses.describe()
                    + ". Give those seeds the same settings, or stop them");
        } else if (hasListened || responses.isComplete()) {
            self.force(log);
            String former = Long.toHexString(log.clusterId());
            actions.report(
                    Actions.Kind.FORCE,
                    Long.toHexString(self.now().clusterId()),
                    "no quorum of cluster " + former + " is reachable");
            Logs.of(ForcedRecovery.class)
                    .atWarn()
                    .addKeyValue("former-cluster-id", former)
                    .addKeyValue("last-index", log.lastIndex())
                    .addKeyValue("seeds", responses.describe())
                    .log("force-new-cluster continues with the whole log of this member, under a new cluster id."
                            + " Writes that had not reached it are lost. Remove the setting at the next restart");
        }
    }

    private Optional<String> objection(Report seed) {
        Instance other = seed.instance();
        History own = self.now().history();
        String name = other.self().name();
        Position end = other.history().end();
        if (seed.status().hasLeader()) {
            return Optional.of(name + " has a leader");
        } else if (other.clusterId() != own.clusterId()) {
            return other.history().forkFrom(own).map(fork -> name + " has the data of a later recovery");
        } else if (end == null) {
            return Optional.empty();
        }
        int order = end.compareTo(Position.of(log, log.lastIndex()));
        if (order > 0) {
            return Optional.of(name + " has a newer log: force that seed, or stop it to give up its last writes");
        }
        boolean precedes = order == 0
                && seed.status().forcing()
                && name.compareTo(self.config().name()) < 0;
        return precedes ? Optional.of(name + " has the same log and the setting too") : Optional.empty();
    }

    /** A change that may not be committed makes the quorum harder to reach, so that a stuck cluster can be forced. */
    private Optional<String> quorum() {
        Set<Long> certain = new HashSet<>(log.membersAt(log.commitIndex()).voters());
        Set<Long> voters = new HashSet<>(log.membersAt(log.lastIndex()).voters());
        Set<Long> last = Set.copyOf(voters);
        voters.addAll(certain);
        certain.retainAll(last);
        int votersMax = Math.max(voters.size(), self.seeds().members().size());
        int reachable = self.now().stage() == Stage.MEMBER && certain.contains(log.memberId()) ? 1 : 0;
        for (Report seed : seeds.values()) {
            Instance other = seed.instance();
            boolean votes =
                    certain.contains(other.id()) || other.members().stream().anyMatch(row -> isVoter(row, other.id()));
            if (votes && other.stage() == Stage.MEMBER && other.clusterId() == log.clusterId()) {
                voters.add(other.id());
                reachable++;
            }
        }
        return reachable > Math.min(voters.size(), votersMax) / 2
                ? Optional.of("a majority of the voters is reachable and has its data")
                : Optional.empty();
    }

    private static boolean isVoter(Member row, long id) {
        return row.id() == id && !row.learner();
    }
}
