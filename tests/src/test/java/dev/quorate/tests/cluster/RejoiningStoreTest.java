/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static dev.quorate.api.waiting.Conditions.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.CompactedException;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.embed.EmbeddedMember;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The store of a URL with the autopilot, whose learner is removed while it runs. */
@Tag("slow")
@Timeout(180)
class RejoiningStoreTest extends AutopilotInstances {
    private final Gate gate = new Gate();

    /** Holds up a restart at its first step, where it removes the gauges of the former member. */
    private static final class Gate implements Metrics {
        final CompletableFuture<Boolean> reached = new CompletableFuture<>();
        final CompletableFuture<Boolean> opened = new CompletableFuture<>();
        final Set<List<String>> serverIds = ConcurrentHashMap.newKeySet();

        @Override
        public void gauge(String name, String help, DoubleSupplier value, String... labels) {
            if (name.equals("etcd_server_id")) {
                serverIds.add(List.of(labels));
            }
        }

        @Override
        public void removeGauge(String name, String help, String... labels) {
            if (name.equals("etcd_server_id")) {
                serverIds.remove(List.of(labels));
                reached.complete(true);
                get(opened);
            }
        }

        @Override
        public Counter counter(String name, String help, String... labels) {
            return amount -> {};
        }

        @Override
        public Histogram histogram(String name, String help, double[] buckets, String... labels) {
            return value -> {};
        }
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture()
                .copy()
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
    }

    private EmbeddedMember startSeed() throws Exception {
        seeds = List.of("a");
        return start("a").get();
    }

    private Quorate openLearner() {
        return Quorate.builder("file:" + work.resolve("d") + "?autopilot=true&name=d&heartbeat-interval=30"
                        + "&election-timeout=300&memory-budget-bytes=67108864&initial-cluster=" + initialCluster()
                        + "&initial-advertise-peer-urls=" + url("d"))
                .metrics(gate)
                .timeLimit(Duration.ofSeconds(3))
                .ttl(Duration.ofSeconds(90))
                .open();
    }

    private static void removeLearner(EmbeddedMember seed) {
        get(seed.cluster().memberList(true)).members().stream()
                .filter(member -> member.name().equals("d"))
                .forEach(member -> get(seed.cluster().memberRemove(member.id())));
    }

    private static Subscription watch(Quorate store, Queue<String> keys) {
        return store.watch("k/", changes -> changes.forEach(change -> keys.add(change.key())));
    }

    @Test
    void resumesAWatchAViewALockAndAWaiter() throws Exception {
        EmbeddedMember seed = startSeed();
        Queue<String> watched = new ConcurrentLinkedQueue<>();
        try (Quorate store = openLearner();
                Subscription watch = watch(store, watched);
                View view = store.view("k/");
                Hold own = store.lock("own")) {
            Hold foreign = seed.client().lock("foreign");
            FutureTask<Hold> waiter = new FutureTask<>(() -> store.lock("foreign"));
            new Thread(waiter, "waiter").start();
            await("the waiter", () -> seed.client().list("foreign/").count() == 2);
            store.put("k/before", "1");

            removeLearner(seed);
            get(gate.reached);

            assertThatThrownBy(() -> store.put("k/refused", "1"))
                    .isExactlyInstanceOf(QuorateException.class)
                    .hasMessageContainingAll("is restarting", "removed from the cluster");
            seed.client().put("k/meanwhile", "1");
            foreign.close();
            gate.opened.complete(true);

            waiter.get().close();
            confirm(() -> store.txn()
                    .when(own.guard(), Txn.absent("k/after"))
                    .then(Txn.put("k/after", "1"))
                    .commit());
            await("the watch", () -> watched.size() >= 3);
            assertThat(watched).containsExactly("k/before", "k/meanwhile", "k/after");
            await("the view", () -> view.snapshot().entries().size() == 3);
            assertThat(own.lost().toCompletableFuture()).isNotDone();
            assertThat(watch.ended().toCompletableFuture()).isNotDone();
            assertThat(gate.serverIds).hasSize(1);

            removeLearner(seed);
            seed.client().put("k/again", "1");
            await("the second restart", () -> watched.contains("k/again"));
        }
    }

    @Test
    void reportsWhatWasCompactedOrHasExpiredMeanwhile() throws Exception {
        EmbeddedMember seed = startSeed();
        Quorate other = seed.client();
        other.put("k/deleted", "1");
        try (Quorate store = openLearner();
                Subscription watch = watch(store, new ConcurrentLinkedQueue<>());
                View view = store.view("k/");
                Subscription registration = store.register("instance", "d")) {
            Hold hold = store.lock("own");
            CompletableFuture<Hold> first = new CompletableFuture<>();
            CompletableFuture<Hold> second = new CompletableFuture<>();
            store.lead("election", "d", term -> {
                (first.isDone() ? second : first).complete(term);
                new CompletableFuture<>().get();
            });
            get(first);

            removeLearner(seed);
            get(gate.reached);
            get(seed.leases().leases()).ids().forEach(id -> get(seed.leases().revoke(id)));
            other.delete("k/deleted");
            get(seed.kv().compact(new CompactionRequest(other.put("k/added", "1"), true)));
            gate.opened.complete(true);

            assertThatThrownBy(() -> get(watch.ended())).hasCauseInstanceOf(CompactedException.class);
            await("the view", () -> view.snapshot().get("k/added").isPresent());
            assertThat(view.snapshot().entries()).hasSize(1);
            get(hold.lost());
            get(get(first).lost());
            assertThat(get(second).token()).isGreaterThan(get(first).token());
            await("the registration", () -> other.get("instance").isPresent());
            assertThat(registration.ended().toCompletableFuture()).isNotDone();
        }
    }

    @Test
    void followsAForcedRecovery() throws Exception {
        Map<String, EmbeddedMember> members = startAll(SEEDS);
        gate.opened.complete(true);
        try (Quorate store = openLearner();
                View view = store.view("k/")) {
            confirm(() -> store.put("k/before", "1"));
            List.of("c", "b", "a")
                    .forEach(name -> requireNonNull(members.get(name)).close());
            EmbeddedMember forced = start("a", "force-new-cluster=true").get();
            confirm(() -> forced.client().put("k/meanwhile", "1"));

            confirm(() -> store.put("k/after", "1"));
            await("the view", () -> view.snapshot().entries().size() == 3);
        }
    }

    @Test
    void closesWhileItWaitsToJoin() throws Exception {
        EmbeddedMember seed = startSeed();
        Subscription watch;
        try (Quorate store = openLearner()) {
            watch = watch(store, new ConcurrentLinkedQueue<>());
            store.lock("own");
            removeLearner(seed);
            get(gate.reached);
            seed.close();
            gate.opened.complete(true);
            await("the wait for the seed", () -> messageOfAGet(store).contains("a does not answer"));
        }
        get(watch.ended());

        startSeed();
        try (Quorate store = openLearner()) { // the port and the directory are free
            confirm(() -> store.put("k/after", "1"));
        }
    }

    private static String messageOfAGet(Quorate store) {
        return String.valueOf(catchThrowable(() -> store.get("k")));
    }

    @Test
    void namesTheCauseIfTheMemberCannotRestart() throws Exception {
        EmbeddedMember seed = startSeed();
        try (Quorate store = openLearner();
                Subscription watch = watch(store, new ConcurrentLinkedQueue<>());
                Subscription registration = store.register("instance", "d")) {
            Hold hold = store.lock("own");
            removeLearner(seed);
            get(gate.reached);
            int port = URI.create(url("d")).getPort();
            try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                gate.opened.complete(true);

                String[] cause = {"could not restart", String.valueOf(taken.getLocalPort()), "open the store again"};
                assertThatThrownBy(() -> get(watch.ended())).hasMessageContainingAll(cause);
                assertThatThrownBy(() -> get(registration.ended())).hasMessageContainingAll(cause);
                assertThatThrownBy(() -> store.view("k/")).hasMessageContainingAll(cause);
                assertThatThrownBy(() -> store.put("k", "1"))
                        .isExactlyInstanceOf(QuorateException.class)
                        .hasMessageContainingAll(cause);
                get(hold.lost());
            }
        }
    }

    @Test
    void leavesTheRestartOfAnEmbeddedMemberToItsOwner() throws Exception {
        EmbeddedMember seed = startSeed();
        EmbeddedMember learner = start("d").get();

        removeLearner(seed);

        assertThat(get(learner.failure())).isInstanceOf(MemberRemovedException.class);
    }
}
