/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.model.Member;
import dev.quorate.api.platform.OwnDefault;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.raft.start.Directory.Stage;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a member starts, waits or is refused. {@link #of} is a pure function of the directory, the settings
 * and the answers of the peers. The first case that applies decides.
 *
 * <pre>
 *     Directory and settings                      Answers of the peers                         Decision
 *  1  has the mark of a split brain                                                            refuse
 *
 *     With a log and --force-new-cluster
 *  2  the last startup had the flag (a)                                                        skip the flag
 *  3  was forced, or the last startup had it      established voters of this cluster make a    skip the flag
 *  4  any other                                   quorum with this member                      refuse
 *  5  has other voters                            no such quorum, within the first 2 seconds   wait
 *  6  any other                                                                                start, forced
 *
 *     Unless it was forced with these settings
 *  7  belongs to another listed member                                                         refuse
 *  8  always one member, several are listed (a)                                                refuse
 *
 *     Joins without a log
 *  9                                              its cluster knows it as started              refuse
 *
 *     Is a new initial member of several
 * 10                                              its cluster knows it as started              refuse
 * 11                                              its cluster has another ID at its URL        refuse
 * 12                                              a majority lists it, and one is established  start
 * 13                                              one is established in another cluster        wait
 * 14                                              all are new, and list it (b)                 start
 * 15                                              any other                                    wait
 *
 * 16  any other                                                                                start
 * </pre>
 *
 * <p>(a) Not in {@code compat/etcd}. (b) There a majority is enough, once the others have failed to answer.
 *
 * <p>After "skip the flag", the cases from 7 on decide. The autopilot has its own rules for the cases 2 to 6 and 8, and
 * its members are never new here. If it adopts the log of a new member, a majority is enough in case 14.
 *
 * <p>A member is <i>new</i> if it has begun with an empty directory and has been in no election, and otherwise it is
 * <i>established</i>. A member that has lost its directory looks new, but has forgotten its votes and writes. Only its
 * peers can tell, and a silent peer may hold the only copy of a store. That is why all of them have to answer.
 *
 * @param cause why the member is refused, or what it waits for
 * @param remedy how to end a wait
 */
record StartDecision(Outcome outcome, Force force, String cause, String remedy) {
    /** How long the flag waits for the answers of the voters. */
    static final long FORCE_WAIT_MILLIS = 2_000;

    private static final StartDecision START = new StartDecision(Outcome.START, Force.NONE, "", "");
    private static final String REPLACE = "replace this member with \"member remove\" and \"member add\", and start it"
            + " on an empty data dir with initial-cluster-state=existing";

    enum Outcome {
        START,
        WAIT,
        REFUSE
    }

    /** What becomes of {@code --force-new-cluster}. */
    enum Force {
        NONE,
        UNDECIDED,
        SKIP,
        ACT
    }

    /**
     * @param program the name under which the server was started; see {@link OwnDefault}
     * @param answers the latest result of each peer URL that has one
     * @param timeIsUp whether {@link #FORCE_WAIT_MILLIS} have passed
     */
    static StartDecision of(
            Directory directory,
            MemberConfig config,
            String program,
            Map<String, PeerAnswer> answers,
            boolean timeIsUp) {
        if (!directory.splitBrainMark().isEmpty()) {
            return refuse(LostDataGuard.refusal("another member", directory.splitBrainMark()));
        }
        Cases cases = new Cases(directory, config, program, answers);
        return config.get(Flags.FORCE_NEW_CLUSTER) && !config.get(Flags.AUTOPILOT) && directory.hasLog()
                ? cases.forced(timeIsUp)
                : cases.unforced();
    }

    /** Returns this decision, unless it is a refusal. */
    StartDecision orThrow() {
        if (outcome == Outcome.REFUSE) {
            throw new BootException(cause);
        }
        return this;
    }

    private StartDecision with(Force next) {
        return new StartDecision(outcome, next, cause, remedy);
    }

    private static StartDecision refuse(String cause) {
        return new StartDecision(Outcome.REFUSE, Force.NONE, cause, "");
    }

    private static StartDecision waitFor(String cause, String remedy) {
        return new StartDecision(Outcome.WAIT, Force.NONE, cause, remedy);
    }

    /** The message begins with that of etcd. */
    private static StartDecision refuseAsStarted(long id) {
        return refuse("member " + Long.toHexString(id) + " has already been bootstrapped, but its data directory is"
                + " empty or new. Start it on its former directory, or restore it like its peers. Otherwise remove the"
                + " member from the cluster, add it again, delete what this start has written to the directory, and"
                + " start it with initial-cluster-state=existing. To bootstrap another cluster instead, stop the"
                + " running one first");
    }

    private static String name(Member member) {
        return (member.name().isEmpty() ? Long.toHexString(member.id()) : member.name()) + " at "
                + String.join(",", member.peerUrls());
    }

    private record Cases(Directory directory, MemberConfig config, String program, Map<String, PeerAnswer> answers) {
        StartDecision forced(boolean timeIsUp) {
            if (directory.hadForce() && OwnDefault.FORCE_ONCE.appliesTo(program)) {
                return unforced().with(Force.SKIP);
            }
            List<Member> voters = peers(peer -> !peer.learner());
            List<Member> running = peers(peer -> !peer.learner()
                    && isOwnCluster(answer(peer))
                    && answer(peer).isEstablished());
            int own = directory.self().filter(self -> !self.learner()).isPresent() ? 1 : 0;
            if (running.isEmpty() || 2 * (running.size() + own) <= voters.size() + own) {
                return voters.isEmpty() || (timeIsUp && voters.stream().allMatch(this::wasAsked))
                        ? START.with(Force.ACT)
                        : waitFor("the other voters, before force-new-cluster removes them", "")
                                .with(Force.UNDECIDED);
            } else if (directory.hadForce() || directory.origin().isForced()) {
                return unforced().with(Force.SKIP);
            }
            return refuse(SurvivorLog.REFUSED + "the running members "
                    + running.stream().map(StartDecision::name).collect(Collectors.joining(" and "))
                    + " make a quorum with this member. Start it without the flag. To continue from this member's"
                    + " data alone, stop the others first");
        }

        StartDecision unforced() {
            boolean autopilot = config.get(Flags.AUTOPILOT);
            if (directory.hasLog()
                    && !(autopilot && config.get(Flags.FORCE_NEW_CLUSTER))
                    && !directory.origin().equals(Origin.forcedWith(config))) {
                Optional<StartDecision> misplaced = directory.self().flatMap(this::misplaced);
                if (misplaced.isPresent()) {
                    return misplaced.get();
                } else if (directory.alone()
                        && config.seeds().members().size() > 1
                        && !autopilot
                        && OwnDefault.REJECT_LONE_STORE.appliesTo(program)) {
                    return refuseLoneStore();
                }
            }
            if (directory.stage() == Stage.JOINING) {
                return joining();
            }
            return directory.stage() == Stage.ESTABLISHED ? START : bootstrapping();
        }

        /** Such a copy would vote with the ID of its owner, but without the owner's later votes and writes. */
        private Optional<StartDecision> misplaced(Member owner) {
            List<String> own = config.get(Flags.INITIAL_ADVERTISE_PEER_URLS);
            Map<String, List<String>> listed = config.seeds().members();
            boolean hasUrlOfPeer =
                    !peers(peer -> !Collections.disjoint(peer.peerUrls(), own)).isEmpty();
            return listed.entrySet().stream()
                    .filter(other -> !other.getKey().equals(config.name())
                            && !Collections.disjoint(other.getValue(), owner.peerUrls())
                            && Collections.disjoint(own, owner.peerUrls())
                            && (hasUrlOfPeer
                                    || (listed.containsKey(config.name())
                                            && other.getKey().equals(owner.name()))))
                    .findFirst()
                    .map(other -> refuse(dataDir() + " belongs to member " + other.getKey() + " at "
                            + String.join(",", owner.peerUrls()) + ", but this instance has the settings of member "
                            + config.name() + ". Start " + config.name() + " on its own data dir. If that is lost, "
                            + REPLACE));
        }

        private StartDecision refuseLoneStore() {
            List<String> own = config.seeds().members().getOrDefault(config.name(), List.of());
            boolean keepsUrl = directory.self().map(Member::peerUrls).equals(Optional.of(own));
            String grow = "on one member only, list just that member in initial-cluster, "
                    + (keepsUrl ? "" : "set its peer URL with \"member update\", ")
                    + "add the others with \"member add\", and start them on empty data dirs with"
                    + " initial-cluster-state=existing. Or start all with the autopilot, and only one with data";
            String listed =
                    ", but initial-cluster lists " + config.seeds().members().keySet() + ". ";
            return refuse(
                    directory.origin().equals(Origin.RESTORED)
                            ? dataDir() + " was restored as a cluster of one member" + listed + "Restore all members"
                                    + " into empty data dirs, from one file, each with its --name and"
                                    + " --initial-advertise-peer-urls, and with --initial-cluster=" + config.seeds()
                                    + " and one --restore-id from \"quoratectl snapshot restore-id FILE\". Or grow"
                                    + " this store: " + grow
                            : dataDir() + " holds a store that has always had one member" + listed
                                    + "Stores cannot be merged. To grow this one: " + grow);
        }

        /** A member with client URLs that has never published them may join: it was left out of a restore. */
        private StartDecision joining() {
            long self = directory.ids().memberId();
            boolean hasRun = ownAnswers()
                    .filter(answer -> answer.started().contains(self))
                    .flatMap(answer -> answer.members().stream())
                    .anyMatch(row -> row.id() == self
                            && (config.publishedUrls().isEmpty()
                                    || !row.clientUrls().isEmpty()));
            return hasRun ? refuseAsStarted(self) : START;
        }

        private StartDecision bootstrapping() {
            long self = directory.ids().memberId();
            List<String> own = directory.self().map(Member::peerUrls).orElse(List.of());
            if (ownAnswers().anyMatch(answer -> answer.started().contains(self))) {
                return refuseAsStarted(self);
            }
            Optional<Member> successor = ownAnswers()
                    .flatMap(answer -> answer.members().stream())
                    .filter(row -> row.id() != self && row.peerUrls().equals(own))
                    .min(Comparator.comparingLong(Member::id));
            if (successor.isPresent()) {
                long id = successor.get().id();
                return ownAnswers().anyMatch(answer -> answer.started().contains(id))
                        ? refuseAsStarted(id)
                        : refuse("member " + Long.toHexString(id) + " was added to a running cluster with the peer URL "
                                + own.get(0) + ": start it with initial-cluster-state=existing, on an empty data dir");
            }
            List<Member> missing = peers(peer -> !confirms(peer));
            boolean hasMajority = 2 * missing.size() < directory.members().size();
            boolean formed = !peers(peer -> confirms(peer) && answer(peer).isEstablished())
                    .isEmpty();
            if (missing.isEmpty() || (hasMajority && formed)) {
                return START;
            }
            String awaited = missing.stream().map(this::describe).collect(Collectors.joining(" and "));
            if (missing.stream().anyMatch(peer -> answer(peer).isEstablished())) {
                return waitFor(
                        "an answer from " + awaited,
                        "if the others already serve, restore nothing, and " + REPLACE + "; if they use the autopilot,"
                                + " turn it on here instead. If this member still has its former data dir, start it"
                                + " there. Members that were restored from different files or with different restore"
                                + " IDs, or not at all, also belong to different clusters. To bootstrap a new cluster,"
                                + " start all listed members on empty data dirs");
            }
            boolean needsAll = OwnDefault.BOOTSTRAP_WITH_ALL_MEMBERS.appliesTo(program) && !config.get(Flags.AUTOPILOT);
            return !needsAll && hasMajority && missing.stream().allMatch(this::wasAsked)
                    ? START
                    : waitFor(
                            "an answer from " + awaited,
                            "start all members of initial-cluster, with the same list and token, and check that each"
                                    + " accepts the connections and the certificate of this member. A corrected list"
                                    + " or token acts only on an empty data dir. To begin without a lost machine,"
                                    + " remove it from initial-cluster on the waiting members, and start them on empty"
                                    + " data dirs. The new cluster then lacks any data that it had");
        }

        /** Returns whether an initial member has answered that it shares this member's cluster. */
        private boolean confirms(Member peer) {
            PeerAnswer answer = answer(peer);
            return isOwnCluster(answer)
                    && answer.isFrom(peer.id())
                    && answer.lists(directory.ids().memberId());
        }

        private String describe(Member peer) {
            PeerAnswer answer = answer(peer);
            String reason = !answer.silence().isEmpty()
                    ? answer.silence()
                    : isOwnCluster(answer)
                            ? "the members of its cluster have changed"
                            : answer.isEstablished()
                                    ? "it belongs to another cluster, " + Long.toHexString(answer.clusterId())
                                    : "it is new, but has another initial-cluster or token";
            return name(peer) + " (" + reason + ")";
        }

        /** Returns the best result of the URLs of a peer. */
        private PeerAnswer answer(Member peer) {
            return peer.peerUrls().stream()
                    .map(answers::get)
                    .filter(Objects::nonNull)
                    .min(Comparator.comparing((PeerAnswer answer) -> !isOwnCluster(answer))
                            .thenComparing(answer -> !answer.silence().isEmpty()))
                    .orElseGet(() -> PeerAnswer.silent("no answer yet"));
        }

        private boolean wasAsked(Member peer) {
            return answers.keySet().containsAll(peer.peerUrls());
        }

        private Stream<PeerAnswer> ownAnswers() {
            return answers.values().stream().filter(this::isOwnCluster);
        }

        private boolean isOwnCluster(PeerAnswer answer) {
            return answer.clusterId() == directory.ids().clusterId();
        }

        private List<Member> peers(Predicate<Member> filter) {
            return directory.others().stream().filter(filter).toList();
        }

        private String dataDir() {
            return "data dir " + config.get(Flags.DATA_DIR);
        }
    }
}
