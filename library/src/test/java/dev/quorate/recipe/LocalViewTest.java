/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.TestSeed;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LocalViewTest {
    private static final KeyRange RANGE = KeyRange.prefix(Bytes.utf8("a"));

    private final FakeHistory store = new FakeHistory();
    private final List<List<Event>> calls = new ArrayList<>();
    private CompletableFuture<?> listener = CompletableFuture.completedFuture(null);
    private final WorkLog log = new WorkLog(store, null);
    private final LocalView view = LocalView.start(store.services(), store.turns, RANGE, 2, log, (events, revision) -> {
        calls.add(events);
        return listener;
    });

    private List<String> lastCall() {
        return calls.getLast().stream()
                .map(event -> (event.type() == EventType.DELETE ? "-" : "")
                        + event.kv().key().toUtf8())
                .toList();
    }

    @Test
    void listsAllPagesAtTheRevisionOfTheFirst() {
        long listed = store.write("a1", "a2", "a3", "a4");
        store.answerPage();
        store.write("-a3", "a5");
        assertThat(view.started()).isNotDone();
        store.answerPage();
        assertThat(view.started()).isCompleted();
        assertThat(view.state().revision()).isEqualTo(listed);
        assertThat(lastCall()).containsExactly("a1", "a2", "a3", "a4");
    }

    @Test
    void asksAgainForAPageThatAFullHeapHasDropped() {
        long listed = store.write("a1");
        store.pages.remove();
        List.copyOf(store.recoveries).forEach(Runnable::run);
        store.settle();
        assertThat(view.state().revision()).isEqualTo(listed);
    }

    @Test
    void deliversTheDifferenceAfterACompaction() {
        store.write("a1", "a2", "a3", "a4", "a7");
        store.settle();
        store.write("-a1", "a3", "-a4", "a5", "a6", "-a7");
        store.compactRevision = store.write("-a6");
        store.settle();
        assertThat(calls).hasSize(2);
        assertThat(lastCall()).containsExactly("-a1", "a3", "-a4", "a5", "-a7");
    }

    @Test
    void noticesALostDeletionThatWasNotItsLastChange() {
        store.remote = true;
        store.write("a1");
        store.write("-a1");
        store.write("a2");
        store.settle();
        store.restore(2);
        store.write("b");
        store.resumeAt(store.write("a2"));
        store.settle();
        assertThat(lastCall()).containsExactly("a1");
    }

    @Test
    void aWaiterGetsTheNewHistoryAlthoughTheWatchHasNotResumedAndTheListenerIsBusy() {
        store.remote = true;
        store.settle();
        listener = new CompletableFuture<>();
        store.write("a1");
        store.write("a2");
        store.settle();
        store.restore(1);
        CompletableFuture<Void> reached = view.await(store.write("a3"));
        store.settle();
        assertThat(reached).isNotDone();
        assertThat(calls).hasSize(2);

        listener.complete(null);
        store.settle();
        assertThat(reached).isCompleted();
        assertThat(lastCall()).containsExactly("-a1", "-a2", "a3");
        assertThat(view.state().revision()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLastContactAdvancesOnlyWhileTheClusterAnswers(boolean remote) {
        store.remote = remote;
        store.settle();
        store.pass(5000);
        Instant answered = store.now();
        store.settle();
        assertThat(view.lastContact()).isEqualTo(answered);

        store.revision += remote ? 1 : 0; // a watcher that lags gets no progress; an embedded member only fails reads
        store.pass(5000);
        store.pass(5000);
        assertThat(view.lastContact()).isEqualTo(answered);
    }

    @Test
    void repeatsAProgressRequestThatWasDropped() {
        store.settle();
        CompletableFuture<Void> reached = view.await(store.write("b"));
        assertThat(reached).isNotDone();
        store.watchers.get(0).serve(1);
        store.pass(100);
        assertThat(reached).isCompleted();
        assertThat(calls).containsExactly(List.of());
    }

    @Test
    void stopsRequestingProgressForACanceledWaiter() {
        store.settle();
        view.await(100).cancel(false);
        store.settle();
        assertThat(store.watchers.get(0).progressRequests).isLessThanOrEqualTo(2);
    }

    @Test
    void failsItsWaitersWhenItEnds() {
        CompletableFuture<Void> before = view.await(100);
        store.pages.remove().response().completeExceptionally(EtcdError.PERMISSION_DENIED.exception());
        for (CompletionStage<?> stage : List.of(before, view.await(100), view.started(), view.ended())) {
            assertThat(ChangeFeedTest.causeOf(stage)).hasMessage(EtcdError.PERMISSION_DENIED.text());
        }
    }

    @Test
    void cancelsItsListAtAClose() {
        view.close();
        assertThat(view.ended()).isCompleted();
        assertThat(store.isIdle()).isTrue();
    }

    @Test
    void doesNotWatchIfItIsClosedDuringItsFirstCall() {
        listener = new CompletableFuture<>();
        store.write("a1");
        store.settle();
        view.close();
        listener.complete(null);
        assertThat(store.isIdle()).isTrue();
    }

    @Test
    @Tag("slow")
    void alwaysEqualsTheStoreAtItsRevision() {
        assertThat(checkRandomSteps(3000)).isGreaterThan(store.revision / 2);
    }

    @Test
    void alwaysEqualsTheStoreAtItsRevisionInAShortRun() {
        checkRandomSteps(500);
    }

    /** Returns the last revision that the view has shown. */
    private long checkRandomSteps(int steps) {
        Random random = TestSeed.random();
        Map<Bytes, KeyValue> mirror = new TreeMap<>();
        long former = 0;
        for (int step = 0; step < steps; step++) {
            act(random);
            LocalView.State state = view.state();
            calls.forEach(call -> call.forEach(event -> FakeHistory.apply(mirror, event)));
            calls.clear();
            assertThat(state.revision()).isGreaterThanOrEqualTo(former);
            assertThat(state.keys())
                    .as("step %d", step)
                    .containsExactlyElementsOf(store.content(RANGE, state.revision()))
                    .containsExactlyElementsOf(mirror.values());
            former = state.revision();
        }
        listener.complete(null);
        CompletableFuture<Void> reached = view.await(store.revision);
        store.settle();
        assertThat(reached).isCompleted();
        return former;
    }

    private void act(Random random) {
        int choice = random.nextInt(100);
        if (choice < 20) {
            store.write((random.nextBoolean() ? "-a" : "a") + random.nextInt(5), "a" + (5 + random.nextInt(3)));
        } else if (choice < 25) {
            var _ = view.await(store.write("b"));
        } else if (choice < 28) {
            store.compactRevision = store.revision;
        } else if (choice < 35) {
            CompletableFuture<?> former = listener;
            listener = random.nextInt(4) == 0 ? new CompletableFuture<>() : CompletableFuture.completedFuture(null);
            former.complete(null);
        } else if (choice < 50) {
            store.pass(300);
        } else if (!store.pages.isEmpty() && choice < 53) {
            store.pages.remove().response().completeExceptionally(EtcdError.TIMEOUT.exception());
        } else if (!store.pages.isEmpty()) {
            store.answerPage();
        } else if (!store.watchers.isEmpty() && choice < 53) {
            store.watchers.get(0).end(EtcdError.NO_LEADER.text());
        } else if (!store.watchers.isEmpty()) {
            store.watchers.get(0).serve(1 + random.nextInt(3));
        }
    }
}
