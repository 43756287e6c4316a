/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.ShardTask;
import dev.quorate.Txn;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shards on three members, with instances in processes of their own. */
@Tag("extended")
class ShardsIT {
    private static final int SHARDS = 7;

    @TempDir
    Path folder;

    /** Works until its standard input is closed. Only the ownership keeps two of these from counting one item. */
    static final class Worker {
        private Worker() {}

        public static void main(String[] arguments) throws IOException {
            try (Quorate store = Quorate.open(arguments[0])) {
                store.shard("stream", SHARDS, (shard, hold) -> {
                    Quorate fenced = store.fencedBy(hold);
                    String offset = "offset/" + shard;
                    long item = store.get(offset)
                            .map(entry -> Long.parseLong(entry.text()))
                            .orElse(0L);
                    while (!Thread.currentThread().isInterrupted()) {
                        item++;
                        fenced.txn()
                                .then(Txn.put("counted/" + shard + "/" + item, ""), Txn.put(offset, "" + item))
                                .commit();
                        var _ = new CountDownLatch(1).await(50, TimeUnit.MILLISECONDS); // paces the load
                    }
                });
                System.in.readAllBytes();
            }
        }
    }

    private ClusterProcess cluster() throws IOException, InterruptedException {
        return ClusterProcess.onLoopback(folder, Collections.nCopies(3, TestPrograms.quorate()));
    }

    private static String url(ClusterProcess cluster) {
        return "http://" + cluster.endpoints().replace(",", ",http://");
    }

    private static Process start(ClusterProcess cluster) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Worker.class.getName(),
                        url(cluster))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private static void stop(Process worker) throws IOException {
        worker.getOutputStream().close();
        await("the exit of a worker", () -> !worker.isAlive());
        assertThat(worker.exitValue()).isZero();
    }

    @Test
    void eachItemCountsOnceThroughARollingRestartAndAKill() throws IOException, InterruptedException {
        List<Process> workers = new ArrayList<>();
        try (ClusterProcess cluster = cluster();
                Quorate store = Quorate.open(url(cluster))) {
            for (int i = 0; i < 3; i++) {
                workers.add(start(cluster));
            }
            awaitProgress(store, workers);
            for (int i = 0; i < 3; i++) {
                stop(workers.get(i));
                workers.set(i, start(cluster));
                awaitProgress(store, workers);
            }
            workers.removeFirst().destroyForcibly();
            awaitProgress(store, workers);
            for (Process worker : workers) {
                stop(worker);
            }

            assertThat(store.shardOwners("stream")).isEmpty();
            for (int shard = 0; shard < SHARDS; shard++) {
                assertThat(store.list("counted/" + shard + "/"))
                        .hasSize(Integer.parseInt(
                                store.get("offset/" + shard).orElseThrow().text()))
                        .allMatch(item -> item.version() == 1);
            }
        } finally {
            workers.forEach(Process::destroyForcibly);
        }
    }

    /** Waits until exactly these workers share the shards evenly, and each shard has advanced since. */
    private static void awaitProgress(Quorate store, List<Process> workers) {
        Conditions.retry(
                "an even assignment",
                () -> store.shardOwners("stream").values().stream()
                        .collect(Collectors.groupingBy(
                                owner -> Long.valueOf(owner.text().replaceFirst("@.*", "")))),
                byPid -> byPid.size() == workers.size()
                        && byPid.values().stream().mapToInt(List::size).sum() == SHARDS
                        && workers.stream()
                                .allMatch(worker -> byPid.getOrDefault(worker.pid(), List.of())
                                                .size()
                                        >= SHARDS / workers.size()));
        long revision = store.put("now", "");
        Conditions.retry(
                "an item of each shard",
                () -> store.list("offset/")
                        .filter(offset -> offset.revision() > revision)
                        .count(),
                advanced -> advanced == SHARDS);
    }

    @Test
    void aFourthInstanceTakesAQuarterOfTheShards() throws IOException, InterruptedException {
        AtomicInteger starts = new AtomicInteger();
        ShardTask task = (_, _) -> {
            starts.incrementAndGet();
            new CountDownLatch(1).await();
        };
        try (ClusterProcess cluster = cluster();
                Quorate a = Quorate.open(url(cluster));
                Quorate b = Quorate.open(url(cluster));
                Quorate c = Quorate.open(url(cluster));
                Quorate d = Quorate.open(url(cluster))) {
            int expected = 0;
            Map<Integer, Entry> before = Map.of();
            Duration took = Duration.ZERO;
            List<Quorate> instances = List.of(a, b, c, d);
            for (int i = 0; i < instances.size(); i++) {
                before = instances.get(i).shardOwners("many");
                long startNanos = System.nanoTime();
                instances.get(i).shard("many", 256, task);
                expected += 256 / (i + 1);
                int all = expected;
                await("the tasks of a new instance", () -> starts.get() >= all);
                took = Duration.ofNanos(System.nanoTime() - startNanos);
            }
            System.out.println("the fourth instance has run its tasks after " + took.toMillis() + " ms");

            Map<Integer, Entry> after = a.shardOwners("many");
            assertThat(after).hasSize(256);
            assertThat(before.values())
                    .filteredOn(owner -> !after.containsValue(owner))
                    .hasSize(64);
            assertThat(starts).hasValue(expected);
        }
    }
}
