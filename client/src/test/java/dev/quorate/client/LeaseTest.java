/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.client.FakeChannel.State;
import dev.quorate.recipe.LeaseKeeper;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Renewals and the keeper, with leases of 3 seconds. Times are virtual. */
@Timeout(60)
class LeaseTest {
    private final FakeCluster cluster = new FakeCluster();
    private final RemoteServices client = cluster.clientWithUser();

    private CompletableFuture<LeaseKeeper> grant() {
        return LeaseKeeper.grant(client.leases(), FakeCluster.TTL_SECONDS, cluster.time);
    }

    @Test
    void renewsAllLeasesOnOneStreamAfterAThirdOfTheirTtl() {
        for (int i = 0; i < 10; i++) {
            cluster.await(grant(), 10);
        }
        cluster.time.pass(5500);
        assertThat(cluster.a.open())
                .singleElement()
                .satisfies(call -> assertThat(call.requests).hasSize(50));
    }

    @ParameterizedTest
    @EnumSource(names = {"DOWN", "FROZEN", "LEADERLESS", "LEARNER"})
    void savesALeaseWhileMembersFailInTurn(State fault) {
        LeaseKeeper keeper = cluster.await(grant(), 10);
        for (int round = 0; round < 60; round++) {
            FakeChannel member = List.of(cluster.a, cluster.b, cluster.c).get(round % 3);
            member.set(fault);
            cluster.expireTokens();
            cluster.time.pass(5000);
            member.set(State.UP);
            assertThat(keeper.isHeld()).as("round %d", round).isTrue();
        }
        assertThat(cluster.leaseExists(keeper.id())).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"DOWN", "FROZEN", "LEADERLESS"})
    void reportsTheLossBeforeTheLeaseExpiresAlthoughNoMemberWorks(State fault) {
        LeaseKeeper keeper = cluster.await(grant(), 10);
        cluster.time.pass(1100);
        cluster.setAll(fault);
        cluster.time.pass(2500);
        assertThat(keeper.isHeld()).isTrue();
        cluster.await(keeper.lost().toCompletableFuture(), 200);
        assertThat(cluster.leaseExists(keeper.id())).isTrue();
        cluster.setAll(State.UP);
        cluster.time.pass(60_000);
        assertThat(keeper.isHeld()).isFalse();
        assertThat(cluster.time.pendingTasks()).isZero();
    }

    @Test
    void knowsOfTheLossRightAfterAPause() {
        LeaseKeeper keeper = cluster.await(grant(), 10);
        cluster.time.jump(2800);
        assertThat(keeper.isHeld()).isFalse();
        cluster.await(keeper.lost().toCompletableFuture(), 1);
    }

    @Test
    void reportsARevocationWithTheNextRenewal() {
        LeaseKeeper keeper = cluster.await(grant(), 10);
        cluster.leaseExpiries.clear();
        cluster.await(keeper.lost().toCompletableFuture(), 1010);
        assertThat(cluster.failure(LeaseKeeper.keep(client.leases(), keeper.id(), cluster.time, response -> {}), 10)
                        .is(EtcdError.LEASE_NOT_FOUND))
                .isTrue();
    }

    @Test
    void holdsALeaseWhoseGrantHasWaitedLongerThanItsTtl() {
        cluster.setAll(State.DOWN);
        CompletableFuture<LeaseKeeper> granted = grant();
        cluster.time.pass(5000);
        cluster.setAll(State.UP);
        assertThat(cluster.await(granted, 1000).isHeld()).isTrue();
    }

    @Test
    void stopsRenewingWithoutALossWhenClosed() {
        LeaseKeeper keeper = cluster.await(grant(), 10);
        keeper.close();
        cluster.time.pass(5000);
        assertThat(cluster.leaseExists(keeper.id())).isFalse();
        assertThat(keeper.lost().toCompletableFuture()).isNotDone();
    }

    @Test
    void neverAnswersWithARenewalThatWasSentBeforeTheCall() {
        cluster.await(client.leases().keepAlive(1), 10);
        Leases leases = client.leases();
        var renewals = Stream.generate(() -> leases.keepAlive(1)).limit(3);
        cluster.await(CompletableFuture.allOf(renewals.toArray(CompletableFuture<?>[]::new)), 10);
        assertThat(cluster.a.last().requests)
                .as("the last two calls share a request")
                .hasSize(3);
    }

    @Test
    void failsOnlyTheRenewalThatIsDenied() {
        cluster.await(client.logIn(), 10);
        cluster.a.script.add(call ->
                cluster.time.after(5, () -> call.end(EtcdError.PERMISSION_DENIED.exception(), false)));
        CompletableFuture<?> denied = client.leases().keepAlive(1);
        cluster.await(client.leases().keepAlive(2), 20);
        assertThat(cluster.failure(denied, 0).is(EtcdError.PERMISSION_DENIED)).isTrue();
    }

    @Test
    void limitsTheTimeOfARenewal() {
        cluster.setAll(State.DOWN);
        assertThat(cluster.failure(client.leases().keepAlive(1), 10_000).is(EtcdError.CONTEXT_DEADLINE_EXCEEDED))
                .isTrue();
    }

    @Test
    void limitsTheStreamsOfCallers() {
        cluster.authenticates = false;
        for (int i = 0; i < 1100; i++) {
            cluster.await(client.as(Caller.client("token" + i, "", "")).leases().keepAlive(1), 10);
        }
        assertThat(cluster.a.open()).hasSize(1000);
        cluster.time.pass(31_000);
        assertThat(cluster.a.open()).isEmpty();
    }

    @Test
    void keepsItsStreamOnceItKnowsThatRenewalsTakeLonger() {
        LeaseGrantRequest grant = new LeaseGrantRequest(FakeCluster.TTL_SECONDS, 0);
        long first = cluster.await(client.leases().grant(grant), 10).id();
        long second = cluster.await(client.leases().grant(grant), 10).id();
        List<FakeChannel> members = List.of(cluster.a, cluster.b, cluster.c);
        members.forEach(member -> member.millisOneWay = 200);
        List<Integer> calls = new ArrayList<>();
        for (int round = 0; round < 6; round++) {
            CompletableFuture<?> earlier = client.leases().keepAlive(first);
            cluster.time.pass(50);
            cluster.await(client.leases().keepAlive(second), 10_000);
            cluster.await(earlier, 10_000);
            calls.add(members.stream().mapToInt(member -> member.calls.size()).sum());
            members.forEach(member -> member.millisOneWay = 300);
        }
        assertThat(calls).containsOnly(calls.getFirst());
    }
}
