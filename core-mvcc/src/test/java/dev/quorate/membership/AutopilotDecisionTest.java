/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.Member;
import dev.quorate.membership.AutopilotDecision.Action;
import dev.quorate.membership.AutopilotDecision.Peer;
import dev.quorate.membership.MembershipChange.Add;
import dev.quorate.membership.MembershipChange.Promote;
import dev.quorate.membership.MembershipChange.Remove;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The seeds are a, b and c, and the cluster admits one further learner. */
final class AutopilotDecisionTest {
    private static final long STABLE = 3_000;
    private static final long REMOVE_AFTER = 60_000;
    private static final Member A = voter(1, "a");
    private static final Member B = voter(2, "b");
    private static final Member C = voter(3, "c");
    private static final Member NEW_C = learner(4, "c");
    private static final Member D = learner(5, "d");

    @Test
    void leavesAWholeClusterAlone() {
        assertThat(change(view(List.of(), up(A), up(B), up(C), up(D)))).isEmpty();
    }

    @Test
    void admitsALearnerWhileOneVoterIsDown() {
        assertThat(change(view(List.of(D), up(A), up(B), silent(C, STABLE)))).contains(new Add(D));
    }

    @Test
    void replacesAMemberOnlyAfterItsSilence() {
        AutopilotDecision early = view(List.of(NEW_C), up(A), up(B), silent(C, STABLE - 1));
        assertThat(change(early)).isEmpty();
        assertThat(early.obstacle(NEW_C).orElseThrow()).contains("c (3 at http://c)", "c (4 at http://c)");
        assertThat(change(view(List.of(NEW_C), up(A), up(B), up(C)))).isEmpty();
        assertThat(change(view(List.of(NEW_C), up(A), up(B), silent(C, STABLE))))
                .contains(new Remove(3));
        assertThat(change(view(List.of(NEW_C), up(A), up(B)))).contains(new Add(NEW_C));
    }

    @Test
    void findsThePredecessorByNameOrByUrl() {
        Member moved = new Member(6, "d", List.of("http://other"), List.of(), true);
        Member renamed = new Member(6, "other", D.peerUrls(), List.of(), true);
        for (Member applicant : List.of(moved, renamed)) {
            assertThat(change(view(List.of(applicant), up(A), up(B), silent(D, STABLE))))
                    .contains(new Remove(5));
        }
    }

    @Test
    void removesNoPredecessorWhileAnotherIsInContact() {
        Member both = new Member(6, "c", D.peerUrls(), List.of(), true);
        assertThat(change(view(List.of(both), up(A), up(B), silent(C, STABLE), up(D))))
                .isEmpty();
    }

    @Test
    void doesNotReplaceAnApplicantByItself() {
        assertThat(change(view(List.of(D), up(A), up(B), silent(D, STABLE)))).isEmpty();
    }

    @Test
    void promotesASeedThatIsInContactAndHasKeptUp() {
        assertThat(change(view(List.of(D), up(A), up(B), up(NEW_C)))).contains(new Promote(4));
        assertThat(change(view(List.of(), up(A), up(B), new Peer(NEW_C, true, 0, STABLE - 1))))
                .isEmpty();
        assertThat(change(view(List.of(), up(A), up(B), new Peer(NEW_C, false, 1_000, STABLE))))
                .isEmpty();
    }

    @Test
    void removesASilentLearnerButNoSilentVoter() {
        assertThat(change(view(List.of(), up(A), up(B), silent(C, REMOVE_AFTER), silent(D, REMOVE_AFTER - 1))))
                .isEmpty();
        assertThat(change(view(List.of(), up(A), up(B), silent(C, REMOVE_AFTER), silent(D, REMOVE_AFTER))))
                .contains(new Remove(5));
    }

    @Test
    void limitsOnlyTheLearnersThatAreNoSeeds() {
        Member another = learner(6, "e");
        AutopilotDecision full = view(List.of(another, NEW_C), up(A), up(B), up(D));
        assertThat(full.obstacle(another).orElseThrow()).contains("max-learners");
        assertThat(change(full)).contains(new Add(NEW_C));
        assertThat(change(view(List.of(another), up(A), up(B), silent(NEW_C, 0))))
                .contains(new Add(another));
    }

    @Test
    void givesThePlaceOfTheLongestSilentLearnerToAnApplicant() {
        Member applicant = learner(7, "f");
        Peer longest = silent(learner(6, "e"), STABLE + 1);
        AutopilotDecision full =
                view(List.of(applicant), up(A), up(B), silent(NEW_C, 2 * STABLE), silent(D, STABLE), longest);
        assertThat(change(full)).contains(new Remove(6));
        assertThat(full.obstacle(applicant)).isEmpty();
        assertThat(change(view(List.of(applicant), up(A), up(B), silent(D, STABLE - 1))))
                .isEmpty();
    }

    @Test
    void changesNothingWithoutAMajorityOfTheVotersInContact() {
        AutopilotDecision view = view(List.of(D), up(A), silent(B, STABLE), up(NEW_C));
        assertThat(change(view)).isEmpty();
        assertThat(view.obstacle().orElseThrow()).contains("majority");
    }

    @Test
    void changesNothingWhileAVoterIsNoSeed() {
        AutopilotDecision view = view(List.of(NEW_C), up(A), up(B), up(voter(7, "x")));
        assertThat(change(view)).isEmpty();
        assertThat(view.obstacle().orElseThrow()).contains("x (7 at http://x) is not in initial-cluster");
    }

    @Test
    void replacesASeedThatWasLostWithItsOldUrls() {
        Member old = new Member(3, "c", List.of("http://old"), List.of(), false);
        assertThat(change(view(List.of(NEW_C), up(A), up(B), silent(old, STABLE))))
                .contains(new Remove(3));

        Member elsewhere = new Member(4, "c", List.of("http://other"), List.of(), true);
        for (AutopilotDecision waiting : List.of(
                view(List.of(NEW_C), up(A), up(B), up(old)),
                view(List.of(NEW_C), up(A), up(B), silent(old, STABLE - 1)),
                view(List.of(elsewhere, learner(6, "b"), D), up(A), up(B), silent(old, STABLE)))) {
            assertThat(change(waiting)).isEmpty();
            assertThat(waiting.obstacle().orElseThrow())
                    .contains("member update 3 --peer-urls=http://c", "member remove 3");
        }
    }

    @Test
    void replacesNoSeedWhileAnotherVoterHasOldUrls() {
        Member oldB = new Member(2, "b", List.of("http://old-b"), List.of(), false);
        Member oldC = new Member(3, "c", List.of("http://old-c"), List.of(), false);
        assertThat(change(view(List.of(NEW_C), up(A), up(oldB), silent(oldC, STABLE))))
                .isEmpty();
    }

    private static AutopilotDecision view(List<Member> applicants, Peer... peers) {
        Map<String, List<String>> seeds = Map.of("a", A.peerUrls(), "b", B.peerUrls(), "c", C.peerUrls());
        return new AutopilotDecision(seeds, List.of(peers), applicants, 1, STABLE, REMOVE_AFTER);
    }

    private static Optional<MembershipChange> change(AutopilotDecision view) {
        return view.next().map(Action::change);
    }

    private static Peer up(Member member) {
        return new Peer(member, true, 0, STABLE);
    }

    private static Peer silent(Member member, long millis) {
        return new Peer(member, false, millis, 0);
    }

    private static Member voter(long id, String name) {
        return new Member(id, name, List.of("http://" + name), List.of(), false);
    }

    private static Member learner(long id, String name) {
        return new Member(id, name, List.of("http://" + name), List.of(), true);
    }
}
