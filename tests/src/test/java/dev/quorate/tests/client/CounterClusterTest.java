/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Txn;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Counts through a fenced store on each of three members, while the leader is cut off and a hold is taken away. */
@Tag("slow")
@Timeout(180)
class CounterClusterTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final Queue<Long> results = new ConcurrentLinkedQueue<>();
    private final AtomicLong unknown = new AtomicLong();

    @Test
    void addsNothingTwiceAndNothingAfterALoss(@TempDir Path work) throws Exception {
        Random random = TestSeed.random();
        ModelCluster cluster = new ModelCluster(ModelCluster.Target.EMBEDDED, work);
        List<Quorate> clients = new ArrayList<>();
        try {
            cluster.start();
            for (int member = 0; member < ModelCluster.MEMBERS; member++) {
                clients.add(cluster.open(member, HOUR));
            }
            Hold hold = clients.get(random.nextInt(clients.size())).lock("lock");
            List<CompletableFuture<Void>> threads = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                Quorate fenced = clients.get(i % clients.size()).fencedBy(hold);
                threads.add(CompletableFuture.runAsync(() -> count(fenced), Thread::startVirtualThread));
            }
            for (int round = 0; round < 2; round++) {
                awaitResults(random.nextInt(50, 200));
                cluster.isolate(Conditions.retry("a leader", () -> leaderOf(clients), member -> member >= 0));
                awaitResults(50);
                cluster.heal();
            }
            try (Quorate patient = Quorate.builder(cluster.observer().services())
                    .timeLimit(Results.PATIENCE)
                    .open()) {
                long loss = patient.txn()
                        .then(Txn.deletePrefix("lock/"))
                        .commitOnce("receipt", HOUR)
                        .revision();
                threads.forEach(Results::get);
                var counter = patient.get("count").orElseThrow();
                long count = Long.parseLong(counter.text());
                assertThat(counter.revision())
                        .as(TestSeed.option(TestSeed.VALUE))
                        .isLessThan(loss);
                assertThat(count).isBetween((long) results.size(), results.size() + unknown.get());
                assertThat(results).doesNotHaveDuplicates().allMatch(result -> result >= 1 && result <= count);
            }
        } finally {
            clients.forEach(Quorate::close);
            cluster.close();
        }
    }

    private void count(Quorate fenced) {
        while (true) {
            try {
                results.add(fenced.add("count", 1));
            } catch (HoldLostException _) {
                return;
            } catch (UnknownOutcomeException _) {
                unknown.incrementAndGet();
            } catch (QuorateException e) {
                assertThat(e).matches(QuorateException::mayPass);
            }
        }
    }

    private void awaitResults(int more) {
        int target = results.size() + more;
        Conditions.await("more results", () -> results.size() >= target);
    }

    private static int leaderOf(List<Quorate> clients) {
        return clients.stream()
                .map(client -> Results.get(client.services()
                        .maintenance()
                        .status()
                        .handle((status, failure) -> failure == null
                                && status.leader() == status.header().memberId())))
                .toList()
                .indexOf(true);
    }
}
