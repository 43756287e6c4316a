/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.client.FakeChannel.State;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Watchers that resume. Times are virtual. */
@Timeout(60)
class WatchTest {
    private final FakeCluster cluster = new FakeCluster();
    private final RemoteServices client = cluster.clientWithUser();
    private WatchStream stream = client.watches().open(() -> {});

    static WatchCreateRequest request(String key, long id) {
        return new WatchCreateRequest(KeyRange.single(Bytes.utf8(key)), 0, false, List.of(), false, id, false);
    }

    /** Lets time pass, and describes the responses. */
    private List<String> after(long millis) {
        cluster.time.pass(millis);
        List<String> seen = new ArrayList<>();
        for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
            assertThat(response.fragment()).isFalse();
            seen.add(response.watchId()
                    + (response.created() ? " created" : "")
                    + (response.canceled()
                                    ? " canceled " + response.compactRevision() + " " + response.cancelReason()
                                    : "")
                            .stripTrailing()
                    + (response.events().isEmpty()
                            ? ""
                            : " "
                                    + response.events().stream()
                                            .map(event -> event.kv().modRevision())
                                            .toList()));
        }
        return seen;
    }

    private void watch(String key) {
        stream.create(request(key, 0));
        assertThat(after(20)).singleElement().asString().endsWith(" created");
    }

    @Test
    void answersRequestsInOrderOnOneStream() {
        stream.create(request("k", 1));
        stream.create(request("k", 0));
        stream.create(request("k", 1));
        stream.create(request("k", 0));
        stream.cancel(1);
        stream.cancel(77);
        stream.requestProgress();
        assertThat(after(50))
                .containsExactly(
                        "1 created",
                        "0 created",
                        "-1 created canceled 0 mvcc: duplicate watch ID provided on the WatchStream",
                        "2 created",
                        "1 canceled 0",
                        "-1");
        assertThat(cluster.a.open()).hasSize(1);
        assertThat(cluster.watcherCount()).isEqualTo(2);
    }

    @Test
    void resumesAfterItsCreationAndAfterItsLastEvent() {
        cluster.put("k");
        watch("k");
        cluster.a.set(State.DOWN);
        cluster.put("k");
        assertThat(after(50)).containsExactly("0 [2]");
        cluster.b.set(State.LEADERLESS);
        cluster.put("k");
        assertThat(after(1000)).containsExactly("0 [3]");
    }

    @Test
    void dropsEventsBeforeTheRevisionAtWhichItHasResumed() {
        watch("k");
        cluster.put("k");
        assertThat(after(20)).containsExactly("0 [1]");
        Events old = FakeCluster.events(cluster.history.get(0));
        cluster.a
                .last()
                .respond(WatchMethods.WATCH, new WatchResponse(cluster.header(), 100, false, false, 0, "", false, old));
        cluster.put("k");
        assertThat(after(20)).containsExactly("0 [2]");
    }

    @Test
    void reportsResumptionsAndACreationThatHasWaitedOnRequest() {
        assertThat(stream.reportResumptions()).isTrue();
        watch("k");
        cluster.setAll(State.DOWN);
        stream.create(request("l", 0));
        assertThat(after(1000)).isEmpty();
        cluster.put("k");
        cluster.setAll(State.UP);
        assertThat(after(1000)).containsExactly("0 created", "0 [1]", "1 created", "1 created");
        watch("m");
    }

    @Test
    void resumesWithANewToken() {
        watch("k");
        cluster.expireTokens();
        cluster.a.restart();
        cluster.put("k");
        assertThat(after(100)).containsExactly("0 [1]");
    }

    @Test
    void addsAWatcherAfterTheTokenOfTheStreamHasExpired() {
        watch("k");
        cluster.expireTokens();
        watch("l");
        cluster.put("k");
        assertThat(after(100)).containsExactly("0 [1]");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void resumesAfterAProgressNotification(boolean requested) {
        watch("k");
        cluster.put("other");
        cluster.put("other");
        if (requested) {
            stream.requestProgress();
        } else {
            cluster.notifyProgress();
        }
        assertThat(after(10)).containsExactly(requested ? "-1" : "0");
        cluster.compactRevision = 2;
        cluster.a.restart();
        cluster.put("k");
        assertThat(after(100)).containsExactly("0 [3]");
    }

    @Test
    void ignoresProgressThatWasRequestedBeforeAWatcherExisted() {
        watch("other");
        cluster.put("k");
        cluster.a.restart();
        cluster.b.script.add(call -> cluster.respond(call, 5, true, false, 0, ""));
        cluster.time.pass(20);
        stream.requestProgress();
        stream.create(request("k", 0).from(1));
        cluster.respond(cluster.b.last(), 6, true, false, 0, "");
        cluster.respond(cluster.b.last(), -1, false, false, 0, "");
        assertThat(after(20)).containsExactly("1 created", "-1");
        cluster.b.restart();
        assertThat(after(100)).containsExactly("1 [1]");
    }

    @Test
    void joinsFragmentsAndDiscardsThoseOfALostStream() {
        cluster.put("k");
        watch("k");
        Events event = FakeCluster.events(new KeyValue(Bytes.utf8("k"), 1, 2, 1, Bytes.EMPTY, 0));
        WatchResponse fragment = new WatchResponse(cluster.header(), 100, false, false, 0, "", true, event);
        cluster.a.last().respond(WatchMethods.WATCH, fragment);
        assertThat(after(10)).isEmpty();
        cluster.b.script.add(call -> {
            cluster.respond(call, 100, true, false, 0, "");
            call.respond(WatchMethods.WATCH, fragment);
            call.respond(
                    WatchMethods.WATCH, new WatchResponse(cluster.header(), 100, false, false, 0, "", false, event));
        });
        cluster.a.restart();
        assertThat(after(50)).containsExactly("0 [2, 2]");
    }

    @Test
    void endsAWatcherWhoseNextRevisionIsCompacted() {
        watch("k");
        cluster.a.set(State.DOWN);
        cluster.put("k");
        cluster.put("k");
        cluster.compactRevision = 2;
        assertThat(after(100)).containsExactly("0 canceled 2");
    }

    @Test
    void endsOnlyTheWatcherThatAMemberRefusesToResume() {
        watch("k");
        watch("l");
        cluster.b.script.add(call -> {
            cluster.respond(call, -1, true, true, 0, "denied");
            cluster.respond(call, 0, true, false, 0, "");
            cluster.respond(call, 0, false, false, 0, "");
        });
        cluster.a.restart();
        assertThat(after(100)).containsExactly("0 canceled 0 denied", "1");
    }

    @Test
    void movesFromAFrozenMemberAndFromARemovedOne() {
        watch("k");
        cluster.a.set(State.FROZEN);
        cluster.put("k");
        assertThat(after(6100)).containsExactly("0 [1]");
        client.setEndpoints(List.of("c"));
        cluster.time.pass(5100);
        assertThat(cluster.b.closed).isTrue();
        cluster.put("k");
        assertThat(after(10)).containsExactly("0 [2]");
    }

    @Test
    void checksAnIdleMemberWithoutATokenThatMayHaveExpired() {
        watch("k");
        cluster.a.calls.removeIf(call -> call.ended);
        assertThat(after(60_000)).isEmpty();
        assertThat(cluster.a.calls.subList(1, cluster.a.calls.size()))
                .hasSizeBetween(5, 12)
                .allMatch(call -> call.token().isEmpty());
        assertThat(cluster.b.calls).isEmpty();
    }

    @Test
    void waitsForALeaderUnlessAskedNotTo() {
        watch("k");
        WatchStream patient = stream;
        stream = client.failingWithoutLeader().watches().open(() -> {});
        watch("k");
        cluster.setAll(State.LEADERLESS);
        assertThat(after(20_000)).containsExactly("0 canceled 0 etcdserver: no leader");
        stream = patient;
        cluster.setAll(State.UP);
        cluster.put("k");
        assertThat(after(1000)).containsExactly("0 [1]");
    }

    @Test
    void readsOnlyAsFastAsTheCallerPolls() {
        watch("k");
        for (int i = 0; i < 5000; i++) {
            cluster.put("k");
        }
        cluster.time.pass(20_000);
        assertThat(cluster.a.open().get(0).unread).hasSizeGreaterThan(5000);
        assertThat(after(0).size() + after(20_000).size() + after(20_000).size())
                .isEqualTo(5000);
    }

    @Test
    void cancelsAWatcherWhileItResumes() {
        watch("k");
        cluster.a.restart();
        cluster.time.pass(1);
        assertThat(cluster.b.open()).hasSize(1);
        stream.cancel(0);
        cluster.put("k");
        assertThat(after(100)).containsExactly("0 canceled 0");
        assertThat(cluster.watcherCount()).isZero();
    }

    @Test
    void endsItsCallWhenItIsClosed() {
        watch("k");
        stream.close();
        assertThat(cluster.a.open()).isEmpty();
    }

    @Test
    void endsEachWatcherWhenTheClientIsClosed() {
        watch("k");
        stream.create(request("l", 0));
        client.close();
        stream.create(request("m", 0));
        assertThat(after(0))
                .containsExactly(
                        "0 canceled 0 context canceled",
                        "-1 created canceled 0 context canceled",
                        "-1 created canceled 0 context canceled");
    }
}
