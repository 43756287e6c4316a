/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.learner;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.server.app.MemberRemovedException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Behaviour of a member towards other members: leadership transfer, cluster version, downgrade, peer calls and
 * timeouts.
 */
class MemberInClusterTest {
    private final TestMember test = new TestMember(voter(1), voter(2), voter(3), learner(4));
    private final Maintenance maintenance = test.services().maintenance();

    @AfterEach
    void stop() {
        test.close();
    }

    private String ask(String name, String request) {
        return get(test.peers.ask(name, Bytes.utf8(request))).toUtf8();
    }

    private void awaitVersion(String version) {
        Conditions.await(
                "cluster version " + version,
                () -> test.membership().clusterVersion().equals(version));
    }

    @Test
    void derivesTheRaftConfigurationFromTheMembers() {
        assertThat(test.member.stateMachine().confState()).isEqualTo(ConfState.of(List.of(1L, 2L, 3L), List.of(4L)));
    }

    @Test
    void transfersLeadershipAndWaitsForTheNewLeader() {
        fails(maintenance.moveLeader(2), EtcdError.NOT_LEADER);
        test.log.lead(1);
        fails(maintenance.moveLeader(9), EtcdError.BAD_LEADER_TRANSFEREE);
        fails(maintenance.moveLeader(4), EtcdError.BAD_LEADER_TRANSFEREE);
        CompletableFuture<Void> moved = maintenance.moveLeader(2);
        assertThat(test.log.transfers).containsExactly(2L);
        assertThat(moved).isNotDone();
        test.log.lead(2);
        get(moved);
    }

    @Test
    void failsWithTimeoutWhenTheTransfereeIsNotElected() {
        test.log.lead(1);
        CompletableFuture<Void> moved = maintenance.moveLeader(2);
        test.pass(1);
        fails(moved, EtcdError.TIMEOUT_LEADER_TRANSFER);
    }

    @Test
    void transfersToTheLongestConnectedVoterOnShutdown() {
        get(test.member.handOver());
        test.log.lead(1);
        get(test.member.handOver()); // no member is connected
        assertThat(test.log.transfers).isEmpty();
        test.connect(3, 4);
        test.peers.connectedNanos.put(2L, TimeUnit.MINUTES.toNanos(1));
        test.peers.connectedNanos.put(4L, Long.MAX_VALUE);
        test.log.onTransfer = test.log::lead;
        get(test.member.handOver());
        assertThat(test.log.transfers).containsExactly(3L);
    }

    @Test
    void setsTheClusterVersionToTheLowestServerVersion() {
        test.log.lead(1);
        awaitVersion("3.0.0"); // some members do not report their version
        test.peers.versions.put(2L, "3.7.1");
        test.peers.versions.put(3L, "3.6.11");
        test.peers.versions.put(4L, "3.7.0");
        test.log.lead(2);
        test.log.lead(1);
        awaitVersion("3.6.0");
        assertThat(test.services().health().clusterVersion()).isEqualTo("3.6.0");
    }

    @Test
    void answersPeerCallsInTheFormatOfEtcd() {
        assertThat(ask(PeerCallNames.VERSION, ""))
                .isEqualTo("{\"etcdserver\":\"3.7.5\",\"etcdcluster\":\"not_decided\",\"storage\":\"unknown\"}");
        assertThat(ask(PeerCallNames.MEMBERS, ""))
                .isEqualTo("[{\"id\":1,\"peerURLs\":[\"http://m1:2380\"],\"name\":\"m1\","
                        + "\"clientURLs\":[\"http://m1:2379\"]},"
                        + "{\"id\":2,\"peerURLs\":[\"http://m2:2380\"],\"name\":\"m2\","
                        + "\"clientURLs\":[\"http://m2:2379\"]},"
                        + "{\"id\":3,\"peerURLs\":[\"http://m3:2380\"],\"name\":\"m3\","
                        + "\"clientURLs\":[\"http://m3:2379\"]},"
                        + "{\"id\":4,\"peerURLs\":[\"http://m4:2380\"],\"isLearner\":true}]\n");
        test.log.lead(1);
        get(test.services().kv().put(PutRequest.of(Bytes.utf8("k"), Bytes.utf8("v"))));
        assertThat(ask(PeerCallNames.HASH_KV, "{\"revision\":2}"))
                .matches("\\{\"header\":\\{\"revision\":2},\"hash\":\\d+,\"compact_revision\":-1,\"hash_revision\":2}");
        assertThat(ask(PeerCallNames.DOWNGRADE_ENABLED, "")).isEqualTo("false");
    }

    @Test
    void downgradesByOneMinorVersionOnly() {
        test.peers.versions.put(2L, "3.7.1");
        test.peers.versions.put(3L, "3.7.1");
        test.peers.versions.put(4L, "3.7.1");
        fails(maintenance.downgrade(DowngradeAction.VALIDATE, "x"), EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT);
        fails(maintenance.downgrade(DowngradeAction.VALIDATE, "3.6"), EtcdError.CLUSTER_VERSION_UNAVAILABLE);
        test.log.lead(1);
        awaitVersion("3.7.0");
        fails(maintenance.downgrade(DowngradeAction.ENABLE, "3.5"), EtcdError.INVALID_DOWNGRADE_TARGET_VERSION);
        fails(maintenance.downgrade(DowngradeAction.UNRECOGNIZED, "3.6"), EtcdError.UNKNOWN_METHOD);
        assertThat(get(maintenance.downgrade(DowngradeAction.CANCEL, "")).version())
                .isEqualTo("3.7");
        get(maintenance.downgrade(DowngradeAction.VALIDATE, "3.6.0"));
        get(maintenance.downgrade(DowngradeAction.ENABLE, "3.6"));
        assertThat(ask(PeerCallNames.DOWNGRADE_ENABLED, "")).isEqualTo("true");
        fails(maintenance.downgrade(DowngradeAction.ENABLE, "3.6"), EtcdError.DOWNGRADE_IN_PROCESS);
        get(maintenance.downgrade(DowngradeAction.CANCEL, ""));
        assertThat(test.membership().downgrade().enabled()).isFalse();
    }

    @Test
    void publishesItsAttributesOnceALeaderIsElected() {
        CompletableFuture<Void> published = test.member.publish();
        test.pass(20);
        assertThat(published).isNotDone();
        test.log.lead(2);
        get(published);
        assertThat(test.membership().member(1)).isEqualTo(voter(1));
    }

    @Test
    void repeatsALostPublicationBeforeItsTimeout() {
        PublicationGuardTest.storeClusterVersion(test, "3.7.0");
        CompletableFuture<Void> published = test.member.publish(); // the log drops it, and the clock stands still
        test.log.lead(2);
        get(published);
        assertThat(test.membership().member(1)).isEqualTo(voter(1));
    }

    @Test
    void repeatsALostPublicationAfterItHasReplayedTheTimeAsTheOnlyMember() {
        try (TestMember first = new TestMember(voter(1))) {
            PublicationGuardTest.storeClusterVersion(first, "3.7.0");
            CompletableFuture<Void> published = first.member.publish();
            first.log.lead(2);
            get(first.services().cluster().memberAdd(List.of("http://m2:2380"), true));
            get(published);
        }
    }

    @Test
    void proposesItsPublicationWhileItReplaysManyEntries() {
        test.log.lead(2);
        test.log.lag(50_000);
        assertThat(test.member.publish()).isCompleted();
    }

    @Test
    @Tag("slow")
    void reportsTheCauseOfATimeout() {
        CompletableFuture<?> leaderless = put();
        test.pass(10);
        fails(leaderless, EtcdError.TIMEOUT);
        test.log.lead(2);
        test.log.hold();
        CompletableFuture<?> lost = put();
        test.pass(10);
        fails(lost, EtcdError.TIMEOUT_DUE_TO_CONNECTION_LOST);
        test.connect(2);
        CompletableFuture<?> slow = put();
        test.pass(10);
        fails(slow, EtcdError.TIMEOUT);
    }

    private CompletableFuture<?> put() {
        return test.services().kv().put(PutRequest.of(Bytes.utf8("k"), Bytes.utf8("v")));
    }

    @Test
    void stopsWhenItDetectsItsRemoval() {
        test.member.consensusListener().removed();
        assertThat(get(test.fault))
                .isInstanceOf(MemberRemovedException.class)
                .hasMessage("the member has been permanently removed from the cluster");
    }

    @Test
    void registersGaugesWhenTheirEntriesAreApplied() {
        test.connect(2, 3, 4).log.lead(1);
        awaitVersion("3.0.0");
        get(put());
        assertThat(test.metrics.value("etcd_cluster_version 3.0")).isEqualTo(1);

        long added = get(test.services().cluster().memberAdd(List.of("http://m5:2380"), false))
                .member()
                .id();
        assertThat(test.metrics.value("etcd_network_known_peers 1 " + Long.toHexString(added)))
                .isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void reportsTheLagOfFollowersWhileItLeads() {
        test.connect(2, 3, 4).log.lead(1);
        awaitVersion("3.0.0");
        get(put());
        test.log.progress = List.of(progress(1, 1), progress(2, Long.MAX_VALUE), progress(3, 1));
        Conditions.await(
                "the lag of member 3",
                () -> lag(3) > 0 && lag(3) == test.log.status().commitIndex() - 1);
        assertThat(lag(2)).isZero();
        assertThat(lag(1)).as("no gauge for the leader").isEqualTo(-1);

        test.log.progress = List.of(
                progress(1, 1),
                new MemberProgress(3, false, 0, 9, "StateProbe", false),
                new MemberProgress(4, true, 0, 9, "StateSnapshot", false));
        Conditions.await("no lag of a removed member", () -> Double.isNaN(lag(2)));
        assertThat(lag(3)).as("a follower that has never answered this leader").isNaN();
        assertThat(lag(4)).as("a follower that needs a snapshot").isPositive();
        test.log.lead(3);
        assertThat(lag(3)).isNaN();
    }

    private static MemberProgress progress(long id, long match) {
        return new MemberProgress(id, false, match, match, "StateReplicate", true);
    }

    private double lag(long id) {
        return test.metrics.value("quorate_follower_lag_entries " + id);
    }

    @Test
    void registersGaugesOfMembers() {
        assertThat(test.metrics.value("etcd_network_known_peers 1 4")).isEqualTo(1);
        assertThat(test.metrics.value("etcd_network_known_peers 1 2")).isEqualTo(1);
        assertThat(test.metrics.value("etcd_server_has_leader")).isZero();
        test.log.lead(1);
        assertThat(test.metrics.value("etcd_server_is_leader")).isEqualTo(1);
    }
}
