/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.client.FakeChannel.State;
import dev.quorate.recipe.LeaseKeeper;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Renewals and watchers of a client that has much other work. Times are virtual, and leases last for 3 seconds. */
@Timeout(60)
class BacklogTest {
    private static final PutRequest PUT = PutRequest.of(Bytes.utf8("other"), Bytes.utf8("v"));
    private static final int TURNS = 64;

    private final FakeCluster cluster = new FakeCluster();
    private final RemoteServices client = cluster.client();

    private FakeChannel ownConnection(FakeChannel member) {
        FakeChannel own = cluster.member(member.url + " renewals");
        member.renewals = own;
        return own;
    }

    private LeaseKeeper keep() {
        LeaseKeeper keeper =
                cluster.await(LeaseKeeper.grant(client.leases(), FakeCluster.TTL_SECONDS, cluster.time), 10);
        cluster.time.pass(2100);
        return keeper;
    }

    private WatchStream watch() {
        WatchStream stream = client.watches().open(() -> {});
        stream.reportResumptions();
        stream.create(WatchTest.request("k", 0));
        return stream;
    }

    private static List<WatchResponse> drain(WatchStream stream) {
        List<WatchResponse> all = new ArrayList<>();
        for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
            all.add(response);
        }
        return all;
    }

    private static long count(FakeChannel member, Method<?, ?> method) {
        return member.calls.stream().filter(call -> call.method.equals(method)).count();
    }

    private void repeatFor(int millis, Runnable work) {
        for (int passed = 0; passed < millis; passed += 50) {
            work.run();
            cluster.time.pass(50);
        }
    }

    @Test
    void aLateRenewalMovesNoOtherCallWhileWritesSucceed() {
        watch();
        cluster.time.pass(10);
        cluster.a.script.add(_ -> {});
        CompletableFuture<?> renewal = client.leases().keepAlive(1);
        repeatFor(550, () -> cluster.await(client.kv().put(PUT), 10));
        assertThat(renewal).isCompleted();

        cluster.await(client.leases().keepAlive(1), 10);
        repeatFor(10_000, () -> cluster.await(client.kv().put(PUT), 10));
        assertThat(cluster.b.calls).singleElement().matches(call -> call.method.equals(LeaseMethods.KEEP_ALIVE));
        assertThat(count(cluster.a, LeaseMethods.KEEP_ALIVE)).isEqualTo(2);
        assertThat(count(cluster.a, WatchMethods.WATCH)).isOne();
    }

    @Test
    void aLateRenewalMovesAllCallsIfTheMemberAnswersOnlyWhatNeedsNoLeader() {
        WatchStream stream = watch();
        cluster.await(client.kv().put(PUT), 10);
        cluster.a.script.add(_ -> {});
        CompletableFuture<?> renewal = client.leases().keepAlive(1);
        repeatFor(550, stream::requestProgress);
        assertThat(renewal).isCompleted();

        cluster.await(client.kv().put(PUT), 10);
        assertThat(count(cluster.b, KvMethods.PUT)).isOne();
    }

    @Test
    void aPauseOfTheClientRepeatsNoRenewalAndMovesNoCall() {
        cluster.await(client.kv().put(PUT), 10);
        CompletableFuture<?> renewal = client.leases().keepAlive(1);
        cluster.time.jump(800);
        cluster.await(renewal, 10);

        cluster.await(client.kv().put(PUT), 10);
        assertThat(cluster.a.calls).hasSize(3);
        assertThat(cluster.b.calls).isEmpty();
    }

    @Test
    void aLateRenewalRepeatsOnlyAWindowOfRequests() {
        cluster.await(client.kv().put(PUT), 10);
        cluster.a.set(State.FROZEN);
        CompletableFuture<?>[] renewals =
                LongStream.range(0, 5000).mapToObj(client.leases()::keepAlive).toArray(CompletableFuture<?>[]::new);
        cluster.await(CompletableFuture.allOf(renewals), 600);

        assertThat(cluster.a.last().requests.size()).isEqualTo(256);
        assertThat(cluster.b.last().requests.size()).isEqualTo(5000);
    }

    @Test
    void aLeaseSurvivesABacklogOnAllOtherConnections() {
        List<FakeChannel> members = List.of(cluster.a, cluster.b, cluster.c);
        members.forEach(this::ownConnection);
        LeaseKeeper keeper = keep();
        members.forEach(member -> member.millisOneWay = 60_000);
        cluster.time.pass(30_000);
        assertThat(keeper.isHeld()).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"DOWN", "FROZEN"})
    void renewalsShareTheConnectionIfNoFurtherOneCanBeOpened(State fault) {
        ownConnection(cluster.a).set(fault);
        LeaseKeeper keeper = keep();
        cluster.time.pass(30_000);
        assertThat(keeper.isHeld()).isTrue();
        assertThat(cluster.b.calls).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"DOWN", "FROZEN", "LEADERLESS"})
    void renewalsOnTheirOwnConnectionNoticeAFailedMemberForAllCalls(State fault) {
        FakeChannel own = ownConnection(cluster.a);
        LeaseKeeper keeper = keep();
        assertThat(own.open()).hasSize(1);
        cluster.a.set(fault);
        own.set(fault);
        cluster.time.pass(1450);

        cluster.await(client.kv().put(PUT), 10);
        cluster.time.pass(5000);
        assertThat(keeper.isHeld()).isTrue();
    }

    @Test
    void answeredRenewalsDoNotHideThatTheOtherConnectionIsSilent() {
        ownConnection(cluster.a);
        keep();
        cluster.a.set(State.FROZEN);
        cluster.time.pass(3000);
        cluster.await(client.kv().put(PUT), 10);
    }

    @Test
    void aProbeOfTheConnectionBypassesOtherCallsOnlyWhileThoseAreServed() {
        FakeChannel own = ownConnection(cluster.a);
        keep();
        Kv probed = client.failingWithoutLeader().kv();
        cluster.await(client.kv().put(PUT), 10);
        cluster.await(probed.range(RangeRequest.of(PUT.key())), 10);
        assertThat(count(own, KvMethods.RANGE)).isOne();

        cluster.time.pass(300);
        cluster.await(probed.range(RangeRequest.of(PUT.key())), 10);
        assertThat(count(cluster.a, KvMethods.RANGE)).isOne();
    }

    @Test
    void closesTheConnectionOfRenewalsWhenItIsUnused() {
        FakeChannel own = ownConnection(cluster.a);
        keep().close();
        assertThat(own.isConnected()).isTrue();
        cluster.time.pass(31_000);
        assertThat(own.isConnected()).isFalse();
    }

    @Test
    void watchersAreCreatedAndResumedInTurnsAndOnlyOnce() {
        cluster.await(client.kv().put(PUT), 10);
        cluster.a.millisOneWay = 100;
        cluster.b.millisOneWay = 100;
        List<WatchStream> streams =
                Stream.generate(this::watch).limit(10 * TURNS).toList();
        cluster.time.pass(150);
        assertThat(count(cluster.a, WatchMethods.WATCH)).isEqualTo(TURNS);
        cluster.time.pass(3000);
        assertThat(streams).allSatisfy(stream -> assertThat(drain(stream)).hasSize(1));

        cluster.a.set(State.DOWN);
        cluster.put("k");
        cluster.time.pass(250);
        assertThat(count(cluster.b, WatchMethods.WATCH)).isEqualTo(TURNS);
        assertThat(streams).allMatch(WatchStream::isResuming);
        cluster.time.pass(4000);
        assertThat(count(cluster.b, WatchMethods.WATCH)).isEqualTo(streams.size());
        assertThat(streams).noneMatch(WatchStream::isResuming);
        assertThat(streams).allSatisfy(stream -> assertThat(drain(stream)).hasSize(2));
    }

    @Test
    void streamsThatAreClosedOrUnreadKeepNoTurn() {
        List<WatchStream> unread = Stream.generate(this::watch).limit(TURNS).toList();
        cluster.time.pass(10);
        for (int i = 0; i < 2100; i++) {
            cluster.notifyProgress();
        }
        cluster.time.pass(10);
        unread.forEach(stream -> stream.create(WatchTest.request("l", 0)));
        Stream.generate(this::watch).limit(2 * TURNS).toList().forEach(WatchStream::close);

        WatchStream last = watch();
        cluster.time.pass(10);
        assertThat(drain(last)).hasSize(1);
    }
}
