/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.membership;

import dev.quorate.api.model.Member;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * What a leader knows of its cluster, and the one change of the membership that follows from it (ADR 0041). Immutable.
 *
 * @param seeds peer URLs of the instances that should vote, by name
 * @param peers all members, the leader included
 * @param applicants instances that have asked to join, as learners
 * @param learnersMax limit for the learners that are no seeds
 * @param stableMillis how long a member must keep up to be promoted, or be silent to be replaced
 * @param removeAfterMillis how long a learner must be silent to be removed
 */
@API(status = API.Status.INTERNAL)
public record AutopilotDecision(
        Map<String, List<String>> seeds,
        List<Peer> peers,
        List<Member> applicants,
        int learnersMax,
        long stableMillis,
        long removeAfterMillis) {
    /**
     * A member. Both times begin anew with each leader.
     *
     * @param inContact whether it has answered recently
     * @param keptUpMillis how long it has had the committed entries without a break; 0 until it has applied them
     */
    public record Peer(Member member, boolean inContact, long silentMillis, long keptUpMillis) {}

    /** A change and its reason. */
    public record Action(MembershipChange change, Member member, String reason) {}

    /** Returns the next change. Since only silent voters leave and only those in contact enter, a majority remains. */
    public Optional<Action> next() {
        if (obstacle().isPresent()) {
            return Optional.empty();
        }
        return Stream.of(
                        peers.stream().flatMap(peer -> promotion(peer).stream()),
                        applicants.stream().flatMap(applicant -> admission(applicant).stream()),
                        peers.stream().flatMap(peer -> expiry(peer).stream()))
                .flatMap(actions -> actions)
                .findFirst();
    }

    /** Returns why no change at all is possible. */
    public Optional<String> obstacle() {
        List<Peer> voters =
                peers.stream().filter(peer -> !peer.member.learner()).toList();
        if (voters.stream().filter(Peer::inContact).count() <= voters.size() / 2) {
            return Optional.of("the leader has no contact with a majority of the voters");
        }
        return voters.stream()
                .filter(peer -> !isSeed(peer.member) && !isSuperseded(peer))
                .findFirst()
                .map(peer -> "voter " + describe(peer.member) + mismatch(peer.member));
    }

    private String mismatch(Member voter) {
        List<String> urls = seeds.get(voter.name());
        String id = Long.toHexString(voter.id());
        return urls == null
                ? " is not in initial-cluster: add it there on all instances, or run \"quoratectl member remove " + id
                        + "\""
                : " has other peer URLs in initial-cluster: run \"quoratectl member update " + id + " --peer-urls="
                        + String.join(",", urls) + "\" and restart it with those URLs. If its data is lost, start it"
                        + " empty with those URLs, or run \"quoratectl member remove " + id + "\"";
    }

    /**
     * Returns whether a voter is silent, and the seed of its name asks to join. It was lost during a change of URLs.
     */
    private boolean isSuperseded(Peer voter) {
        return voter.silentMillis >= stableMillis
                && applicants.stream()
                        .anyMatch(applicant -> applicant.name().equals(voter.member.name()) && isSeed(applicant));
    }

    /** Returns why an applicant has to wait. */
    public Optional<String> obstacle(Member applicant) {
        return obstacle()
                .or(() -> predecessor(applicant)
                        .map(peer -> "member " + describe(peer.member) + " has the name or a URL of "
                                + describe(applicant) + ", and is replaced only when it is out of contact"))
                .or(() -> hasRoomFor(applicant) || longestSilentLearner().isPresent()
                        ? Optional.empty()
                        : Optional.of("the cluster has its " + learnersMax + " learners: raise max-learners"));
    }

    private Optional<Action> promotion(Peer peer) {
        Member member = peer.member;
        return member.learner() && isSeed(member) && peer.inContact && peer.keptUpMillis >= stableMillis
                ? action(new MembershipChange.Promote(member.id()), member, "it is a seed, and has kept up")
                : Optional.empty();
    }

    private Optional<Action> admission(Member applicant) {
        Peer former = predecessor(applicant).orElse(null);
        if (former == null) {
            return hasRoomFor(applicant)
                    ? action(new MembershipChange.Add(applicant), applicant, "it has asked to join")
                    : longestSilentLearner()
                            .flatMap(peer -> removal(
                                    peer, "it is out of contact, and " + describe(applicant) + " needs its place"));
        }
        return former.member.id() != applicant.id() && former.silentMillis >= stableMillis
                ? removal(former, "it is out of contact, and " + describe(applicant) + " takes its place")
                : Optional.empty();
    }

    private Optional<Action> expiry(Peer peer) {
        return peer.member.learner() && peer.silentMillis >= Math.max(removeAfterMillis, stableMillis)
                ? removal(peer, "it is a learner, and has been silent for " + peer.silentMillis / 1000 + " s")
                : Optional.empty();
    }

    private static Optional<Action> removal(Peer peer, String reason) {
        return action(new MembershipChange.Remove(peer.member.id()), peer.member, reason);
    }

    private static Optional<Action> action(MembershipChange change, Member member, String reason) {
        return Optional.of(new Action(change, member, reason));
    }

    /** Returns the member with the name or a URL of an applicant; of several, the one that was heard last. */
    private Optional<Peer> predecessor(Member applicant) {
        return peers.stream()
                .filter(peer -> peer.member.name().equals(applicant.name())
                        || !Collections.disjoint(peer.member.peerUrls(), applicant.peerUrls()))
                .min((some, other) -> Long.compare(some.silentMillis, other.silentMillis));
    }

    private Optional<Peer> longestSilentLearner() {
        return peers.stream()
                .filter(peer -> peer.member.learner() && !isSeed(peer.member) && peer.silentMillis >= stableMillis)
                .max(Comparator.comparingLong(Peer::silentMillis));
    }

    private boolean hasRoomFor(Member applicant) {
        long learners = peers.stream()
                .filter(peer -> peer.member.learner() && !isSeed(peer.member))
                .count();
        return isSeed(applicant) || learners < learnersMax;
    }

    /** A member that an operator has added has no name before its first start. */
    private boolean isSeed(Member member) {
        return seeds.entrySet().stream()
                .anyMatch(seed -> (member.name().isEmpty() || member.name().equals(seed.getKey()))
                        && Set.copyOf(seed.getValue()).equals(Set.copyOf(member.peerUrls())));
    }

    /** Returns name, id and peer URLs of a member. */
    public static String describe(Member member) {
        return member.name() + " (" + Long.toHexString(member.id()) + " at " + String.join(",", member.peerUrls())
                + ")";
    }
}
