/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.learner;
import static dev.quorate.member.app.TestMember.unstarted;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.Member;
import dev.quorate.member.app.TestMember;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.schema.MemberRecords;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Promotions between members while authentication is enabled. */
class PromotionsTest {
    private static final List<Member> PROMOTED = List.of(voter(1), voter(2), unstarted(3));

    private final TestMember test = new TestMember(voter(1), voter(2), learner(3));
    private final Auth auth = test.services().auth();
    private String root;

    @BeforeEach
    void enableAuthentication() {
        test.log.lead(1);
        test.log.progress = List.of(
                ClusterServiceTest.progress(1, 10),
                ClusterServiceTest.progress(2, 10),
                ClusterServiceTest.progress(3, 10));
        get(auth.userAdd(AuthUserAddRequest.of("root", "123")));
        get(auth.userAdd(AuthUserAddRequest.of("ann", "123")));
        get(auth.userGrantRole("root", "root"));
        get(auth.enable());
        root = get(auth.authenticate("root", "123")).token();
    }

    @AfterEach
    void close() {
        test.close();
    }

    private Cluster follower(Caller caller) {
        test.log.lead(2);
        return test.services().as(caller).cluster();
    }

    private Bytes ask(String name, String request) {
        return get(test.peers.ask(name, Bytes.utf8(request)));
    }

    private void assertDenied(String name, String request, EtcdError error) {
        assertThatThrownBy(() -> ask(name, request)).hasRootCauseMessage("promotion denied: " + error.text());
        assertThat(test.membership().members()).contains(learner(3));
    }

    @Test
    void leaderRequiresTheTokenOfAnAdministrator() {
        String ann = get(auth.authenticate("ann", "123")).token();
        assertDenied("promote-as", "3 ", EtcdError.USER_EMPTY);
        assertDenied("promote-as", "3 invalid", EtcdError.INVALID_AUTH_TOKEN);
        assertDenied("promote-as", "3 " + ann, EtcdError.PERMISSION_DENIED);
        assertThat(MemberRecords.decodeList(ask("promote-as", "3 " + root))).isEqualTo(PROMOTED);
    }

    @Test
    void leaderDeniesAPromotionWithoutACallerBesideEtcd() {
        test.peers.fail(Reason.NOT_HANDLED, "404 page not found");
        assertDenied("promote", "3", EtcdError.USER_EMPTY);
    }

    @Test
    void leaderChecksALearnerWithoutPromotingIt() {
        assertThat(ask("check-promotion", "3")).isEqualTo(Bytes.EMPTY);
        assertThat(test.membership().members()).contains(learner(3));
        assertThatThrownBy(() -> ask("check-promotion", "9")).hasRootCauseMessage("membership: ID not found");
    }

    @Test
    void followerForwardsTheTokenAndReturnsADenial() {
        Cluster cluster = follower(Caller.client(root, "", ""));
        test.peers.fail(Reason.REFUSED, "promotion denied: etcdserver: invalid auth token");
        fails(cluster.memberPromote(3), EtcdError.INVALID_AUTH_TOKEN);
        assertThat(test.peers.asked).containsExactly("2 promote-as");
        assertThat(test.peers.requests).containsExactly(Bytes.utf8("3 " + root));
    }

    @Test
    void followerProposesThePromotionForACallerWithoutAToken() {
        Cluster cluster = follower(Caller.embedded("root"));
        test.peers.fail(Reason.REFUSED, EtcdError.LEARNER_NOT_READY.text());
        fails(cluster.memberPromote(3), EtcdError.LEARNER_NOT_READY);
        assertThat(test.membership().members()).contains(learner(3));
        test.peers.answer(Bytes.EMPTY);
        assertThat(get(cluster.memberPromote(3)).members()).isEqualTo(PROMOTED);
        assertThat(test.peers.asked).containsExactly("2 check-promotion", "2 check-promotion");
    }

    @Test
    void followerNamesTheRemedyWhenEtcdRequiresAToken() {
        test.peers
                .fail(Reason.NOT_HANDLED, "404 page not found")
                .fail(Reason.REFUSED, "{\"message\":\"Internal Server Error\"}");
        assertThatThrownBy(() -> get(follower(Caller.TRUSTED).memberPromote(3)))
                .rootCause()
                .hasMessageContaining("log in with a password, or send the request to the leader");
    }
}
