/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.Metrics;
import dev.quorate.mvcc.RevisionChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Rules of watches, as in etcd v3.7.1. */
class WatchHubTest {
    private static final WatchSettings SETTINGS = new WatchSettings(1 << 20, 400, 1000, 16, 8192, 1 << 20, 1000);

    private final FakeHistory history = new FakeHistory();
    private final List<String> calls = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private final WatchHub hub = hub(SETTINGS);
    private final HubStream stream = hub.open(() -> calls.add("available"));

    private WatchHub hub(WatchSettings settings) {
        return new WatchHub(
                history,
                revision -> new ResponseHeader(11, 22, revision, 33),
                settings,
                new MemoryBudget(1L << 32),
                Metrics.NONE,
                () -> calls.add("work"),
                failures::add);
    }

    private static WatchCreateRequest watch(String key) {
        return WatchCreateRequest.of(KeyRange.single(Bytes.utf8(key)));
    }

    private static WatchCreateRequest watchId(String key, long id) {
        return new WatchCreateRequest(KeyRange.single(Bytes.utf8(key)), 0, false, List.of(), false, id, false);
    }

    private void commit(RevisionChanges... changes) {
        hub.onCommitted(List.of(changes));
    }

    private WatchResponse next() {
        WatchResponse response = stream.poll();
        if (response == null) {
            throw new AssertionError("no response");
        }
        return response;
    }

    private void assertNoResponse() {
        assertThat(stream.poll()).isNull();
    }

    private static List<String> events(WatchResponse response) {
        return response.events().stream()
                .map(event -> event.type() + " " + event.kv().key().toUtf8() + "@"
                        + event.kv().modRevision())
                .toList();
    }

    @Test
    void servesOtherThreadsWhileItReportsThePresentRanges() {
        stream.create(watch("present"));
        List<String> reported = new ArrayList<>();

        hub.observeRanges(range -> {
            reported.add(range.key().toUtf8());
            if (reported.size() == 1) {
                CompletableFuture.runAsync(() -> stream.create(watch("new")))
                        .orTimeout(20, TimeUnit.SECONDS)
                        .join();
            }
        });

        assertThat(reported).containsExactly("present", "new");
    }

    @Test
    void createdResponseHasCurrentRevisionAndNextFreeId() {
        history.put("x", "1");
        hub.onRestored(history);
        stream.create(watch("a"));
        stream.create(watchId("a", 1));
        stream.create(watch("a"));
        assertThat(next())
                .satisfies(response -> assertThat(response.header()).isEqualTo(new ResponseHeader(11, 22, 2, 33)))
                .satisfies(response -> assertThat(response.created()).isTrue())
                .satisfies(response -> assertThat(response.canceled()).isFalse())
                .satisfies(response -> assertThat(response.watchId()).isZero());
        assertThat(next().watchId()).isEqualTo(1);
        assertThat(next().watchId()).isEqualTo(2);
    }

    @Test
    void rejectedCreateRequestsHaveIdMinusOne() {
        stream.create(watchId("a", 5));
        next();
        stream.create(watchId("b", 5));
        stream.create(WatchCreateRequest.of(new KeyRange(Bytes.utf8("b"), Bytes.utf8("a"))));
        stream.create(watch("a").from(-1));
        stream.reject("rpc error: code = PermissionDenied desc = etcdserver: permission denied");
        for (String reason : List.of(
                "mvcc: duplicate watch ID provided on the WatchStream",
                "mvcc: watcher range is empty",
                "etcdserver: mvcc: required revision has been compacted",
                "rpc error: code = PermissionDenied desc = etcdserver: permission denied")) {
            WatchResponse response = next();
            assertThat(response.watchId()).isEqualTo(-1);
            assertThat(response.created()).isTrue();
            assertThat(response.canceled()).isTrue();
            assertThat(response.compactRevision()).isZero();
            assertThat(response.cancelReason()).isEqualTo(reason);
        }
        commit(history.put("a", "1"));
        assertThat(events(next())).containsExactly("PUT a@2");
    }

    @Test
    void deliversAllEventsOfRevisionInOneResponse() {
        stream.create(WatchCreateRequest.of(KeyRange.prefix(Bytes.utf8("k"))));
        next();
        commit(history.commit(Map.of("k2", "1", "k1", "1", "x", "1")), history.delete("k1"));
        WatchResponse first = next();
        assertThat(events(first)).containsExactly("PUT k1@2", "PUT k2@2");
        assertThat(first.header().revision()).isEqualTo(2);
        WatchResponse second = next();
        assertThat(events(second)).containsExactly("DELETE k1@3");
        assertThat(second.events().get(0).kv()).isEqualTo(new KeyValue(Bytes.utf8("k1"), 0, 3, 0, Bytes.EMPTY, 0));
        assertNoResponse();
    }

    @Test
    void lateWatcherReadsHistoryAndThenReceivesNewEvents() {
        commit(history.put("a", "1"), history.put("b", "1"), history.put("a", "2"));
        stream.create(watch("a").from(2));
        assertThat(next().header().revision()).isEqualTo(4);
        assertThat(calls).contains("work");
        commit(history.put("a", "3"));
        assertNoResponse();
        assertThat(hub.catchUp()).isFalse();
        WatchResponse past = next();
        assertThat(events(past)).containsExactly("PUT a@2", "PUT a@4", "PUT a@5");
        assertThat(past.header().revision()).isEqualTo(5);
        commit(history.put("a", "4"));
        assertThat(events(next())).containsExactly("PUT a@6");
    }

    @Test
    void limitsRevisionsOfResponseFromHistory() {
        for (int i = 0; i < 2500; i++) {
            commit(history.put("a", "1"));
        }
        stream.create(watch("a").from(1));
        next();
        assertThat(hub.catchUp()).isFalse();
        assertThat(next().events()).hasSize(1000);
        assertThat(next().events()).hasSize(1000);
        WatchResponse last = next();
        assertThat(last.events()).hasSize(500);
        assertThat(last.header().revision()).isEqualTo(2501);
    }

    @Test
    void startsAtFutureRevision() {
        stream.create(watch("a").from(4));
        next();
        commit(history.put("a", "1"), history.put("a", "2"), history.put("a", "3"));
        assertThat(events(next())).containsExactly("PUT a@4");
        assertNoResponse();
    }

    @Test
    void watcherCreatedBeforeDeliveryOfPublishedRevisionSkipsIt() {
        RevisionChanges published = history.put("a", "1");
        stream.create(watch("a"));
        stream.create(watch("a").from(2));
        assertThat(next().header().revision()).isEqualTo(2);
        next();
        commit(published);
        WatchResponse response = next();
        assertThat(response.watchId()).isEqualTo(1);
        assertThat(events(response)).containsExactly("PUT a@2");
        commit(history.put("a", "2"));
        assertThat(List.of(next().watchId(), next().watchId())).containsExactlyInAnyOrder(0L, 1L);
        assertNoResponse();
    }

    @Test
    void cancelsWatcherWithCompactedStartAfterCreation() {
        commit(history.put("a", "1"), history.put("a", "2"), history.put("a", "3"));
        history.compact(3);
        stream.create(watch("a").from(2));
        stream.create(watch("a").from(3));
        assertThat(next().canceled()).isFalse();
        assertThat(next().canceled()).isFalse();
        hub.catchUp();
        WatchResponse canceled = next();
        assertThat(canceled.watchId()).isZero();
        assertThat(canceled.canceled()).isTrue();
        assertThat(canceled.created()).isFalse();
        assertThat(canceled.compactRevision()).isEqualTo(3);
        assertThat(canceled.cancelReason()).isEmpty();
        assertThat(canceled.header().revision()).isZero();
        assertThat(canceled.header().clusterId()).isEqualTo(11);
        assertThat(events(next())).containsExactly("PUT a@3", "PUT a@4");
        stream.create(watchId("a", 0));
        assertThat(next().watchId()).isEqualTo(2);
        stream.cancel(0);
        assertThat(next().canceled())
                .as("the id stays in use until it is canceled")
                .isTrue();
    }

    @Test
    void cancelsWatcherWithCompactedStartThatIsNotYetDelivered() {
        RevisionChanges first = history.put("a", "1");
        RevisionChanges second = history.put("a", "2");
        history.compact(3);
        stream.create(watch("a").from(2));
        commit(first, second);
        hub.catchUp();
        assertThat(next().created()).isTrue();
        assertThat(next().compactRevision()).isEqualTo(3);
        assertNoResponse();
    }

    @Test
    void sendsNoResponseIfAllEventsAreFiltered() {
        stream.create(new WatchCreateRequest(
                KeyRange.prefix(Bytes.EMPTY), 0, false, List.of(WatchFilter.NO_PUT), false, 0, false));
        stream.create(new WatchCreateRequest(
                KeyRange.prefix(Bytes.EMPTY), 0, false, List.of(WatchFilter.NO_DELETE), false, 0, false));
        stream.create(new WatchCreateRequest(
                KeyRange.prefix(Bytes.EMPTY),
                0,
                false,
                List.of(WatchFilter.NO_DELETE, WatchFilter.NO_PUT),
                false,
                0,
                false));
        next();
        next();
        next();
        commit(history.put("a", "1"), history.delete("a"));
        WatchResponse put = next();
        assertThat(put.watchId()).isEqualTo(1);
        assertThat(events(put)).containsExactly("PUT a@2");
        WatchResponse delete = next();
        assertThat(delete.watchId()).isZero();
        assertThat(events(delete)).containsExactly("DELETE a@3");
        assertNoResponse();
    }

    @Test
    void omitsPreviousValueOfCreatedOrCompactedKeys() {
        commit(history.put("a", "1"), history.put("a", "2"), history.delete("a"), history.put("a", "3"));
        stream.create(new WatchCreateRequest(KeyRange.single(Bytes.utf8("a")), 3, false, List.of(), true, 0, false));
        next();
        history.compact(3);
        hub.catchUp();
        List<Event> events = next().events();
        assertThat(events.get(0).prevKv()).as("at revision 2, compacted").isNull();
        assertThat(events.get(1).type()).isEqualTo(EventType.DELETE);
        assertThat(events.get(1).prevKv()).isEqualTo(new KeyValue(Bytes.utf8("a"), 2, 3, 2, Bytes.utf8("2"), 0));
        assertThat(events.get(2).prevKv()).as("created").isNull();
        commit(history.put("a", "4"));
        assertThat(next().events().get(0).prevKv())
                .isEqualTo(new KeyValue(Bytes.utf8("a"), 5, 5, 1, Bytes.utf8("3"), 0));
    }

    @Test
    void encodesEventOnceForAllWatchers() {
        stream.create(watch("a"));
        stream.create(WatchCreateRequest.of(KeyRange.prefix(Bytes.EMPTY)));
        stream.create(watch("a"));
        for (int i = 0; i < 3; i++) {
            next();
        }
        commit(history.put("a", "1"));
        List<WatchResponse> responses = List.of(next(), next(), next());
        Bytes first = responses.getFirst().events().encoded().get(0);
        responses.forEach(
                response -> assertThat(response.events().encoded().get(0)).isSameAs(first));
    }

    @Test
    void fragmentsLargeResponsesOnlyOnRequest() {
        stream.create(new WatchCreateRequest(KeyRange.prefix(Bytes.EMPTY), 0, false, List.of(), false, 0, true));
        stream.create(WatchCreateRequest.of(KeyRange.prefix(Bytes.EMPTY)));
        next();
        next();
        String value = "v".repeat(150);
        commit(history.commit(Map.of("a", value, "b", value, "c", value, "d", value, "e", value)));
        List<WatchResponse> responses = new ArrayList<>();
        for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
            responses.add(response);
        }
        assertThat(responses.stream()
                        .filter(response -> response.watchId() == 1)
                        .map(WatchHubTest::events))
                .containsExactly(List.of("PUT a@2", "PUT b@2", "PUT c@2", "PUT d@2", "PUT e@2"));
        List<WatchResponse> fragments =
                responses.stream().filter(response -> response.watchId() == 0).toList();
        assertThat(fragments.stream().map(WatchHubTest::events))
                .containsExactly(List.of("PUT a@2", "PUT b@2"), List.of("PUT c@2", "PUT d@2"), List.of("PUT e@2"));
        assertThat(fragments.stream().map(WatchResponse::fragment)).containsExactly(true, true, false);
    }

    @Test
    void answersProgressRequestIfAllWatchersAreSynced() {
        stream.requestProgress();
        assertNoResponse();
        stream.create(watch("a"));
        next();
        commit(history.put("b", "1"));
        stream.requestProgress();
        WatchResponse progress = next();
        assertThat(progress.watchId()).isEqualTo(-1);
        assertThat(progress.header().revision()).isEqualTo(2);
        assertThat(progress.created() || progress.canceled()).isFalse();
        assertThat(progress.events()).isEmpty();

        stream.create(watch("a").from(1));
        next();
        stream.requestProgress();
        assertNoResponse();
        hub.catchUp();
        assertNoResponse();
        stream.requestProgress();
        assertThat(next().watchId()).isEqualTo(-1);

        stream.create(watch("a").from(9));
        next();
        stream.requestProgress();
        assertNoResponse();
    }

    @Test
    void progressResponseWaitsForDeliveryOfPublishedRevision() {
        stream.create(watch("a"));
        next();
        RevisionChanges published = history.put("a", "1");
        stream.requestProgress();
        assertNoResponse();
        commit(published);
        assertThat(events(next())).containsExactly("PUT a@2");
        WatchResponse progress = next();
        assertThat(progress.watchId()).isEqualTo(-1);
        assertThat(progress.header().revision()).isEqualTo(2);
        assertNoResponse();
    }

    @Test
    void sendsPeriodicProgressToIdleWatchers() {
        stream.create(new WatchCreateRequest(KeyRange.single(Bytes.utf8("a")), 0, true, List.of(), false, 0, false));
        stream.create(watch("a"));
        next();
        next();
        hub.tickProgress(0);
        hub.tickProgress(900);
        assertNoResponse();
        hub.tickProgress(1100);
        WatchResponse progress = next();
        assertThat(progress.watchId()).isZero();
        assertThat(progress.header().revision()).isEqualTo(1);
        assertThat(progress.events()).isEmpty();
        assertNoResponse();
        commit(history.put("a", "1"));
        next();
        next();
        hub.tickProgress(2200);
        assertNoResponse();
        hub.tickProgress(3300);
        assertThat(next().header().revision()).isEqualTo(2);
        assertNoResponse();
    }

    @Test
    void ignoresCancelOfUnknownWatcher() {
        stream.cancel(3);
        assertNoResponse();
        stream.create(watch("a"));
        next();
        commit(history.put("a", "1"));
        stream.cancel(0);
        commit(history.put("a", "2"));
        assertThat(events(next())).containsExactly("PUT a@2");
        WatchResponse canceled = next();
        assertThat(canceled.canceled()).isTrue();
        assertThat(canceled.cancelReason()).isEmpty();
        assertThat(canceled.header().revision()).isEqualTo(2);
        assertNoResponse();
    }

    @Test
    void joinsRevisionsOnceConsumerIsBehind() {
        WatchHub joining = hub(new WatchSettings(1 << 20, 1 << 20, 4, 2, 50, 5_000, 1000));
        HubStream slow = joining.open(() -> {});
        slow.create(watch("a"));
        slow.poll();
        for (int i = 0; i < 7; i++) {
            joining.onCommitted(List.of(history.put("a", "1")));
        }
        slow.requestProgress();
        joining.onCommitted(List.of(history.put("a", "1"), history.put("a", "1")));
        List<String> responses = new ArrayList<>();
        for (WatchResponse response = slow.poll(); response != null; response = slow.poll()) {
            responses.add(response.header().revision() + " " + events(response));
        }
        assertThat(responses)
                .containsExactly(
                        "2 [PUT a@2]",
                        "6 [PUT a@3, PUT a@4, PUT a@5, PUT a@6]",
                        "8 [PUT a@7, PUT a@8]",
                        "8 []",
                        "10 [PUT a@9, PUT a@10]");
    }

    @Test
    void joinedResponsesStaySmallAndKeepTheirAnnouncedSize() {
        WatchHub joining = hub(new WatchSettings(1 << 20, 1 << 20, 1000, 1, 50, 5_000, 1000));
        HubStream slow = joining.open(() -> {});
        slow.create(watch("a"));
        slow.poll();
        String value = "v".repeat(10_000);
        joining.onCommitted(List.of(history.put("a", value)));
        assertThat(slow.nextBytes()).isBetween(10_000L, 11_000L);
        for (int i = 0; i < 7; i++) {
            joining.onCommitted(List.of(history.put("a", value)));
        }
        List<Integer> sizes = new ArrayList<>();
        for (WatchResponse response = slow.poll(); response != null; response = slow.poll()) {
            sizes.add(response.events().size());
        }
        assertThat(sizes).containsExactly(1, 3, 3, 1);
    }

    @Test
    void slowConsumerUsesBoundedMemoryAndLosesNoEvents() {
        WatchHub small = hub(new WatchSettings(10_000, 1 << 20, 1000, 16, 50, 5_000, 1000));
        HubStream slow = small.open(() -> {});
        slow.create(WatchCreateRequest.of(KeyRange.prefix(Bytes.EMPTY)));
        String value = "v".repeat(1000);
        for (int i = 0; i < 500; i++) {
            small.onCommitted(List.of(history.put("k" + i % 10, value)));
            assertThat(small.catchUp()).isFalse();
        }
        int pending = 0;
        List<Long> revisions = new ArrayList<>();
        for (WatchResponse response = slow.poll(); response != null; response = slow.poll()) {
            response.events().forEach(event -> revisions.add(event.kv().modRevision()));
            pending++;
        }
        assertThat(pending).isLessThan(15);
        while (small.catchUp() || revisions.size() < 500) {
            for (WatchResponse response = slow.poll(); response != null; response = slow.poll()) {
                response.events().forEach(event -> revisions.add(event.kv().modRevision()));
            }
        }
        assertThat(revisions).hasSize(500).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void cancelsSlowWatcherWhoseEventsAreCompacted() {
        WatchHub small = hub(new WatchSettings(100, 1 << 20, 1000, 16, 50, 5_000, 1000));
        HubStream slow = small.open(() -> {});
        slow.create(watch("a"));
        for (int i = 0; i < 10; i++) {
            small.onCommitted(List.of(history.put("a", "1")));
        }
        history.compact(11);
        List<WatchResponse> responses = new ArrayList<>();
        for (boolean more = true; more; ) {
            more = false;
            for (WatchResponse response = slow.poll(); response != null; response = slow.poll()) {
                responses.add(response);
            }
            small.catchUp();
            more = responses.isEmpty() || !responses.getLast().canceled();
        }
        assertThat(responses.getLast().compactRevision()).isEqualTo(11);
    }

    @Test
    void oneHistoryScanServesManyWatchers() {
        for (int i = 0; i < 100; i++) {
            commit(history.put("k" + i % 10, "1"));
        }
        for (int i = 0; i < 200; i++) {
            stream.create(watch("k" + i % 10).from(1));
        }
        assertThat(hub.catchUp()).isFalse();
        assertThat(history.scans).isEqualTo(1);
        assertThat(history.visited).isEqualTo(100);
    }

    @Test
    void watchersShareHistoryScanWhateverTheirOrder() {
        for (int i = 0; i < 1000; i++) {
            commit(history.put("k" + i % 10, "1"));
        }
        for (int start = 1000; start > 1; start -= 3) {
            stream.create(watch("k1").from(start));
        }
        assertThat(hub.catchUp()).isFalse();
        assertThat(history.scans).isEqualTo(1);
    }

    @Test
    void watcherWithOldStartDoesNotDelayOthers() {
        for (int i = 0; i < 50_000; i++) {
            commit(history.put("k" + i % 10, "1"));
        }
        stream.create(watch("k1").from(1));
        stream.create(watch("k1").from(49_990));
        next();
        next();
        hub.catchUp();
        hub.catchUp();
        List<Long> watchIds = new ArrayList<>();
        for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
            watchIds.add(response.watchId());
        }
        assertThat(watchIds).contains(1L);
    }

    @Test
    void watchersContinueFromRestoredStore() {
        stream.create(watch("a"));
        stream.create(watch("a").from(5));
        next();
        next();
        commit(history.put("a", "1"));
        assertThat(next().watchId()).isZero();
        history.put("a", "2");
        history.put("b", "3");
        hub.onRestored(history);
        hub.catchUp();
        assertThat(events(next())).containsExactly("PUT a@3");
        commit(history.put("a", "4"));
        assertThat(events(next())).containsExactly("PUT a@5");
        assertThat(events(next())).containsExactly("PUT a@5");
        assertNoResponse();
    }

    @Test
    void callsConsumerOnlyAfterItFoundEmptyQueue() {
        calls.clear();
        stream.create(watch("a"));
        assertThat(calls).containsExactly("available");
        commit(history.put("a", "1"));
        assertThat(calls).hasSize(1);
        next();
        next();
        assertThat(calls).hasSize(1);
        assertNoResponse();
        commit(history.put("a", "2"), history.put("a", "3"));
        assertThat(calls).hasSize(2);
    }

    @Test
    void closedStreamSendsNoResponses() {
        stream.create(watch("a"));
        stream.close();
        commit(history.put("a", "1"));
        assertNoResponse();
        stream.create(watch("a"));
        stream.requestProgress();
        stream.reject("late");
        assertNoResponse();
    }

    @Test
    void exceptionFromCallbackClosesOnlyThatStream() {
        boolean[] armed = new boolean[1];
        HubStream failing = hub.open(() -> {
            if (armed[0]) {
                throw new IllegalStateException("planted");
            }
        });
        failing.create(watch("a"));
        stream.create(watch("a"));
        failing.poll();
        assertThat(failing.poll()).isNull();
        next();
        assertNoResponse();
        armed[0] = true;
        calls.clear();
        commit(history.put("a", "1"));
        assertThat(calls).containsExactly("available");
        assertThat(events(next())).containsExactly("PUT a@2");
        assertThat(failing.poll()).isNull();
        assertThat(failing.watchers).isEmpty();
        commit(history.put("a", "2"));
        assertThat(events(next())).containsExactly("PUT a@3");
        assertThat(failures).isEmpty();
    }

    @Test
    void errorFromCallbackGoesToFaultHandlerAndOtherCallbacksStillRun() {
        AssertionError planted = new AssertionError("planted");
        HubStream failing = hub.open(() -> {
            throw planted;
        });
        failing.create(watch("a"));
        assertThat(failures).containsExactly(planted);
        stream.create(watch("a"));
        assertThat(calls).containsExactly("available");
    }

    @Test
    void closeRemovesRemainingWatchersIfOneRemovalFails() {
        stream.create(watch("a"));
        stream.create(watch("b"));
        stream.create(watch("c"));
        List<Watcher> watchers = List.copyOf(stream.watchers.values());
        watchers.get(0).group = null; // simulates a broken invariant
        stream.close();
        assertThat(failures).hasSize(1);
        assertThat(watchers.get(2).state).isEqualTo(Watcher.State.CANCELED);
        assertThat(watchers.get(2).group).isNull();
    }
}
