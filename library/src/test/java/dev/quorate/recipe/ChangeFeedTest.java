/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class ChangeFeedTest {
    private final FakeHistory store = new FakeHistory();
    private final List<Event> seen = new ArrayList<>();
    private CompletableFuture<?> listener = CompletableFuture.completedFuture(null);

    private ChangeFeed start(long from) {
        WorkLog log = new WorkLog(store, null);
        return ChangeFeed.start(
                store.services(), store.turns, KeyRange.prefix(Bytes.utf8("a")), from, log, (events, revision) -> {
                    seen.addAll(events);
                    return listener;
                });
    }

    static Throwable causeOf(CompletionStage<?> stage) {
        CompletableFuture<?> future = stage.toCompletableFuture();
        assertThat(future).isCompletedExceptionally();
        return future.handle((value, failure) -> EtcdException.causeOf(failure)).join();
    }

    @Test
    void startsOnlyWhenTheWatcherExists() {
        ChangeFeed feed = start(0);
        assertThat(feed.started()).isNotDone();
        store.settle();
        assertThat(feed.started()).isCompleted();
    }

    @Test
    void pullsTheNextResponseOnlyAfterTheListener() {
        start(0);
        store.settle();
        listener = new CompletableFuture<>();
        for (int i = 0; i < 3; i++) {
            store.write("a1", "a2");
            store.settle();
        }
        assertThat(seen).hasSize(2);
        assertThat(store.watchers.get(0).responses).hasSize(2);

        listener.complete(null);
        assertThat(seen).isEqualTo(store.events);
    }

    @Test
    void resumesAfterItsCreationIfItHasDeliveredNothing() {
        start(0);
        store.settle();
        store.watchers.get(0).end(EtcdError.NO_LEADER.text());
        store.refusals.add("rpc error: code = Unavailable desc = connection reset");
        store.write("a1");
        store.settle();
        assertThat(seen).isEqualTo(store.events);
    }

    @Test
    void resumesAfterItsLastEventAlthoughTheHeaderIsAhead() {
        start(2);
        store.write("a1");
        store.write("a2");
        store.watchers.get(0).serve(1);
        store.watchers.get(0).end(EtcdError.STOPPED.text());
        store.settle();
        assertThat(seen).isEqualTo(store.events);
    }

    @Test
    void staysAheadOfCompactionsWhileItIsIdle() {
        ChangeFeed feed = start(0);
        store.settle();
        store.write("b");
        store.write("b");
        store.settle();
        store.pass(5000);
        store.compactRevision = store.revision;
        store.watchers.get(0).end(EtcdError.NO_LEADER.text());
        store.write("a1");
        store.settle();
        assertThat(feed.ended()).isNotDone();
        assertThat(seen).hasSize(1);
    }

    @Test
    void endsInsteadOfSkippingCompactedChanges() {
        store.write("a1");
        store.compactRevision = store.write("a2");
        ChangeFeed feed = start(2);
        store.settle();
        assertThat(causeOf(feed.ended()))
                .isInstanceOf(HistoryCompacted.class)
                .hasMessageEndingWith("the history begins at 3");
        assertThat(seen).isEmpty();
        assertThat(store.isIdle()).isTrue();
    }

    @Test
    void endsWhenItsMemberHasStopped() {
        ChangeFeed feed = start(0);
        store.settle();
        store.refusals.add(EtcdError.STOPPED.text());
        store.watchers.get(0).end(EtcdError.STOPPED.text());
        store.settle();
        assertThat(causeOf(feed.ended())).hasMessage(EtcdError.STOPPED.text());
        assertThat(store.isIdle()).isTrue();
    }

    @Test
    void failsToStartWithoutPermission() {
        store.refusals.add("rpc error: code = PermissionDenied desc = " + EtcdError.PERMISSION_DENIED.text());
        ChangeFeed feed = start(0);
        store.settle();
        assertThat(((EtcdException) causeOf(feed.started())).is(EtcdError.PERMISSION_DENIED))
                .isTrue();
    }

    @Test
    void endsWithTheFailureOfItsListener() {
        RuntimeException failure = new IllegalStateException();
        listener = CompletableFuture.failedFuture(failure);
        store.write("a1");
        ChangeFeed feed = start(2);
        store.settle();
        assertThat(causeOf(feed.ended())).isSameAs(failure);
        assertThat(store.isIdle()).isTrue();
    }

    /** Starts a watch of a remote store, which delivers the revisions 2 and 3. */
    private ChangeFeed startRemote(String lastChange) {
        store.remote = true;
        store.write("a1");
        store.write(lastChange);
        ChangeFeed feed = start(2);
        store.settle();
        return feed;
    }

    private void assertReplaced(ChangeFeed feed, String sign) {
        store.settle();
        assertThat(causeOf(feed.ended())).isInstanceOf(HistoryReplaced.class).hasMessageContaining(sign);
        assertThat(seen).hasSize(2);
        assertThat(store.isIdle()).isTrue();
    }

    @Test
    void continuesOnAMemberThatLagsAndThroughAFailedCheck() {
        ChangeFeed feed = startRemote("-a1");
        store.resumeAt(1);
        store.pages.remove().response().completeExceptionally(EtcdError.TIMEOUT.exception());
        store.write("a2");
        store.settle();
        assertThat(feed.ended()).isNotDone();
        assertThat(seen).isEqualTo(store.events);
    }

    @Test
    void continuesIfOnlyItsDeliveredRevisionsAreCompacted() {
        startRemote("a2");
        store.resumeAt(3);
        store.compactRevision = store.write("a3");
        store.settle();
        assertThat(seen).isEqualTo(store.events);
    }

    @Test
    void endsAtAnotherClusterId() {
        ChangeFeed feed = startRemote("a2");
        store.clusterId = 0xab;
        store.write("a3");
        assertReplaced(feed, "cluster id is now ab");
    }

    @Test
    void endsIfItsLastDeletionIsNotInTheNewHistory() {
        ChangeFeed feed = startRemote("-a1");
        store.restore(1);
        store.write("b");
        store.write("b");
        store.resumeAt(store.write("a2"));
        assertReplaced(feed, "other content");
    }

    @Test
    void endsIfItsEmbeddedMemberHasJoinedAnotherHistory() {
        store.write("a1");
        store.write("a2");
        ChangeFeed feed = start(2);
        store.settle();
        store.watchers.get(0).end(EtcdError.NO_LEADER.text());
        store.restore(2);
        assertReplaced(feed, "no longer has revision 3");
    }

    @Test
    void endsIfItsEmbeddedMemberStopsDuringTheCheck() {
        ChangeFeed feed = start(0);
        store.settle();
        store.watchers.get(0).end(EtcdError.NO_LEADER.text());
        store.pass(100);
        store.watchers.get(0).serve(0);
        store.pages.remove().response().completeExceptionally(EtcdError.STOPPED.exception());
        assertThat(causeOf(feed.ended())).hasMessage(EtcdError.STOPPED.text());
        assertThat(store.isIdle()).isTrue();
    }

    @Test
    void noticesARestoreBehindAProxyByItsSilence() {
        ChangeFeed feed = startRemote("a2");
        store.restore(2);
        store.pass(5000);
        store.pass(5000);
        assertReplaced(feed, "no longer has revision 3");
    }

    @Test
    void asksARemoteStoreForProgressNotifications() {
        startRemote("a2");
        assertThat(store.watchers.get(0).progressNotify).isTrue();
    }

    @Test
    void doesNotResumeAfterAClose() {
        ChangeFeed feed = start(0);
        store.settle();
        store.watchers.get(0).end(EtcdError.NO_LEADER.text());
        feed.close();
        store.settle();
        assertThat(feed.ended()).isCompleted();
        assertThat(store.isIdle()).isTrue();
    }
}
