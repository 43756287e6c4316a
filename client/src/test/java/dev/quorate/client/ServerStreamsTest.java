/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.rpc.ElectionMethods;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.MaintenanceMethods;
import dev.quorate.client.FakeChannel.FakeCall;
import dev.quorate.client.FakeChannel.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Snapshots, range streams and observations. Times are virtual. */
@Timeout(60)
class ServerStreamsTest {
    private final FakeCluster cluster = new FakeCluster();
    private final RemoteServices client = cluster.client();

    private static void sendChunks(FakeCall call, int count) {
        for (int i = 0; i < count; i++) {
            call.respond(MaintenanceMethods.SNAPSHOT, new SnapshotResponse(i, Bytes.utf8("chunk"), ""));
        }
    }

    /** Lets time pass while another thread waits for the next chunk. */
    private CompletableFuture<@Nullable SnapshotResponse> next(SnapshotStream stream, long millis)
            throws InterruptedException {
        CompletableFuture<@Nullable SnapshotResponse> result = new CompletableFuture<>();
        Thread reader = new Thread(() -> result.completeAsync(stream::next, Runnable::run), "reader");
        reader.setDaemon(true);
        reader.start();
        while (reader.isAlive() && !(reader.getState() == Thread.State.WAITING && isTaking(reader))) {
            reader.join(1);
        }
        cluster.time.pass(millis);
        reader.join();
        return result;
    }

    private static boolean isTaking(Thread thread) {
        return List.of(thread.getStackTrace()).stream()
                .anyMatch(frame -> frame.getMethodName().equals("take"));
    }

    @Test
    void movesBeforeTheFirstChunkAndPullsTheOthers() throws InterruptedException {
        cluster.a.script.add(call -> call.end(EtcdError.STOPPED.exception(), false));
        cluster.b.script.add(call -> {
            sendChunks(call, 2);
            call.finish();
        });
        SnapshotStream stream = cluster.await(client.maintenance().snapshot(), 10);
        assertThat(next(stream, 100)).isCompletedWithValue(new SnapshotResponse(0, Bytes.utf8("chunk"), ""));
        assertThat(cluster.b.last().unread).hasSize(1);
        assertThat(next(stream, 100)).isCompletedWithValue(new SnapshotResponse(1, Bytes.utf8("chunk"), ""));
        assertThat(stream.next()).isNull();
        assertThat(stream.next()).isNull();
    }

    @Test
    void neverContinuesASnapshotAtAnotherMember() {
        cluster.a.script.add(call -> sendChunks(call, 1));
        SnapshotStream stream = cluster.await(client.maintenance().snapshot(), 10);
        cluster.a.set(State.DOWN);
        assertThat(stream.next()).isNotNull();
        assertThatThrownBy(stream::next).hasMessage("connection reset");
    }

    @Test
    void limitsEachWaitForAChunkButNotTheReader() throws InterruptedException {
        cluster.a.script.add(call -> sendChunks(call, 1));
        SnapshotStream stream = cluster.await(
                client.withTimeLimit(Duration.ofSeconds(1)).maintenance().snapshot(), 10);
        cluster.time.pass(60_000);
        assertThat(stream.next()).isNotNull();
        assertThat(cluster.a.open()).isNotEmpty();
        assertThat(cluster.failure(next(stream, 1100), 0).is(EtcdError.CONTEXT_DEADLINE_EXCEEDED))
                .isTrue();
        assertThat(cluster.a.open()).isEmpty();
    }

    @Test
    void endsTheCallOfARangeThatIsGivenUp() {
        cluster.a.script.add(call -> call.respond(KvMethods.PUT, new PutResponse(cluster.header(), null)));
        cluster.a.script.add(call -> {});
        RangeRequest request = RangeRequest.of(Bytes.utf8("k"));
        cluster.await(client.kv().rangeStream(request), 10).close();
        client.kv().rangeStream(request).cancel(false);
        assertThat(cluster.a.calls).hasSize(2).allMatch(call -> call.ended);
    }

    private void sendLeader(FakeCall call, long createRevision, long modRevision) {
        KeyValue leader = new KeyValue(Bytes.utf8("e/1"), createRevision, modRevision, 1, Bytes.EMPTY, 1);
        call.respond(ElectionMethods.OBSERVE, new LeaderResponse(cluster.header(), leader));
    }

    @Test
    void reportsAnEarlierLeaderOnlyIfAReadConfirmsIt() {
        List<Object> seen = new ArrayList<>();
        cluster.a.script.add(call -> sendLeader(call, 8, 9));
        client.elections().observe(Bytes.utf8("e"), recorder(seen));
        cluster.time.pass(10);
        FakeCall observation = cluster.a.last();
        for (long confirmed : new long[] {9, 3}) { // a member that lags, and then a restore
            cluster.a.script.add(read -> {
                sendLeader(read, confirmed - 1, confirmed);
                read.finish();
            });
            sendLeader(observation, 2, 3);
            cluster.time.pass(10);
            assertThat(seen).last().isEqualTo(confirmed);
        }
        sendLeader(observation, 4, 4);
        cluster.time.pass(10);
        assertThat(seen).containsExactly(9L, 3L, 4L);
    }

    @Test
    void observesAnElectionWithoutCandidatesAcrossManyExpiredTokens() {
        Consumer<FakeCall> refuse = call -> call.end(EtcdError.INVALID_AUTH_TOKEN.exception(), false);
        RemoteServices single = cluster.clientWithUser().at("a");
        cluster.await(single.logIn(), 10);
        List<Object> seen = new ArrayList<>();
        cluster.a.script.add(call -> {});
        single.elections().observe(Bytes.utf8("e"), recorder(seen));
        for (int i = 0; i < 10; i++) {
            cluster.time.pass(2000);
            cluster.a.script.add(call -> cluster.serve(State.UP, call, call.requests.get(0))); // the login
            cluster.a.script.add(call -> {});
            refuse.accept(cluster.a.last());
        }
        assertThat(seen).isEmpty();
    }

    private static Elections.Observer recorder(List<Object> seen) {
        return new Elections.Observer() {
            @Override
            public void onLeader(LeaderResponse response) {
                seen.add(response.kv().modRevision());
            }

            @Override
            public void onEnd(Throwable cause) {
                seen.add(cause.toString());
            }
        };
    }

    @Test
    void reportsEachLeaderOnceAcrossMembers() {
        List<Object> seen = new ArrayList<>();
        cluster.a.script.add(call -> sendLeader(call, 2, 9));
        cluster.b.script.add(call -> {
            sendLeader(call, 2, 2);
            sendLeader(call, 2, 9);
            sendLeader(call, 3, 3);
        });
        client.elections().observe(Bytes.utf8("e"), recorder(seen));
        cluster.time.pass(10);
        cluster.a.set(State.DOWN);
        cluster.time.pass(10);
        client.close();
        assertThat(seen)
                .containsExactly(9L, 3L, EtcdError.CONTEXT_CANCELED.exception().toString());
    }
}
