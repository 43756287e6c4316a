/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.server.embed.EmbeddedMember;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An application stops its member before the client that wraps it. */
@Timeout(60)
class StoppedMemberHoldsTest {
    private final EmbeddedMember member = EmbeddedMember.inMemory().start();

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void nothingWaitsForTheLeaseToExpire() throws Exception {
        try (Quorate store =
                Quorate.builder(member.services()).ttl(Duration.ofMinutes(10)).open()) {
            Hold hold = store.lock("m");
            FutureTask<Hold> waiter = new FutureTask<>(() -> store.lock("m"));
            new Thread(waiter).start();
            Subscription registration = store.register("r", "a");
            BlockingQueue<Thread> leaders = new LinkedBlockingQueue<>();
            Subscription candidate = store.lead("e", "a", term -> {
                leaders.add(Thread.currentThread());
                new CountDownLatch(1).await();
            });
            Thread leader = take(leaders);
            await("the waiter", () -> store.list("m/").count() == 2);

            member.close();

            get(hold.lost().toCompletableFuture());
            leader.join();
            for (Future<?> end : List.of(
                    waiter,
                    registration.ended().toCompletableFuture(),
                    candidate.ended().toCompletableFuture())) {
                assertThatThrownBy(end::get)
                        .hasCauseInstanceOf(QuorateException.class)
                        .hasMessageContaining("stopped");
            }
        }
    }
}
