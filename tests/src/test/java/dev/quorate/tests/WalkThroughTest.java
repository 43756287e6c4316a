/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Change;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.LeaderTask;
import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.Member;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.migration.CopyRun;
import dev.quorate.tests.migration.MockSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A tour of the product on one cluster of three members. They run in this JVM, and clients and peers reach them through
 * ports of 127.0.0.1. Two applications, Alice and Bob, use the Java library over gRPC, each through another member. The
 * operator uses {@code quoratectl}.
 *
 * <p>Each step also runs alone. Authentication comes last, because it locks out Alice and Bob.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("try") // a subscription works in the background until its block ends
class WalkThroughTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    static Path work;

    private final List<EmbeddedMember> members = new ArrayList<>();
    private String initialCluster;
    private Quorate alice;
    private Quorate bob;

    @BeforeAll
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void startThreeMembers() {
        List<String> names = List.of("m1", "m2", "m3");
        initialCluster = names.stream().map(name -> name + "=" + freeUrl()).collect(Collectors.joining(","));
        for (String name : names) {
            members.add(member(name).initialCluster(initialCluster).launch());
        }
        members.forEach(member -> member.ready().join());
        alice = client(members.get(0)).open();
        bob = client(members.get(1)).open();
    }

    @AfterAll
    void stopClientsAndMembers() {
        try (Quorate first = alice;
                Quorate second = bob) {
            // The clients close first, while the cluster can still revoke their leases.
        } finally {
            members.forEach(EmbeddedMember::close);
        }
    }

    @Test
    @Order(1)
    void keysAreVisibleOnEveryMember() {
        long revision = alice.put("fruit/apple", "red");
        alice.put("fruit/banana", "yellow");

        assertThat(bob.get("fruit/apple").map(Entry::text)).contains("red");
        assertThat(bob.get("fruit/apple").map(Entry::revision)).contains(revision);
        assertThat(bob.list("fruit/").map(Entry::key)).containsExactly("fruit/apple", "fruit/banana");
        assertThat(quoratectl("get fruit/banana")).isEqualTo("fruit/banana\nyellow\n");

        assertThat(bob.deletePrefix("fruit/")).isEqualTo(2);
        assertThat(alice.get("fruit/apple")).isEmpty();
    }

    @Test
    @Order(2)
    void transactionWritesOnlyIfItsConditionHolds() {
        Txn.Result first = alice.txn()
                .when(Txn.absent("seat/12"))
                .then(Txn.put("seat/12", "alice"), Txn.put("ticket/alice", "12"))
                .commit();
        Txn.Result second = bob.txn()
                .when(Txn.absent("seat/12"))
                .then(Txn.put("seat/12", "bob"), Txn.put("ticket/bob", "12"))
                .otherwise(Txn.get("seat/12"))
                .commit();

        assertThat(first.succeeded()).isTrue();
        assertThat(second.succeeded()).isFalse();
        assertThat(second.get(0).map(Entry::text)).contains("alice");
        assertThat(bob.list("ticket/").map(Entry::key)).containsExactly("ticket/alice");
    }

    @Test
    @Order(3)
    void watchDeliversPastAndNewChangesInOrder() throws InterruptedException {
        long start = alice.put("config/level", "info");
        BlockingQueue<Change> changes = new LinkedBlockingQueue<>();

        try (Subscription watch = bob.watch("config/", start, changes::addAll)) {
            alice.put("config/level", "debug");
            alice.delete("config/level");

            assertThat(changes.take().text()).isEqualTo("info");
            assertThat(changes.take().text()).isEqualTo("debug");
            assertThat(changes.take().deleted()).isTrue();
        }
    }

    @Test
    @Order(4)
    void keyEndsWithItsLease() {
        Leases leases = alice.services().leases();
        long lease = leases.grant(new LeaseGrantRequest(600, 0)).join().id();
        alice.txn().then(Txn.put("session/revoked", "up").withLease(lease)).commit();
        assertThat(leases.keepAlive(lease).join().ttlSeconds()).isEqualTo(600);
        assertThat(bob.get("session/revoked")).isPresent();

        leases.revoke(lease).join();
        assertThat(bob.get("session/revoked")).isEmpty();

        alice.put("session/expiring", "up", Duration.ofSeconds(2));
        Conditions.retry("the expiry of the key", () -> bob.get("session/expiring"), Optional::isEmpty);
    }

    @Test
    @Order(5)
    void lockHasOneHolderAndFencesTheFormerOne() throws InterruptedException {
        Hold former = alice.lock("printer");
        assertThat(bob.tryLock("printer", Duration.ZERO)).isEmpty();
        former.close();

        try (Hold current = bob.lock("printer")) {
            Txn allowed = bob.txn().when(current.guard()).then(Txn.put("page", "bob"));
            Txn tooLate = alice.txn().when(former.guard()).then(Txn.put("page", "alice"));

            assertThat(allowed.commit().succeeded()).isTrue();
            assertThat(tooLate.commit().succeeded()).isFalse();
        }
    }

    @Test
    @Order(6)
    void electionPassesToTheNextCandidate() {
        LeaderTask untilInterrupted = hold -> new CountDownLatch(1).await();
        Subscription first = alice.lead("scheduler", "alice", untilInterrupted);
        awaitLeader("scheduler", "alice");

        try (Subscription second = bob.lead("scheduler", "bob", untilInterrupted)) {
            Conditions.retry("both candidates", () -> bob.list("scheduler/").count(), count -> count == 2);
            assertThat(bob.leader("scheduler").map(Entry::text)).contains("alice");

            first.close();
            awaitLeader("scheduler", "bob");
        }
    }

    @Test
    @Order(7)
    void snapshotRestoresTheKeysAsTheyWereSaved() {
        alice.put("report", "saved");
        quoratectl("get report"); // a snapshot is local to its member, which has the write after this read
        quoratectl("snapshot save DIR/backup.db");
        alice.put("report", "changed later");

        quoratectl("snapshot restore DIR/backup.db --data-dir=DIR/restored");

        try (EmbeddedMember restored = member("restored").start();
                Quorate reader = client(restored).open()) {
            assertThat(reader.get("report").map(Entry::text)).contains("saved");
        }
    }

    @Test
    @Order(8)
    void migrationCopiesAndFollowsTheKeysOfEtcdV2() {
        try (MockSource etcdV2 = new MockSource("a1")) {
            etcdV2.set("/legacy/host", "db1");

            CopyRun migration = CopyRun.start(url(members.get(2)), etcdV2.url(), "--prefix=/legacy");
            assertThat(migration.awaitFollowing()).as(migration::output).isTrue();
            etcdV2.set("/legacy/port", "5432");
            assertThat(migration.stop()).as(migration::output).isZero();
        }

        assertThat(alice.list("/legacy/").map(entry -> entry.key() + "=" + entry.text()))
                .containsExactly("/legacy/host=db1", "/legacy/port=5432");
    }

    @Test
    @Order(9)
    void memberJoinsAsLearnerIsPromotedAndRemoved() {
        alice.put("history", "before m4");
        Cluster cluster = alice.services().cluster();
        String peerUrl = freeUrl();

        // As in etcd, the membership changes only after the members have been connected for five seconds.
        long id = retryAfter(EtcdError.UNHEALTHY, () -> cluster.memberAdd(List.of(peerUrl), true))
                .member()
                .id();
        members.forEach(member -> member.cluster().memberList(true).join()); // m4 may ask any of them

        try (EmbeddedMember fourth = member("m4")
                        .initialCluster(initialCluster + ",m4=" + peerUrl)
                        .joinExisting()
                        .start();
                Quorate reader = client(fourth).open()) {
            retryAfter(EtcdError.LEARNER_NOT_READY, () -> cluster.memberPromote(id));
            assertThat(voters()).containsExactlyInAnyOrder("m1", "m2", "m3", "m4");
            assertThat(reader.get("history").map(Entry::text)).contains("before m4");

            retryAfter(EtcdError.UNHEALTHY, () -> cluster.memberRemove(id));
            assertThat(voters()).containsExactlyInAnyOrder("m1", "m2", "m3");
        }
    }

    @Test
    @Order(10)
    void authenticationLimitsAUserToTheKeysOfItsRole() {
        quoratectl("user add root:root-password");
        quoratectl("user grant-role root root");
        quoratectl("role add shop");
        quoratectl("role grant-permission shop readwrite shop/ --prefix");
        quoratectl("user add carol:carol-password");
        quoratectl("user grant-role carol shop");
        quoratectl("auth enable");

        try (Quorate carol =
                client(members.get(0)).user("carol", "carol-password").open()) {
            carol.put("shop/open", "yes");
            assertThat(carol.get("shop/open")).isPresent();
            assertThatThrownBy(() -> carol.put("bank/open", "yes")).hasMessageContaining("permission denied");
        }
        assertThatThrownBy(() -> alice.get("shop/open")).hasMessageContaining("user name is empty");
    }

    /** Configures a member on a free client port. Without fsync, a slow disk cannot cause an election. */
    private static EmbeddedMember.Builder member(String name) {
        return EmbeddedMember.on(work.resolve(name))
                .name(name)
                .listen("http://127.0.0.1:0")
                .settings(Map.of("unsafe-no-fsync", "true", "bcrypt-cost", "4"));
    }

    private static QuorateBuilder client(EmbeddedMember member) {
        return Quorate.builder(url(member)).timeLimit(PATIENCE).ttl(PATIENCE);
    }

    private static String url(EmbeddedMember member) {
        return member.clientUrls().get(0);
    }

    private static String freeUrl() {
        return "http://127.0.0.1:" + FreePort.next();
    }

    /** Runs a command that must succeed against the third member, and returns its output. DIR is the work folder. */
    private String quoratectl(String command) {
        String flags = " --endpoints=" + url(members.get(2)) + " --dial-timeout=1m --command-timeout=1m";
        String result = new CommandLines(() -> {}).run("quoratectl " + command + flags, work);
        assertThat(result).as("exit code and output of " + command).startsWith("0 ");
        return result.substring(2);
    }

    private void awaitLeader(String election, String name) {
        Conditions.retry(
                "the lead of " + name, () -> alice.leader(election).map(Entry::text), Optional.of(name)::equals);
    }

    private List<String> voters() {
        return bob.services().cluster().memberList(true).join().members().stream()
                .filter(member -> !member.learner())
                .map(Member::name)
                .toList();
    }

    /** Repeats a call while the cluster refuses it with an error that passes. */
    private static <T> T retryAfter(EtcdError error, Supplier<CompletableFuture<T>> call) {
        Conditions.Attempt<Optional<T>> attempt = () -> {
            try {
                return Optional.of(call.get().join());
            } catch (RuntimeException e) {
                if (EtcdException.causeOf(e) instanceof EtcdException refusal && refusal.is(error)) {
                    return Optional.empty();
                }
                throw e;
            }
        };
        return Conditions.retry("the end of " + error, attempt, Optional::isPresent)
                .orElseThrow();
    }
}
