/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The background work of a client with many views. Times are virtual, except with the system's scheduler. */
@Timeout(20)
class ReadTurnsTest {
    private static final int VIEWS = 3 * Turns.READS_MAX;

    private final FakeHistory store = new FakeHistory();

    private List<LocalView> open(CompletableFuture<?> listener) {
        store.remote = true;
        KeyRange range = KeyRange.prefix(Bytes.utf8("a"));
        WorkLog log = new WorkLog(store, null);
        return Stream.generate(() -> LocalView.start(store.services(), store.turns, range, 9, log, (_, _) -> listener))
                .limit(VIEWS)
                .toList();
    }

    private List<LocalView> openSettled() {
        List<LocalView> views = open(CompletableFuture.completedFuture(null));
        store.settle();
        return views;
    }

    /** Answers reads until none follows, and returns their number. */
    private int answerAll() {
        int count = 0;
        for (store.pass(0); !store.pages.isEmpty(); store.pass(0)) {
            assertThat(store.pages.stream().filter(page -> !page.response().isDone()))
                    .hasSizeLessThanOrEqualTo(Turns.READS_MAX);
            store.answerPage();
            count++;
        }
        return count;
    }

    @Test
    void listsWaitForTheirTurnsHoweverLongButNotForListenersOrCalls() {
        assertThat(store.turns.place().tryTake(Turns.TAKEN_MAX)).isTrue();
        List<LocalView> views = open(new CompletableFuture<>());
        store.pass(3_600_000);

        assertThat(answerAll()).isEqualTo(VIEWS);
        assertThat(views).allSatisfy(view -> assertThat(view.started()).isCompleted());
    }

    @Test
    void eachViewChecksOnceHoweverLongItWaitsToResume() {
        List<LocalView> views = openSettled();
        store.resuming = true;
        for (int i = 0; i < 10; i++) {
            store.pass(5000);
        }
        assertThat(store.pages).isEmpty();

        store.resuming = false;
        store.resumeAt(store.revision);
        for (int i = 0; i < 10; i++) {
            store.pass(5000);
        }
        assertThat(answerAll()).isEqualTo(2 * VIEWS);
        long written = store.write("a1");
        store.settle();
        assertThat(views).allMatch(view -> view.hasReached(written));
    }

    @Test
    void aCloseOrTheCallersTimeoutEndsTheWait() {
        List<LocalView> views = openSettled();
        store.resumeAt(store.revision);
        views.forEach(view -> view.await(store.revision).cancel(false));
        views.forEach(LocalView::close);
        store.pass(0);

        assertThat(store.pages).hasSize(Turns.READS_MAX);
        assertThat(store.isIdle()).isTrue();
    }

    @Test
    void theTimerOfRenewalsDoesNotWaitForOtherTasks() throws InterruptedException {
        Scheduler scheduler = Scheduler.create();
        Semaphore busy = new Semaphore(0);
        Semaphore renewed = new Semaphore(0);
        try {
            var _ = scheduler.schedule(busy::acquireUninterruptibly, 0);
            var _ = scheduler.renewals().schedule(renewed::release, 0);
            renewed.acquire();
            assertThat(busy.availablePermits()).isZero();
        } finally {
            busy.release();
            scheduler.release();
        }
    }
}
