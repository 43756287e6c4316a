/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.client.FakeChannel.FakeCall;
import dev.quorate.client.FakeChannel.State;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Choice of endpoints, retries, time limits and login. Times are virtual. */
@Timeout(60)
class UnaryCallsTest {
    private static final PutRequest PUT = PutRequest.of(Bytes.utf8("k"), Bytes.utf8("v"));
    private static final RangeRequest GET = RangeRequest.of(Bytes.utf8("k"));

    private final FakeCluster cluster = new FakeCluster();
    private final RemoteServices client = cluster.client();

    @Test
    void connectsToOneEndpointOnly() {
        cluster.await(client.kv().put(PUT), 10);
        cluster.await(client.kv().put(PUT), 10);
        cluster.time.pass(60_000);
        assertThat(List.of(cluster.a.connects, cluster.b.connects, cluster.c.connects))
                .containsExactly(1, 0, 0);
    }

    @Test
    void triesTheNextEndpointWhileOneIsSilent() {
        cluster.a.set(State.FROZEN);
        cluster.b.set(State.DOWN);
        cluster.await(client.kv().put(PUT), 260);
        assertThat(cluster.warnings).isEmpty();
    }

    @Test
    void findsAnEndpointThatReturnsWhileTheOthersAreSilent() {
        cluster.setAll(State.FROZEN);
        cluster.a.set(State.DOWN);
        CompletableFuture<?> put = client.kv().put(PUT);
        cluster.time.pass(2000);
        cluster.a.set(State.UP);
        cluster.await(put, 1000);
    }

    @Test
    void backsOffAndWarnsOnceWhileNothingIsReachable() {
        cluster.setAll(State.DOWN);
        for (int i = 0; i < 100; i++) {
            var _ = client.kv().range(GET);
        }
        EtcdException failure = cluster.failure(client.kv().put(PUT), 10_000);
        assertThat(failure.is(EtcdError.CONTEXT_DEADLINE_EXCEEDED)).isTrue();
        assertThat(failure.isOutcomeUnknown()).isFalse();
        assertThat(cluster.a.connects).isBetween(10, 200);
        assertThat(cluster.warnings)
                .containsExactly(
                        "cannot connect to a: Connection refused; b: Connection refused; c: Connection refused");
    }

    @Test
    void disconnectionFailsASentWriteAndRetriesARead() {
        cluster.a.script.add(_ -> {});
        cluster.a.script.add(_ -> {});
        CompletableFuture<?> put = client.kv().put(PUT);
        CompletableFuture<?> get = client.kv().range(GET);
        cluster.time.pass(10);
        client.disconnect(FakeChannel.unavailable("the heap was full"));
        assertThat(cluster.failure(put, 10).isOutcomeUnknown()).isTrue();
        cluster.await(get, 100);
        assertThat(cluster.history).isEmpty();
    }

    @Test
    void disconnectionKeepsAWriteThatWasNotSent() {
        CompletableFuture<?> put = client.kv().put(PUT);
        client.disconnect(FakeChannel.unavailable("the heap was full"));
        cluster.await(put, 1000);
        assertThat(cluster.history).hasSize(1);
    }

    @Test
    void repeatsAWriteThatWasNotProcessed() {
        cluster.a.script.add(call -> call.end(FakeChannel.unavailable("refused stream"), true));
        cluster.await(client.kv().put(PUT), 10);
        assertThat(cluster.history).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_LEADER", "NOT_SUPPORTED_FOR_LEARNER", "PROPOSAL_DROPPED"})
    void repeatsAWriteThatAMemberHasRefused(EtcdError refusal) {
        cluster.a.script.add(call -> call.end(refusal.exception(), false));
        cluster.await(client.kv().put(PUT), 10);
        cluster.await(client.kv().put(PUT), 10);
        assertThat(cluster.b.calls).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"TIMEOUT", "LEADER_CHANGED", "STOPPED", "CANCELED"})
    void repeatsOnlyReadsAfterAnUnknownOutcome(EtcdError error) {
        cluster.a.script.add(call -> call.end(error.exception(), false));
        cluster.b.script.add(call -> call.end(error.exception(), false));
        EtcdException failure = cluster.failure(client.kv().put(PUT), 10);
        assertThat(failure.is(error)).isTrue();
        assertThat(failure.isOutcomeUnknown()).isTrue();
        assertThat(cluster.b.calls).isEmpty();
        cluster.await(client.kv().range(GET), 10);
        assertThat(cluster.c.calls).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"LEASE_NOT_FOUND", "PERMISSION_DENIED", "REQUEST_TOO_MANY_REQUESTS", "INVALID_AUTH_TOKEN"})
    void reportsARefusalAsAKnownOutcome(EtcdError error) {
        cluster.a.script.add(call -> call.end(error.exception(), false));
        EtcdException failure = cluster.failure(client.kv().put(PUT), 10);
        assertThat(failure.is(error)).isTrue();
        assertThat(failure.isOutcomeUnknown()).isFalse();
    }

    @Test
    void doesNotTrustNoLeaderFromACallThatDidNotRequireOne() {
        cluster.a.script.add(call -> call.end(EtcdError.NO_LEADER.exception(), false));
        assertThat(cluster.failure(client.cluster().memberPromote(1), 10).isOutcomeUnknown())
                .isTrue();
    }

    @Test
    void repeatsATransactionOnlyIfItCannotWrite() {
        TxnRequest nestedWrite =
                new TxnRequest(List.of(), List.of(GET), List.of(new TxnRequest(List.of(), List.of(PUT), List.of())));
        cluster.a.script.add(call -> call.end(EtcdError.TIMEOUT.exception(), false));
        cluster.b.script.add(call -> call.end(EtcdError.TIMEOUT.exception(), false));
        assertThat(cluster.failure(client.kv().txn(nestedWrite), 10).isOutcomeUnknown())
                .isTrue();
        cluster.await(client.kv().txn(new TxnRequest(List.of(), List.of(GET), List.of())), 10);
    }

    @Test
    void keepsAPendingWriteWhenAReadLeavesTheMember() {
        cluster.a.script.add(call -> {});
        CompletableFuture<?> put = client.kv().put(PUT);
        cluster.time.pass(10);
        FakeCall pending = cluster.a.last();
        cluster.a.script.add(call -> call.end(EtcdError.LEADER_CHANGED.exception(), false));
        cluster.await(client.kv().range(GET), 10);
        pending.respond(KvMethods.PUT, new PutResponse(cluster.header(), null));
        pending.finish();
        cluster.await(put, 10);
    }

    @Test
    void movesAReadButNotAWriteFromAFrozenMember() {
        cluster.await(client.kv().range(GET), 10);
        cluster.a.set(State.FROZEN);
        CompletableFuture<?> put = client.kv().put(PUT);
        cluster.await(client.kv().range(GET), 2100);
        assertThat(cluster.failure(put, 10_000).isOutcomeUnknown()).isTrue();
        assertThat(cluster.history).isEmpty();
    }

    @Test
    void leavesAFrozenMemberAlthoughEachCallHasAShortLimit() {
        Kv hurried = client.withTimeLimit(Duration.ofMillis(100)).kv();
        cluster.await(hurried.put(PUT), 10);
        cluster.a.set(State.FROZEN);
        assertThat(cluster.failure(hurried.put(PUT), 100).is(EtcdError.CONTEXT_DEADLINE_EXCEEDED))
                .isTrue();
        cluster.time.pass(1100);
        cluster.await(hurried.put(PUT), 10);
    }

    @Test
    void letsASlowReadFinishAtAMemberThatAnswers() {
        cluster.a.script.add(call -> cluster.time.after(9000, () -> cluster.serve(State.UP, call, Bytes.EMPTY)));
        cluster.await(client.kv().range(GET), 9100);
        assertThat(cluster.b.calls).isEmpty();
    }

    @Test
    void servesLocalCallsWithoutALeader() {
        cluster.setAll(State.LEADERLESS);
        cluster.await(client.maintenance().status(), 10);
        cluster.await(client.cluster().memberList(false), 10);
        assertThat(cluster.failure(client.failingWithoutLeader().kv().put(PUT), 20)
                        .is(EtcdError.NO_LEADER))
                .isTrue();
        CompletableFuture<?> put = client.kv().put(PUT);
        cluster.time.pass(3000);
        cluster.b.set(State.UP);
        cluster.await(put, 1600);
    }

    @Test
    void reportsTheRefusalOfTheOnlyEndpoint() {
        cluster.b.set(State.LEARNER);
        assertThat(cluster.failure(client.at("b").kv().put(PUT), 10).is(EtcdError.NOT_SUPPORTED_FOR_LEARNER))
                .isTrue();
    }

    @Test
    void passesTheRemainingTimeToTheChannel() {
        cluster.a.set(State.FROZEN);
        cluster.await(client.withTimeLimit(Duration.ofSeconds(1)).kv().put(PUT), 260);
        assertThat(cluster.b.last().options.timeoutNanos()).isBetween(700_000_000L, 750_000_000L);
        assertThat(cluster.failure(client.withTimeLimit(Duration.ZERO).kv().put(PUT), 1)
                        .isOutcomeUnknown())
                .isFalse();
        assertThat(cluster.b.calls).hasSize(1);
    }

    @Test
    void waitsForALockUntilItIsCanceled() {
        CompletableFuture<?> lock = client.locks().lock(Bytes.utf8("l"), 1);
        cluster.time.pass(600_000);
        assertThat(lock).isNotDone();
        assertThat(cluster.a.calls).as("probes").hasSizeLessThan(130);
        lock.cancel(false);
        cluster.time.pass(10);
        assertThat(cluster.a.open()).isEmpty();
    }

    @Test
    void closeEndsWaitingAndLaterCalls() {
        cluster.setAll(State.FROZEN);
        RemoteServices single = client.at("d");
        cluster.member("d").set(State.FROZEN);
        List<CompletableFuture<?>> waiting = List.of(
                client.withoutTimeLimit().kv().put(PUT),
                client.channel(),
                single.maintenance().defragment());
        client.close();
        waiting.forEach(call -> assertThat(cluster.failure(call, 0).is(EtcdError.CONTEXT_CANCELED))
                .isTrue());
        assertThat(cluster.failure(client.kv().put(PUT), 0).isOutcomeUnknown()).isFalse();
        assertThat(client.channel()).isCompletedExceptionally();
        assertThat(cluster.members.values()).allMatch(member -> member.closed);
    }

    @Test
    void failsACallWhoseResponseIsMalformed() {
        cluster.a.script.add(call -> {
            call.unread.add(Bytes.wrap(new byte[] {0x0a, 0x7f}));
            call.finish();
        });
        assertThat(cluster.failure(client.kv().put(PUT), 10).code()).isEqualTo(StatusCode.INTERNAL);
    }

    @Test
    void replacesAnExpiredTokenOnceForAllCalls() {
        Kv kv = cluster.clientWithUser().kv();
        cluster.await(kv.put(PUT), 10);
        cluster.expireTokens();
        var first = kv.put(PUT);
        cluster.await(CompletableFuture.allOf(first, kv.put(PUT), kv.range(GET)), 20);
        assertThat(cluster.logins).isEqualTo(2);
        assertThat(cluster.history).hasSize(3);
    }

    @Test
    void logsInWhenAuthenticationIsEnabledLater() {
        Kv kv = cluster.client(cluster.settings().withUser("root", "secret")).kv();
        cluster.await(kv.put(PUT), 10);
        cluster.authenticates = true;
        cluster.await(kv.put(PUT), 20);
    }

    @Test
    void reportsAWrongPasswordAndNeverPrintsIt() {
        cluster.authenticates = true;
        RemoteSettings settings = cluster.settings().withUser("root", "mistaken");
        assertThat(cluster.failure(cluster.client(settings).kv().put(PUT), 10).is(EtcdError.AUTH_FAILED))
                .isTrue();
        assertThat(settings.toString()).doesNotContain("mistaken");
    }

    @Test
    void neverLendsItsLoginToACaller() {
        RemoteServices own = cluster.clientWithUser();
        cluster.await(own.logIn(), 10);
        assertThat(cluster.failure(own.as(Caller.client("", "", "")).kv().put(PUT), 10)
                        .is(EtcdError.USER_EMPTY))
                .isTrue();
        ResponseMemory reservation = new ResponseMemory(new MemoryShare(1));
        cluster.failure(
                own.as(Caller.client("other", "", "")).kv().within(reservation).put(PUT), 10);
        assertThat(cluster.a.last().token()).isEqualTo("other");
        assertThat(cluster.a.last().options.memory()).isSameAs(reservation);
        assertThat(cluster.logins).isEqualTo(1);
        assertThatThrownBy(() -> own.as(Caller.embedded("guest"))).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void usesAllEndpointsInTurnAndRepeatsNothingForAProxy() {
        Kv kv = cluster.client(cluster.settings().withRetries(false).withRoundRobin(true))
                .kv();
        for (int i = 0; i < 9; i++) {
            cluster.await(kv.range(GET), 10);
        }
        assertThat(cluster.members.values()).allMatch(member -> member.calls.size() >= 2);
        cluster.members
                .values()
                .forEach(member -> member.script.add(call -> call.end(EtcdError.TIMEOUT.exception(), false)));
        assertThat(cluster.failure(kv.range(GET), 10).is(EtcdError.TIMEOUT)).isTrue();
        cluster.setAll(State.DOWN);
        assertThat(cluster.failure(kv.range(GET), 10).code()).isEqualTo(StatusCode.UNAVAILABLE);
    }

    @Test
    void followsTheVotingMembersAndLetsAWriteFinishAtARemovedOne() {
        RemoteServices following = cluster.client(cluster.settings().withFollowInterval(Duration.ofMillis(100)));
        cluster.memberList = List.of(
                new Member(1, "d", List.of(), List.of("d"), false),
                new Member(2, "e", List.of(), List.of("e"), true),
                new Member(3, "", List.of(), List.of(), false));
        cluster.a.script.add(
                call -> cluster.time.after(500, () -> cluster.serve(State.UP, call, call.requests.get(0))));
        CompletableFuture<?> put = following.kv().put(PUT);
        cluster.time.pass(200);
        assertThat(following.endpoints()).containsExactly("d");
        assertThat(List.of(cluster.a.closed, cluster.b.closed)).containsExactly(false, true);
        cluster.await(put, 400);
        assertThat(cluster.a.closed).isTrue();
        assertThat(cluster.warnings).containsExactly("the endpoints are now d");
    }

    @Test
    void keepsItsEndpointsIfANewOneIsMalformed() {
        RemoteServices strict = RemoteServices.create(
                List.of("a"),
                url -> {
                    if (url.isEmpty()) {
                        throw new IllegalArgumentException("malformed");
                    }
                    return cluster.member(url);
                },
                cluster.settings());
        assertThatThrownBy(() -> strict.setEndpoints(List.of("b", ""))).hasMessage("malformed");
        assertThat(strict.endpoints()).containsExactly("a");
        assertThat(List.of(cluster.a.closed, cluster.b.closed)).containsExactly(false, true);
    }
}
