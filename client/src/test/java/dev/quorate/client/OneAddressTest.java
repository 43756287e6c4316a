/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.Method;
import dev.quorate.client.FakeChannel.State;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import dev.quorate.recipe.LeaseKeeper;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One address before three members. Times are virtual. */
@Timeout(60)
class OneAddressTest {
    private static final PutRequest PUT = PutRequest.of(Bytes.utf8("k"), Bytes.utf8("v"));
    private static final RangeRequest GET = RangeRequest.of(Bytes.utf8("k"));

    private final FakeCluster cluster = new FakeCluster();
    private final Balancer balancer = new Balancer();
    private final RemoteServices client = RemoteServices.create(
            List.of("balancer"), url -> url.equals("balancer") ? balancer : cluster.member(url), cluster.settings());

    @ParameterizedTest
    @EnumSource(names = {"FROZEN", "LEADERLESS"})
    void movesARead(State fault) {
        cluster.await(client.kv().range(GET), 10);
        cluster.a.set(fault);
        cluster.await(client.kv().range(GET), 2100);
        assertThat(balancer.disconnects).isOne();
    }

    @Test
    void sendsOnlyLaterWritesToAnotherMember() {
        cluster.await(client.kv().range(GET), 10);
        cluster.a.set(State.FROZEN);
        CompletableFuture<?> pending = client.kv().put(PUT);
        cluster.time.pass(2100);
        cluster.await(client.kv().put(PUT), 10);

        cluster.a.set(State.UP);
        cluster.await(pending, 10);
        assertThat(cluster.history).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"FROZEN", "LEADERLESS"})
    void savesALeaseWhileMembersFailInTurn(State fault) {
        LeaseKeeper keeper =
                cluster.await(LeaseKeeper.grant(client.leases(), FakeCluster.TTL_SECONDS, cluster.time), 10);
        for (int round = 0; round < 9; round++) {
            FakeChannel member = balancer.member();
            member.set(fault);
            cluster.time.pass(5000);
            member.set(State.UP);
            assertThat(keeper.isHeld()).as("round %d", round).isTrue();
        }
    }

    @Test
    void movesAWatchAlthoughTheNewConnectionOfOtherCallsAnswers() {
        WatchStream stream = client.watches().open(() -> {});
        stream.create(WatchTest.request("k", 0));
        cluster.time.pass(20);
        cluster.a.set(State.FROZEN);
        cluster.await(client.kv().range(GET), 2100);
        cluster.await(client.kv().put(PUT), 10);
        cluster.time.pass(5000);

        List<Long> revisions = new ArrayList<>();
        for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
            response.events().forEach(event -> revisions.add(event.kv().modRevision()));
        }
        assertThat(revisions).containsExactly(1L);
        assertThat(balancer.disconnects).isOne();
    }

    @Test
    void connectsAgainIfTheOtherEndpointIsDown() {
        cluster.await(client.kv().range(GET), 10);
        cluster.member("d").set(State.DOWN);
        client.setEndpoints(List.of("balancer", "d"));
        cluster.a.set(State.LEADERLESS);
        cluster.await(client.kv().put(PUT), 100);
    }

    @Test
    void connectsAtMostTwiceASecondWhileNoMemberHasALeader() {
        cluster.setAll(State.LEADERLESS);
        for (int i = 0; i < 100; i++) {
            var _ = client.kv().range(GET);
        }
        cluster.time.pass(9000);
        assertThat(balancer.disconnects).isBetween(5, 19);
    }

    @Test
    void reportsOnceThatAConnectedEndpointKeepsRefusingStreams() {
        for (int i = 0; i < 12; i++) {
            cluster.a.script.add(call -> call.end(FakeChannel.unavailable("no stream is free"), true));
        }
        for (int i = 0; i < 2; i++) {
            client.watches().open(() -> {}).create(WatchTest.request("k", 0));
        }
        cluster.time.pass(200);
        assertThat(client.outage()).isEqualTo("cannot start a call at balancer: no stream is free");

        cluster.time.pass(5000);
        assertThat(client.outage()).isEmpty();
        assertThat(cluster.warnings).containsExactly("cannot start a call at balancer: no stream is free");
    }

    /** Leads each new connection to the next member. */
    private final class Balancer implements Channel {
        int disconnects;

        FakeChannel member() {
            return List.of(cluster.a, cluster.b, cluster.c).get(disconnects % 3);
        }

        @Override
        public boolean isConnected() {
            return member().isConnected();
        }

        @Override
        public CompletableFuture<Void> connect() {
            return member().connect();
        }

        @Override
        public Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
            return member().start(method, options, request, listener);
        }

        @Override
        public void disconnect() {
            member().disconnect();
            disconnects++;
        }

        @Override
        public void close() {
            member().close();
        }
    }
}
