/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.quorate.api.model.Member;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.cluster.AutopilotCluster.Instance;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The life of a cluster with the autopilot, as processes and under writes. {@code -Dquorate.seed} selects the order of
 * the first start; with an odd one, servers and embedded instances swap their transports. It takes minutes, so only
 * {@code dev/test/autopilot} runs it.
 */
class AutopilotLife {
    private static final long SEED = TestSeed.VALUE;

    @TempDir
    Path work;

    /** The two clusters run at the same time, because they mostly wait. */
    @Test
    @Timeout(900)
    void serversAndEmbeddedInstancesNeedNoOperator() throws Exception {
        List<Callable<String>> runs = List.of(
                () -> run(SEED % 2 == 0 ? "http" : "grpc", false), () -> run(SEED % 2 == 0 ? "grpc" : "http", true));
        ExecutorService threads = Executors.newCachedThreadPool(task -> new Thread(task, "scenario"));
        try {
            assertAll(threads.invokeAll(runs).stream().map(run -> () -> System.out.println(run.get())));
        } finally {
            threads.shutdownNow();
        }
    }

    private String run(String transport, boolean embedded) throws IOException {
        String name = (embedded ? "embedded instances" : "servers") + " on " + transport + " with seed " + SEED;
        try (AutopilotCluster cluster =
                new AutopilotCluster(Files.createDirectory(work.resolve(transport)), transport, embedded)) {
            try {
                form(cluster);
                addLearnersThatGo(cluster);
                replaceEachSeed(cluster);
                returnAfterRemoval(cluster);
                loseMajority(cluster);
                assertThat(cluster.lines())
                        .noneMatch(line -> line.contains("due to cluster ID mismatch"))
                        .anyMatch(line -> embedded || line.contains("autopilot has acted"));
                return name + ": " + cluster.awaitWrites().size() + " confirmed writes";
            } catch (Exception | AssertionError e) {
                throw new AssertionError(name + ": " + e + cluster.logs(), e);
            }
        }
    }

    private static void form(AutopilotCluster cluster) throws Exception {
        List<Instance> order = new ArrayList<>(cluster.seeds);
        Collections.shuffle(order, new Random(SEED + (cluster.embedded ? 1 : 0)));
        order.get(0).spawn();
        order.get(1).spawn();
        order.get(0).process().awaitLine(order.get(2).name + " does not answer");
        if (!cluster.embedded) {
            assertThat(order.get(0).process().stop()).isEqualTo(143);
            assertThat(order.get(0).process().log()).last().asString().contains("closed etcd server");
            order.get(0).spawn();
        }
        order.get(2).spawn();
        for (Instance seed : order) {
            seed.awaitReady();
        }
        cluster.startWriting();
        assertVoters(cluster, cluster.awaitWrites());
    }

    private static void addLearnersThatGo(AutopilotCluster cluster) throws IOException {
        for (Instance learner : cluster.learners) {
            learner.spawn();
        }
        for (Instance learner : cluster.learners) {
            learner.awaitReady();
            assertThat(learner.member().learner()).isTrue();
        }
        cluster.awaitWrites();
        cluster.learners.forEach(learner -> learner.process().kill());
    }

    /** The leader that has added the learners comes first, because each new leader waits anew for them. */
    private static void replaceEachSeed(AutopilotCluster cluster) throws IOException {
        List<Instance> order = new ArrayList<>();
        for (Instance seed : cluster.seeds) {
            order.add(Files.readString(seed.auditLog()).contains("autopilot/add") ? 0 : order.size(), seed);
        }
        for (Instance seed : order) {
            long former = seed.member().id();
            seed.wipe();
            seed.spawn();
            seed.awaitReady();
            assertThat(seed.member().id()).isNotEqualTo(former);
            assertVoters(cluster, cluster.awaitWrites());
        }
    }

    private static void returnAfterRemoval(AutopilotCluster cluster) throws Exception {
        Conditions.retry("the removal of the silent learners", cluster::members, members -> members.size() == 3);
        Instance learner = cluster.learners.get(0);
        learner.spawn();
        learner.awaitReady();
        assertThat(learner.member().learner()).isTrue();
        Conditions.retry(
                "the deletion of the old data",
                () -> Files.readString(learner.auditLog()),
                audit -> audit.contains("autopilot/set_aside") && audit.contains("autopilot/delete_old_data"));
        assertThat(learner.data().resolve("member.removed")).doesNotExist();
        assertThat(learner.metrics()).contains("quorate_autopilot_actions_total{action=\"set_aside\"} 1");
        cluster.remove(learner);
        Conditions.await("the stop of the removed member", () -> learner.hasLogged(AutopilotCluster.REMOVED));
        if (!cluster.embedded) {
            assertThat(learner.process().awaitEnd()).isEqualTo(1);
        }
        learner.process().kill();
    }

    private static void loseMajority(AutopilotCluster cluster) throws Exception {
        Set<String> keys = cluster.awaitWrites();
        Instance survivor = cluster.seeds.get(2);
        survivor.assertHolds(keys);
        List<Instance> wiped = cluster.seeds.subList(0, 2); // with the seed that may found a cluster
        for (Instance seed : wiped) {
            seed.wipe();
        }
        for (Instance seed : wiped) {
            seed.spawn();
        }
        for (Instance seed : cluster.seeds) {
            seed.process().awaitLine("A majority of the seeds has no data");
            assertThat(seed.hasLogged("quoratectl recover")).isTrue();
        }
        survivor.process().kill();
        survivor.spawn("--force-new-cluster=true");
        for (Instance seed : cluster.seeds) {
            seed.awaitReady();
        }
        assertVoters(cluster, keys);
    }

    private static void assertVoters(AutopilotCluster cluster, Set<String> keys) {
        assertThat(cluster.members())
                .filteredOn(member -> !member.learner())
                .extracting(Member::name)
                .containsExactlyInAnyOrder("a", "b", "c");
        cluster.seeds.forEach(seed -> seed.assertHolds(keys));
    }
}
