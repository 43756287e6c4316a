/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Change;
import dev.quorate.CompactedException;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.QuorateException;
import dev.quorate.Txn;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.View;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.seed.TestSeed;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TestClusterTest {
    private static Quorate patient(TestCluster cluster) {
        return cluster.client(TestClusterTest::patient);
    }

    private static QuorateBuilder patient(QuorateBuilder options) {
        return options.timeLimit(Waits.LIMIT).ttl(Duration.ofHours(1));
    }

    /** A machine that stalls for a second causes an election, which may leave the outcome of a write open. */
    private static long put(Quorate store, String key, String value) {
        return Waits.until("a write", () -> {
            try {
                return Optional.of(store.put(key, value));
            } catch (UnknownOutcomeException e) {
                return Optional.empty();
            }
        });
    }

    @Test
    void losesOneResponseToAWriteOfThePrefix() {
        try (TestCluster cluster = TestCluster.start(1)) {
            Quorate store = patient(cluster);
            cluster.loseNextResponse("shop/");
            store.put("other", "1");
            assertThat(store.get("shop/count")).isEmpty();
            assertThat(cluster.lostResponses()).isZero();
            assertThatThrownBy(() -> store.put("shop/count", "1"))
                    .isInstanceOfSatisfying(
                            UnknownOutcomeException.class,
                            lost -> assertThat(lost.mayPass()).isTrue());

            cluster.loseNextResponse("shop/");
            cluster.loseNextResponse("shop/");
            store.namespace("shop/")
                    .update(
                            "count",
                            "receipt",
                            Duration.ofHours(1),
                            now -> now.orElseThrow().text() + "1");
            assertThat(store.get("shop/count").orElseThrow().text()).isEqualTo("11");

            cluster.loseNextResponse("shop/");
            Quorate local = cluster.members().get(0).client(TestClusterTest::patient);
            assertThatThrownBy(() -> local.deletePrefix("")).isInstanceOf(UnknownOutcomeException.class);
            assertThat(store.list("")).isEmpty();
            assertThat(cluster.lostResponses()).isEqualTo(4);
        }
    }

    @Test
    void movesAClientWithItsViewAndHoldToTheMajority() throws InterruptedException {
        try (TestCluster cluster = TestCluster.start(3)) {
            Quorate store = patient(cluster);
            View view = store.view("key");
            Hold hold = store.lock("lock");
            TestMember first = cluster.awaitLeader();

            cluster.isolate(first);
            view.await(put(store, "key", "1"));
            TestMember second = cluster.awaitLeader();
            assertThat(second).isNotSameAs(first);
            Quorate cutOff = first.client(options -> options.timeLimit(Duration.ofMillis(100)));
            assertThatThrownBy(() -> cutOff.get("key")).isInstanceOf(QuorateException.class);

            cluster.heal();
            cluster.stop(second);
            view.await(put(store, "key", "2"));
            assertThat(view.snapshot().get("key").orElseThrow().text()).isEqualTo("2");
            assertThat(hold.isHeld()).isTrue();
            assertThat(store.list("lock/")).hasSize(1);
        }
    }

    @Test
    void aMemberWithoutAMajorityDoesNotConfirmTheGuardOfALostHold() throws InterruptedException {
        try (TestCluster cluster = TestCluster.start(3)) {
            Quorate store = patient(cluster);
            Hold hold = store.lock("lock");
            TestMember leader = cluster.awaitLeader();
            Txn.Result held = leader.client(TestClusterTest::patient)
                    .txn()
                    .when(hold.guard())
                    .commit();
            assertThat(held.succeeded()).isTrue();

            cluster.isolate(leader);
            put(store, "key", "1");
            cluster.expire(hold);

            Txn.Result lost = store.txn().when(hold.guard()).commit();
            assertThat(lost.succeeded()).isFalse();
            assertThat(lost.response().responses()).isEmpty();
            Quorate cutOff = leader.client(options -> options.timeLimit(Duration.ofMillis(300)));
            assertThatThrownBy(cutOff.txn().when(hold.guard())::commit).isInstanceOf(QuorateException.class);
        }
    }

    @Test
    void startsWithTheCurrentClusterVersion() {
        try (TestCluster cluster = TestCluster.start(5)) {
            Services services = cluster.client().services();

            assertThat(Waits.until(
                            "a version",
                            () -> Optional.of(services.health().clusterVersion())
                                    .filter(text -> text.matches("\\d.*"))))
                    .startsWith("3.7");
        }
    }

    @Test
    void continuesTheClientOfAMemberAfterItsRestart() throws InterruptedException {
        try (TestCluster cluster = TestCluster.start(1)) {
            TestMember member = cluster.members().get(0);
            Quorate store = member.client(TestClusterTest::patient);
            BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
            store.watch("", changes::addAll);
            store.put("before", "");

            cluster.stop(member);
            Quorate hasty = member.client(options -> options.timeLimit(Duration.ofMillis(50)));
            assertThatThrownBy(() -> hasty.put("never", "")).isInstanceOf(QuorateException.class);
            cluster.restart(member);
            store.put("after", "");

            assertThat(List.of(changes.take().key(), changes.take().key())).containsExactly("before", "after");
        }
    }

    @Test
    void sendsASnapshotToAMemberThatIsFarBehind() {
        try (TestCluster cluster = TestCluster.builder()
                .members(3)
                .setting("snapshot-count", "5")
                .setting("snapshot-catchup-entries", "1")
                .start()) {
            TestMember behind = cluster.members().get(0);
            cluster.stop(behind);
            Quorate store = patient(cluster);
            IntStream.range(0, 50).forEach(i -> put(store, "key" + i, ""));

            cluster.restart(behind);

            assertThat(behind.client(TestClusterTest::patient).list("key")).hasSize(50);
        }
    }

    @Test
    void faultsReachTheLocksOfABusyClient() throws InterruptedException {
        try (TestCluster cluster = TestCluster.start(1)) {
            Quorate store = patient(cluster).namespace("shop/");
            for (int i = 0; i < 10; i++) {
                store.lock("lock").close();
            }
            cluster.loseNextResponse("shop/lock");
            Hold hold = store.lock("lock");
            assertThat(cluster.lostResponses()).isEqualTo(1);
            cluster.expire(hold);
            assertThatThrownBy(hold::close).isInstanceOf(HoldLostException.class);
        }
    }

    @Test
    void expiresHoldsKeysAndLeases() throws InterruptedException {
        try (TestCluster cluster = TestCluster.start(1)) {
            Quorate store = patient(cluster);
            Hold other = store.lock("lock");
            Hold hold = store.namespace("shop/").lock("lock");
            cluster.expire(hold);
            hold.lost().toCompletableFuture().join();
            assertThat(store.list("")).hasSize(1);
            assertThatThrownBy(() -> cluster.expire(hold)).hasMessageContaining("has ended already");

            cluster.expire(store.list("").findFirst().orElseThrow().key());
            other.lost().toCompletableFuture().join();

            long lease = store.services()
                    .leases()
                    .grant(new LeaseGrantRequest(3600, 3600))
                    .join()
                    .id();
            cluster.expire(lease);
            assertThatThrownBy(() -> cluster.expire(lease)).hasMessage("the lease e10 does not exist");
        }
    }

    @Test
    void compactsAllButTheCurrentRevision() {
        try (TestCluster cluster = TestCluster.start(1)) {
            Quorate store = patient(cluster);
            assertThat(cluster.compact()).isEqualTo(1);
            long old = store.put("key", "1");
            long current = store.put("key", "2");

            assertThat(List.of(cluster.compact(), cluster.compact())).containsOnly(current);

            assertThatThrownBy(() -> store.watch("", old, changes -> {})
                            .ended()
                            .toCompletableFuture()
                            .join())
                    .satisfies(failure ->
                            assertThat(EtcdException.causeOf(failure)).isInstanceOf(CompactedException.class));
        }
    }

    @Test
    void answersATaskThatUsesItWhileItCloses() throws InterruptedException {
        CountDownLatch leading = new CountDownLatch(1);
        CompletableFuture<String> seen = new CompletableFuture<>();
        try (TestCluster cluster = TestCluster.start(1)) {
            patient(cluster).lead("leader", "", hold -> {
                try {
                    leading.countDown();
                    new CountDownLatch(1).await();
                } finally {
                    seen.complete(catchThrowable(cluster::compact).getMessage() + ", running: "
                            + cluster.members().get(0).isRunning());
                }
            });
            leading.await();
        }

        assertThat(seen).isCompletedWithValue("the cluster is closed, running: true");
    }

    @Test
    void explainsMisuse() {
        assertThatThrownBy(() -> TestCluster.start(0)).hasMessage("a cluster has 1 to 9 members, not 0");
        assertThatThrownBy(() -> TestCluster.builder().user("a", "")).hasMessageContaining("a password");
        assertThatThrownBy(() -> TestCluster.builder().user("a", "1").user("a", "2"))
                .hasMessageContaining("twice");
        assertThatThrownBy(() -> TestCluster.builder().user("root", "1", "a/"))
                .hasMessageContaining("cannot have a prefix");
        assertThatThrownBy(() -> TestCluster.builder().setting("colour", "red").start())
                .hasMessageContaining("colour");
        assertThatThrownBy(() -> TestCluster.builder().setting("data-dir", "x").start())
                .hasMessageContaining("sets data-dir itself");
        TestCluster cluster = TestCluster.start(2);
        try (cluster;
                TestCluster other = TestCluster.start(1)) {
            TestMember member = cluster.members().get(0);
            put(patient(cluster), "plain", "");
            assertThatThrownBy(() -> cluster.expire("plain")).hasMessage("the key plain has no lease");
            assertThatThrownBy(() -> cluster.expire("none")).hasMessage("the key none does not exist");
            assertThatThrownBy(cluster::endpoints).hasMessageContaining("@Endpoint");
            assertThatThrownBy(cluster::certificate).hasMessageContaining("tls = true");
            assertThatThrownBy(() -> other.stop(member)).hasMessage("m0 is a member of another cluster");
            assertThatThrownBy(() -> other.isolate(other.awaitLeader())).hasMessageContaining("@Members(3)");
            cluster.stop(member);
            assertThatThrownBy(() -> cluster.stop(member)).hasMessage("m0 is stopped already");
            assertThatThrownBy(cluster::awaitLeader)
                    .hasMessageContaining("no majority")
                    .hasMessageContaining("[m1]");
        }
        assertThatThrownBy(cluster::client).hasMessage("the cluster is closed");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    @Tag("slow")
    void keepsAcknowledgedWritesThroughAnyFaults(int size) throws InterruptedException {
        Random random = TestSeed.random();
        try (TestCluster cluster = TestCluster.start(size)) {
            Quorate store = patient(cluster);
            View view = store.view("");
            Faults faults = new Faults(cluster);
            Map<String, String> acknowledged = new TreeMap<>();
            long revision = 0;
            for (int step = 0; step < 25; step++) {
                faults.next(random);
                if (faults.majority().isEmpty()) {
                    assertThatThrownBy(cluster::awaitLeader).hasMessageContaining("no majority");
                } else {
                    assertThat(cluster.awaitLeader()).isIn(faults.majority());
                    assertThat(values(store.list(""))).as("step %d", step).isEqualTo(acknowledged);
                    String key = "key" + step;
                    revision = put(store, key, "value" + step);
                    acknowledged.put(key, "value" + step);
                }
            }
            cluster.heal();
            cluster.members().forEach(cluster::restart);

            for (TestMember member : cluster.members()) {
                assertThat(values(member.client(TestClusterTest::patient).list("")))
                        .as(member.name())
                        .isEqualTo(acknowledged);
            }
            view.await(revision);
            assertThat(acknowledged)
                    .hasSizeGreaterThan(5)
                    .allSatisfy(
                            (key, value) -> assertThat(view.snapshot().get(key).map(Entry::text))
                                    .contains(value));
        }
    }

    private static Map<String, String> values(Stream<Entry> entries) {
        return entries.collect(Collectors.toMap(Entry::key, Entry::text));
    }

    /** Causes faults, and knows which members they leave connected. */
    private static final class Faults {
        private final TestCluster cluster;
        private final Set<TestMember> stopped = new HashSet<>();
        private final Map<TestMember, String> sides = new HashMap<>();
        private int cuts;

        Faults(TestCluster cluster) {
            this.cluster = cluster;
        }

        void next(Random random) {
            List<TestMember> members = cluster.members();
            TestMember member = members.get(random.nextInt(members.size()));
            TestMember other = members.get(random.nextInt(members.size()));
            int kind = random.nextInt(6);
            if (kind == 0 && stopped.add(member)) {
                cluster.stop(member);
            } else if (kind == 1 || kind == 2) {
                cluster.isolate(member, other);
                String cut = " " + cuts++;
                Stream.of(member, other).distinct().forEach(each -> sides.merge(each, cut, String::concat));
            } else if (kind == 3 || kind == 4) {
                cluster.heal();
                sides.clear();
            } else {
                TestMember chosen =
                        members.stream().filter(stopped::contains).findFirst().orElse(member);
                cluster.restart(chosen);
                stopped.remove(chosen);
            }
        }

        List<TestMember> majority() {
            return cluster.members().stream()
                    .filter(member -> !stopped.contains(member))
                    .collect(Collectors.groupingBy(member -> sides.getOrDefault(member, "")))
                    .values()
                    .stream()
                    .filter(side -> side.size() > cluster.members().size() / 2)
                    .findFirst()
                    .orElse(List.of());
        }
    }
}
