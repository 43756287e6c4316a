/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.learner;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member proposes nothing that would crash a running etcd below 3.5. */
class PublicationGuardTest {
    private final TestMember test = new TestMember(voter(1), voter(2), voter(3), learner(4));

    @AfterEach
    void stop() {
        test.close();
    }

    static void storeClusterVersion(TestMember member, String version) {
        if (!version.isEmpty()) {
            member.log.replay(List.of(Commands.encode(CommandHeader.of(0), new Command.ClusterVersionSet(version))));
        }
    }

    private void assertRefused(CompletableFuture<Void> published, long peer) {
        assertThat(get(test.fault))
                .hasMessageContainingAll("member " + peer + " runs etcd 3.4.23", "Upgrade etcd", "stop all members");
        assertThat(published).isNotDone();
        assertThat(test.log.commands)
                .noneMatch(entry -> Commands.decode(entry).command() instanceof Command.ClusterMemberAttrSet);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "3.0.0", "3.4.0"})
    void failsBesideAnOldPeer(String clusterVersion) {
        storeClusterVersion(test, clusterVersion);
        test.peers.versions.put(2L, "3.7.5");
        test.peers.versions.put(4L, "3.4.23");
        test.log.lead(2);
        assertRefused(test.member.publish(), 4);
    }

    @Test
    void asksALeaderThatStartsLaterAndHasNoRowYet() {
        CompletableFuture<Void> published = test.member.publish();
        test.peers.versions.put(9L, "3.4.23");
        test.log.lead(9);
        assertRefused(published, 9);
    }

    @Test
    void asksAgainBeforeItRepeatsALostPublication() {
        test.log.lead(2);
        test.log.hold();
        CompletableFuture<Void> published = test.member.publish();
        test.peers.versions.put(3L, "3.4.23");
        assertRefused(published, 3);
    }

    @Test
    void awaitsAConnectedPeer() {
        test.peers.stalled.add(3L);
        test.connect(3);
        test.log.lead(2);
        assertThat(test.member.publish()).isNotDone();
    }

    @Test
    void doesNotAwaitAbsentOrUnreachablePeers() {
        test.peers.versions.put(2L, "3.5.0");
        test.peers.stalled.add(3L);
        test.log.lead(2);
        assertThat(test.member.publish()).isCompleted();
    }

    @Test
    void doesNotAskFromClusterVersion35On() {
        storeClusterVersion(test, "3.5.0");
        test.peers.stalled.add(2L);
        test.log.lead(2);
        assertThat(test.member.publish()).isCompleted();
    }

    @Test
    void setsNoClusterVersionBesideAnOldPeer() throws Exception {
        test.peers.versions.put(2L, "3.4.23");
        test.log.lead(1);
        test.threads.timer().submit(() -> {}).get(); // runs after the update that the election has scheduled
        assertThat(test.membership().clusterVersion()).isEmpty();
    }
}
