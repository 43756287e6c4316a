/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.learner;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.problem.MemberReport;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.member.app.TestMember;
import dev.quorate.raft.spi.PeerCallException.Reason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Member 1 of cluster c collects reports. Its own response to the call stands in for the responses of its peers. */
class PeerReportsTest {
    private static final String SECRET = "/secret/";

    private final TestMember test = new TestMember(voter(1), voter(2), voter(3), learner(4));

    @AfterEach
    void stop() {
        test.close();
    }

    private Bytes response() {
        return get(test.peers.ask(PeerReports.CALL, Bytes.utf8("c 1")));
    }

    private List<MemberReport> collect(Caller caller) {
        return get(test.services().as(caller).memberReports());
    }

    private Caller login(String user) {
        return Caller.client(
                get(test.services().auth().authenticate(user, "123")).token(), "", "");
    }

    private void fillDisk() {
        test.problems.watch(
                () -> List.of(ProblemCode.DISK_FULL.of("12 MiB are left").withDetails(SECRET)));
    }

    @Test
    void showsTheProblemOfAPeerWithoutALeader() {
        Bytes healthy = response();
        fillDisk();
        test.peers.answer(healthy).answer(response()).answer(healthy);

        List<MemberReport> reports = collect(Caller.TRUSTED);

        assertThat(reports).extracting(MemberReport::id).containsExactly(1L, 2L, 3L, 4L);
        assertThat(reports).extracting(MemberReport::notChecked).containsOnly("");
        assertThat(reports.get(1).problems()).isEmpty();
        assertThat(reports.get(2).problems()).hasSize(1).isEqualTo(test.problems.poll());
        assertThat(reports.get(2).version())
                .isNotEmpty()
                .isEqualTo(reports.get(0).version());
        assertThat(reports.get(2).sizeBytes())
                .isEqualTo(get(test.services().maintenance().status()).dbSizeBytes());
        assertThat(test.peers.requests).extracting(Bytes::toUtf8).containsExactly("c 2", "c 3", "c 4");
        assertThat(test.peers.timeoutsMillis).containsOnly(2000L);
    }

    @Test
    void saysWhyAMemberWasNotChecked() {
        test.peers.fail(Reason.NOT_HANDLED, "404 page not found").fail(Reason.REFUSED, "x".repeat(10_000));

        assertThat(collect(Caller.TRUSTED))
                .extracting(MemberReport::notChecked)
                .containsExactly("", "it runs etcd", "x".repeat(300), "not connected");
    }

    @Test
    void trustsNoEmptyTruncatedOrOversizedResponse() {
        fillDisk();
        Bytes valid = response();
        Bytes large =
                new ProtoWriter().rawBytes(valid).string(9, "x".repeat(1 << 20)).toBytes();
        test.peers
                .answer(Bytes.EMPTY)
                .answer(valid.slice(0, valid.length() - 1))
                .answer(large);

        assertThat(collect(Caller.TRUSTED).subList(1, 4))
                .allSatisfy(report -> assertThat(report.notChecked()).isNotEmpty());
    }

    @Test
    void rejectsACallForAnotherMemberOrCluster() {
        for (String request : List.of("c 2", "d 1", "")) {
            assertThatThrownBy(() -> get(test.peers.ask(PeerReports.CALL, Bytes.utf8(request))))
                    .hasRootCauseMessage("another member answers at its peer URL");
        }
    }

    @Test
    void callersShareAPendingCall() {
        CompletableFuture<Bytes> pending = new CompletableFuture<>();
        test.peers.answerLater(pending);
        var first = test.services().memberReports();
        var second = test.services().memberReports();
        pending.complete(response());

        assertThat(get(first).get(1)).isSameAs(get(second).get(1));
        assertThat(test.peers.asked).containsOnlyOnce("2 report");
        assertThat(collect(Caller.TRUSTED).get(1).notChecked()).isEqualTo("not connected");
    }

    @Test
    void showsDetailsOnlyToRootAndNeverToPeers() {
        fillDisk();
        test.log.lead(1);
        Auth auth = test.services().auth();
        get(auth.userAdd(AuthUserAddRequest.of("root", "123")));
        get(auth.userAdd(AuthUserAddRequest.of("ada", "123")));
        get(auth.userGrantRole("root", "root"));
        get(auth.enable());

        assertThat(response().toUtf8()).contains("12 MiB").doesNotContain(SECRET);
        assertThat(collect(login("root")).get(0).problems())
                .extracting(Problem::details)
                .containsExactly(SECRET);
        assertThat(collect(login("ada")).get(0).problems())
                .extracting(Problem::details)
                .containsExactly("");
        test.peers.asked.clear();
        fails(test.services().as(Caller.client("", "", "")).memberReports(), EtcdError.USER_EMPTY);
        assertThat(test.peers.asked).isEmpty();
    }
}
