/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.Metrics;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Tests how the proxy shares watchers. The fake member starts at revision 10.
 *
 * <p>A <em>feed</em> is a watcher that the proxy opens at the member, and whose events it passes to the watchers of its
 * clients. {@code member.watches} lists the feeds in the order in which they were opened.
 *
 * <p>In a <em>jump</em>, a store with its log in a database skips revisions and raises its term, for example after a
 * failover of the database. The skipped revisions may have been lost, so the member treats them as compacted.
 */
class ClientWatchesTest {
    /** Far above any term of Raft, which tells the proxy that the store may have skipped revisions. */
    private static final long TERM_OF_A_JUMP = 220_000_000_000L;

    private static final WatchCreateRequest REQUEST = WatchCreateRequest.of(KeyRange.prefix(Bytes.utf8("a")));

    private final FakeUpstream member = new FakeUpstream();
    private final FakeTimer timer = new FakeTimer();
    private final MemoryBudget memory = new MemoryBudget(2000L << 20);
    private final SharedWatches shared =
            new SharedWatches(member, timer, new ProxyMetrics(Metrics.NONE), new WatchMemory(memory));

    private ClientWatches client(String token) {
        Caller caller = Caller.client(token, "", "");
        return new ClientWatches(shared, caller, member.kv(caller), timer, () -> {});
    }

    private ClientWatches watching(WatchCreateRequest request) {
        ClientWatches client = client("");
        client.create(request);
        WatchResponse created = next(client);
        assertThat(created.created()).isTrue();
        assertThat(created.canceled()).isFalse();
        return client;
    }

    private static WatchResponse next(ClientWatches client) {
        return Objects.requireNonNull(client.poll());
    }

    /** Returns the mod revisions of all received events. */
    private static List<Long> received(ClientWatches client) {
        List<Long> revisions = new ArrayList<>();
        for (WatchResponse next = client.poll(); next != null; next = client.poll()) {
            next.events().forEach(event -> revisions.add(event.kv().modRevision()));
        }
        return revisions;
    }

    @Test
    void equalWatchersShareOneAtTheMember() {
        ClientWatches one = watching(REQUEST);
        member.revision = 20;
        ClientWatches two = watching(REQUEST);
        assertThat(member.watches).hasSize(1);
        assertThat(member.watches.get(0).request.startRevision()).isEqualTo(11);
        member.watches.get(0).put(15);
        member.watches.get(0).put(21);
        assertThat(received(one)).containsExactly(15L, 21L);
        assertThat(received(two)).containsExactly(21L); // a change before the creation of the watcher is not reported
        one.close();
        assertThat(member.open()).hasSize(1);
        two.close();
        assertThat(member.open()).isEmpty();
    }

    @Test
    void doesNotShareWatchersOfDifferentUsers() {
        client("ann").create(REQUEST);
        client("bob").create(REQUEST);
        assertThat(member.watches).hasSize(2);
    }

    @Test
    void mergesALaggingWatcherOnceItHasCaughtUp() {
        ClientWatches current = watching(REQUEST);
        member.watches.get(0).put(30);
        ClientWatches late = watching(REQUEST.from(5));
        assertThat(member.watches).hasSize(2);
        FakeUpstream.Watch history = member.watches.get(1);
        assertThat(history.request.startRevision()).isEqualTo(5);
        history.put(7);
        assertThat(member.open()).hasSize(2);
        history.put(30);
        assertThat(member.open()).containsExactly(member.watches.get(0));
        member.watches.get(0).put(31);
        assertThat(received(late)).containsExactly(7L, 30L, 31L);
        assertThat(received(current)).containsExactly(30L, 31L);
    }

    @Test
    void aNewWatcherDoesNotWaitForTheHistoryOfAnother() {
        watching(REQUEST.from(5));
        ClientWatches current = watching(REQUEST);
        assertThat(member.watches).hasSize(2);
        member.watches.get(1).put(11);
        assertThat(received(current)).containsExactly(11L);
        watching(REQUEST.from(5));
        assertThat(member.watches).hasSize(2);
        watching(REQUEST.from(9));
        assertThat(member.watches).hasSize(3);
    }

    @Test
    void smallEventsPassWhileLargeOnesFillTheQueues() {
        shared.watchMemory().take(memory.share(MemoryBudget.Use.WATCHES).limitBytes() / 2);
        ClientWatches client = watching(REQUEST.from(5));
        member.watches.get(0).put(5, 10_000);
        member.watches.get(0).put(6, 10_000); // pauses the watcher
        assertThat(received(client)).containsExactly(5L);
        member.watches.get(1).put(6, 10_000);
        assertThat(received(client)).containsExactly(6L);

        member.watches.get(1).put(7, 1 << 20);
        timer.runNext();
        assertThat(received(client)).isEmpty();
        assertThat(member.open()).isEmpty();
    }

    @Test
    void continuesWithTheNextEventAfterAFailedConnection() {
        ClientWatches client = watching(REQUEST);
        member.watches.get(0).put(12);
        member.watches.get(0).responses.onEnd(EtcdError.NO_LEADER.exception());
        timer.runNext();
        assertThat(member.watches.get(1).request.startRevision()).isEqualTo(13);
        member.watches.get(1).put(14);
        assertThat(received(client)).containsExactly(12L, 14L);
    }

    @Test
    void cancelsTheWatcherIfItIsRefused() {
        ClientWatches client = watching(REQUEST);
        member.watches.get(0).responses.onEnd(EtcdError.INVALID_AUTH_TOKEN.exception());
        WatchResponse canceled = next(client);
        assertThat(canceled.canceled()).isTrue();
        assertThat(canceled.cancelReason()).isEqualTo("etcdserver: invalid auth token");
    }

    @Test
    void repeatsThePermissionCheckWhileNoMemberCanBeReached() {
        member.readFailure = EtcdError.NO_LEADER.exception();
        ClientWatches client = client("");
        client.create(REQUEST);
        assertThat(client.poll()).isNull();
        member.readFailure = null;
        timer.runNext();
        assertThat(client.poll()).isNotNull();
        member.readFailure = EtcdError.PERMISSION_DENIED.exception();
        client.create(REQUEST);
        WatchResponse refused = next(client);
        assertThat(refused.watchId()).isEqualTo(-1);
        assertThat(refused.cancelReason()).isEqualTo("etcdserver: permission denied");
    }

    @Test
    void aSlowClientMissesNothingAndDoesNotDelayOtherClients() {
        ClientWatches slow = watching(REQUEST);
        ClientWatches fast = watching(REQUEST);
        for (int revision = 11; revision <= 30; revision++) {
            member.watches.get(0).put(revision, 1 << 20);
            assertThat(received(fast)).containsExactly((long) revision);
        }
        List<Long> first = received(slow);
        assertThat(first).hasSizeBetween(8, 10).startsWith(11L);
        FakeUpstream.Watch history = member.watches.get(1);
        assertThat(history.request.startRevision()).isEqualTo(11 + first.size());
        for (int revision = 11 + first.size(); revision <= 30; revision++) {
            history.put(revision);
        }
        assertThat(received(slow)).hasSize(20 - first.size()).endsWith(30L);
        assertThat(member.open()).hasSize(1);
    }

    @Test
    void countsSharedEventsOnceAndReturnsAllMemory() {
        List<ClientWatches> unread = List.of(watching(REQUEST), watching(REQUEST), watching(REQUEST));
        member.watches.get(0).put(11, 1 << 20);
        assertThat(memory.share(MemoryBudget.Use.WATCHES).usedBytes()).isBetween(1L << 20, 2L << 20);
        unread.forEach(ClientWatches::close);
        assertThat(memory.share(MemoryBudget.Use.WATCHES).usedBytes()).isZero();
        assertThat(memory.share(MemoryBudget.Use.CONNECTIONS).usedBytes()).isZero();
    }

    /** Returns watcher and revision of each response. */
    private static List<String> responses(ClientWatches client) {
        List<String> all = new ArrayList<>();
        for (WatchResponse next = client.poll(); next != null; next = client.poll()) {
            all.add(next.watchId()
                    + (next.events().isEmpty() ? " at " : " event ")
                    + next.header().revision());
        }
        return all;
    }

    private ClientWatches watchingTwoPrefixes() {
        ClientWatches client = watching(REQUEST);
        client.create(WatchCreateRequest.of(KeyRange.prefix(Bytes.utf8("b"))));
        assertThat(next(client).created()).isTrue();
        return client;
    }

    @Test
    void answersAProgressRequestAtOnceIfNothingHasChanged() {
        ClientWatches client = watching(REQUEST);
        client.requestProgress();
        assertThat(responses(client)).containsExactly("-1 at 10");
        assertThat(member.watches.get(0).progressRequests).isZero();
    }

    @Test
    void answersAProgressRequestAfterTheEventsOfAllWatchers() {
        ClientWatches client = watchingTwoPrefixes();
        ClientWatches other = watching(new WatchCreateRequest(REQUEST.range(), 0, true, List.of(), false, 0, false));
        member.revision = 20;
        client.requestProgress();
        member.watches.get(0).answerProgressRequest(20);
        assertThat(responses(client)).isEmpty();

        member.watches.get(1).put(15);
        timer.runNext(); // the member has dropped the request
        assertThat(member.watches).extracting(watch -> watch.progressRequests).containsExactly(1, 2);
        member.watches.get(1).answerProgressRequest(21);
        assertThat(responses(client)).containsExactly("1 event 15", "-1 at 20");
        assertThat(responses(other)).isEmpty();
    }

    @Test
    void reportsTheProgressOfEachWatcherIfOneIsAheadOfAnother() {
        ClientWatches client = watchingTwoPrefixes();
        member.revision = 20;
        client.requestProgress();
        member.watches.get(0).put(25);
        member.watches.get(1).answerProgressRequest(20);
        assertThat(responses(client)).containsExactly("0 event 25", "0 at 25", "1 at 20");
    }

    @Test
    void reportsNoProgressThatTheStoreHasNotReached() {
        ClientWatches future = watching(REQUEST.from(50));
        ClientWatches restored = watching(REQUEST);
        member.revision = 5;
        future.requestProgress();
        restored.requestProgress();
        assertThat(responses(future)).isEmpty();
        assertThat(responses(restored)).isEmpty();
    }

    @Test
    void answersAProgressRequestAfterTheTokenOfTheStreamHasExpired() {
        ClientWatches client = watching(REQUEST);
        member.readFailure = EtcdError.INVALID_AUTH_TOKEN.exception();
        client.requestProgress();
        member.watches.get(0).answerProgressRequest(20);
        assertThat(responses(client)).containsExactly("-1 at 20");
    }

    @Test
    void passesProgressOnlyToWatchersThatWantIt() {
        ClientWatches silent = watching(REQUEST);
        ClientWatches informed = watching(new WatchCreateRequest(REQUEST.range(), 0, true, List.of(), false, 0, false));
        member.watches.get(0).created(10);
        member.watches.get(0).progress(40);
        assertThat(silent.poll()).isNull();
        WatchResponse progress = next(informed);
        assertThat(progress.header().revision()).isEqualTo(40);
    }

    private List<Long> startsOfOpenFeeds() {
        return member.open().stream()
                .map(watch -> watch.request.startRevision())
                .toList();
    }

    @Test
    void letsTheMemberJudgeAStartAfterASkippedOrFutureRevision() {
        member.term = TERM_OF_A_JUMP;
        ClientWatches idle = watching(REQUEST);
        member.revision = 9000;
        member.skipped = 13;
        ClientWatches healthy = watching(REQUEST.from(13));
        ClientWatches lost = watching(REQUEST.from(14));
        watching(REQUEST.from(9005));
        assertThat(startsOfOpenFeeds()).containsExactly(11L, 14L, 9005L);

        member.watches.get(1).compacted(9000);
        member.watches.get(0).put(9001);
        assertThat(next(lost).compactRevision()).isEqualTo(9000);
        assertThat(received(idle)).containsExactly(9001L);
        assertThat(received(healthy)).containsExactly(9001L);
    }

    @Test
    void letsTheMemberJudgeAnOpenWatcherThatIsAheadOfItsFeedAtAJump() {
        member.term = TERM_OF_A_JUMP;
        ClientWatches idle = watching(REQUEST);
        member.revision = 12;
        ClientWatches healthy = watching(REQUEST);
        member.revision = 13;
        ClientWatches lost = watching(REQUEST);
        assertThat(startsOfOpenFeeds()).containsExactly(11L);

        member.term++; // the store jumps from revision 12 to 9000, so revision 13 is lost
        member.watches.get(0).put(9001);
        assertThat(startsOfOpenFeeds()).containsExactly(11L, 13L, 14L);
        member.watches.get(1).put(9001);
        member.watches.get(2).compacted(9000);
        assertThat(next(lost).compactRevision()).isEqualTo(9000);
        assertThat(received(idle)).containsExactly(9001L);
        assertThat(received(healthy)).containsExactly(9001L);
        assertThat(startsOfOpenFeeds()).containsExactly(11L);
    }

    @Test
    void keepsAWatcherThatStartsAfterTheCompactionOfItsFeed() {
        ClientWatches old = watching(REQUEST);
        member.revision = 9000;
        ClientWatches recent = watching(REQUEST);
        member.watches.get(0).compacted(9000);
        assertThat(next(old).compactRevision()).isEqualTo(9000);
        assertThat(startsOfOpenFeeds()).containsExactly(9001L);
        member.watches.get(1).put(9001);
        assertThat(received(recent)).containsExactly(9001L);
    }

    @Test
    void keepsSharingThroughAnElection() {
        watching(REQUEST);
        watching(REQUEST.from(15));
        member.term++;
        member.watches.get(0).created(20);
        assertThat(startsOfOpenFeeds()).containsExactly(11L);
        assertThat(member.reads).hasSize(2);
    }
}
