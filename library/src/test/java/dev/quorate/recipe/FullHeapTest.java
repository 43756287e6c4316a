/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Throws the errors of a full heap at chosen points. {@code CarelessIT} fills a real one. */
@Tag("slow")
class FullHeapTest {
    private final Scheduler scheduler = Scheduler.create();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final AtomicInteger attempts = new AtomicInteger();

    @AfterEach
    void release() {
        scheduler.release();
    }

    private void failOnceAndAdd(String event) {
        if (attempts.incrementAndGet() == 1) {
            throw new OutOfMemoryError();
        }
        events.add(event);
    }

    @Test
    void timerRunsAnInterruptedTaskAgainAndThenRecovers() {
        scheduler.afterFullHeap(() -> events.add("recovery"));
        var _ = scheduler.schedule(() -> failOnceAndAdd("task"), 0);
        Conditions.await("the recovery", () -> events.size() == 2);
        assertThat(events).containsExactly("task", "recovery");
    }

    @Test
    void timerOutlivesLoggingThatAFullHeapHasBroken() {
        Logger logger = Logger.getLogger("dev.quorate.Quorate");
        logger.setFilter(message -> {
            throw new NoClassDefFoundError("Could not initialize class java.util.logging.LogRecord");
        });
        try {
            scheduler.afterFullHeap(() -> {
                new WorkLog(scheduler, () -> "the client").warn("resumes its work");
                var _ = scheduler.schedule(() -> events.add("task"), 0);
            });
            FullHeap.note(new OutOfMemoryError());
            Conditions.await("the task after the warning", () -> !events.isEmpty());
        } finally {
            logger.setFilter(null);
        }
    }

    @Test
    void repeatsAnInterruptedRecovery() {
        scheduler.afterFullHeap(() -> failOnceAndAdd("recovery"));
        FullHeap.note(new IllegalStateException(new OutOfMemoryError()));
        Conditions.await("the recovery", () -> !events.isEmpty());
        assertThat(attempts).hasValue(2);
    }

    @Test
    void repeatsAHandlerWhoseLambdaCouldNotBeLinked() {
        Steps steps = new Steps(cause -> {
            if (attempts.incrementAndGet() == 1) {
                throw new InternalError(new OutOfMemoryError());
            }
            events.add("handler");
        });
        steps.execute(() -> {
            throw new OutOfMemoryError();
        });
        Retry.resume();
        Conditions.await("the handler", () -> !events.isEmpty());
    }

    @Test
    void laterStepsWaitUntilTheCrashIsHandled() {
        Steps steps = new Steps(cause -> failOnceAndAdd("handler"));
        steps.execute(() -> {
            steps.execute(() -> events.add("later step"));
            throw new OutOfMemoryError();
        });
        scheduler.afterFullHeap(() -> {});
        Conditions.await("the later step", () -> events.size() == 2);
        assertThat(events).containsExactly("handler", "later step");
    }
}
