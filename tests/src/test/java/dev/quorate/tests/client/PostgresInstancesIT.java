/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.failureOf;
import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Change;
import dev.quorate.CompactedException;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.tests.harness.Instances;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three instances of the distribution serve one store in PostgreSQL. In the inherited tests, each use of
 * {@link #services} goes to the next instance. The tests with faults come last, since all share the instances.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PostgresInstancesIT extends ServicesContract {
    private static final List<String> ENGINES = List.of("memory", "memory", "rocksdb");

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<RemoteServices> connections = new ArrayList<>();
    private final AtomicInteger turn = new AtomicInteger();
    private @Nullable TestPostgres postgres;
    private TestPostgres.@Nullable Database database;
    private @Nullable Instances instances;

    @BeforeAll
    void start(@TempDir Path work) throws Exception {
        postgres = TestPostgres.newest();
        database = postgres.createDatabase();
        instances = Instances.start(Instances.commands(database.url(), work, ENGINES).stream()
                .map(command -> command.flags("--quota-backend-bytes=" + (16 << 20))
                        .javaOptions("-Dquorate.database.snapshot-bytes=65536"))
                .toList());
        for (String endpoint : instances.endpoints()) {
            connections.add(ChannelKind.GRPC_JAVA.client(List.of(endpoint), RemoteSettings.defaults()));
        }
    }

    @AfterEach
    void closeClients() throws Exception {
        while (!opened.isEmpty()) {
            opened.remove(0).close();
        }
    }

    @AfterAll
    void stop() throws Exception {
        connections.forEach(RemoteServices::close);
        if (instances != null) {
            instances.close();
        }
        if (postgres != null) {
            postgres.close();
        }
    }

    private Instances instances() {
        return Objects.requireNonNull(instances);
    }

    private int next() {
        return turn.getAndIncrement() % ENGINES.size();
    }

    @Override
    Services services() {
        return connections.get(next());
    }

    @Override
    Services as(String user) {
        RemoteServices client = ChannelKind.GRPC_JAVA.client(
                List.of(instances().get(next()).endpoint()),
                RemoteSettings.defaults().withUser(user, PASSWORD));
        opened.add(client);
        return client;
    }

    @Override
    int memberCount() {
        return ENGINES.size();
    }

    @Override
    void catchUp() {
        instances().catchUp();
    }

    @Override
    void refusesAdministration() {
        long other = get(services().maintenance().status()).header().memberId();
        Cluster cluster = services().cluster();
        List<String> urls = List.of("http://127.0.0.1:1");
        for (CompletableFuture<?> call : List.of(
                cluster.memberAdd(urls, false),
                cluster.memberAdd(urls, true),
                cluster.memberUpdate(other, urls),
                cluster.memberPromote(other),
                cluster.memberRemove(other),
                services().maintenance().moveLeader(other),
                services().maintenance().downgrade(DowngradeAction.ENABLE, "3.6"))) {
            EtcdException failure = failureOf(call);
            assertThat(failure).hasMessageContaining("database");
            assertThat(failure.code().name()).isEqualTo("FAILED_PRECONDITION");
        }
        assertThat(get(cluster.memberList(true)).members()).hasSize(memberCount());
    }

    /** Opens a client of one instance. Its locks outlast the test. */
    private Quorate on(int instance) {
        Quorate client = Quorate.builder(connections.get(instance))
                .ttl(Duration.ofMinutes(10))
                .timeLimit(Results.PATIENCE)
                .open();
        opened.add(client);
        return client;
    }

    private long putWithLease(int instance, String key, long ttlSeconds) {
        Quorate client = on(instance);
        long lease = get(client.services().leases().grant(new LeaseGrantRequest(ttlSeconds, 0)))
                .id();
        client.txn().then(Txn.put(key, "").withLease(lease)).commit();
        return lease;
    }

    private void requireEqualHashes() {
        long revision = on(0).put("hashed", "");
        catchUp();
        assertThat(connections.stream()
                        .map(each -> get(each.maintenance().hashKv(revision)).hash())
                        .distinct())
                .hasSize(1);
    }

    @Test
    void losesNoUpdateUnderALockOrInATransaction() throws Exception {
        List<Callable<Boolean>> writers = new ArrayList<>();
        for (Quorate client : List.of(on(0), on(1), on(2))) {
            writers.add(() -> {
                for (int i = 0; i < 10; i++) {
                    client.update("count/txn", PostgresInstancesIT::longer);
                    Hold hold = client.lock("count/lock");
                    client.put("count/locked", longer(client.get("count/locked")));
                    hold.close();
                }
                return true;
            });
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        opened.add(threads::shutdownNow);
        threads.invokeAll(writers).forEach(Results::get);

        assertThat(on(0).list("count/").map(entry -> entry.text().length())).containsExactly(30, 30);
    }

    private static String longer(Optional<Entry> entry) {
        return entry.map(Entry::text).orElse("") + "x";
    }

    @Test
    void letsTheRenewalsOfOneStreamShareCommits() {
        long lease = putWithLease(0, "renewed", 600);
        String lastRow = "SELECT max(n) FROM quorate.log";
        long before = Long.parseLong(Objects.requireNonNull(database).sql(lastRow));
        var renewals = LongStream.range(0, 400)
                .mapToObj(n -> connections.get(0).leases().keepAlive(lease ^ n))
                .toList();
        for (int n = 0; n < renewals.size(); n++) {
            assertThat(get(renewals.get(n)).id()).isEqualTo(lease ^ n);
        }
        assertThat(get(renewals.get(0)).ttlSeconds()).isEqualTo(600);
        assertThat(Long.parseLong(database.sql(lastRow)) - before).isLessThan(renewals.size());
    }

    @Test
    void electsAcrossInstances() {
        Bytes name = Bytes.utf8("vote");
        var first = get(connections.get(0).elections().campaign(name, putWithLease(2, "voter0", 600), name));
        var rival = connections.get(1).elections().campaign(name, putWithLease(0, "voter1", 600), name);
        Quorate third = on(2);
        Conditions.await("the second candidate", () -> third.list("vote/").count() == 2);
        assertThat(rival).isNotDone();

        get(third.services().elections().resign(first.leader()));
        assertThat(get(rival).leader().key())
                .isEqualTo(third.leader(name).orElseThrow().keyBytes());
    }

    @Test
    void servesTheGatewayAndTheConsole() throws Exception {
        assertThat(instances()
                        .request(0, "/v3/kv/put", "{\"key\":\"Z2F0ZQ==\",\"value\":\"d2F5\"}")
                        .statusCode())
                .isEqualTo(200);
        String revision = Long.toString(on(1).get("gate").orElseThrow().revision());

        assertThat(revision).hasSize(14);
        assertThat(instances()
                        .request(2, "/v3/kv/range", "{\"key\":\"Z2F0ZQ==\",\"revision\":" + revision + "}")
                        .body())
                .contains("\"mod_revision\":\"" + revision + "\"", "d2F5");
        assertThat(instances().request(1, "/console/", "").body()).contains("<title>");
        assertThat(instances().request(1, "/console/members", "").body()).contains(Long.toHexString(memberId(1)));
        assertThat(instances().request(1, "/health", "").body()).contains("\"health\":\"true\"");
    }

    private long memberId(int instance) {
        return get(connections.get(instance).maintenance().status()).header().memberId();
    }

    @Test
    void savesASnapshotThatRealEtcdServes(@TempDir Path work) throws Exception {
        String etcdutl = TestPrograms.etcdProgramOrSkip("etcdutl").toString();
        long lease = putWithLease(2, "saved", 600);
        Entry saved = on(1).get("saved").orElseThrow();
        String file = work.resolve("snapshot.db").toString();
        Program save = instances().get(1).etcdctl("snapshot", "save", file);
        assertThat(save.exitCode()).as(save.err()).isZero();
        Program restore =
                Program.run(List.of(etcdutl, "snapshot", "restore", file, "--data-dir=" + work.resolve("data")));
        assertThat(restore.exitCode()).as(restore.err()).isZero();

        try (ServerProcess etcd = ServerCommand.of(TestPrograms.etcdProgramOrSkip("etcd"), work)
                        .start();
                Quorate restored = Quorate.open(ServerCommand.url(etcd.port()))) {
            assertThat(restored.get("saved")).hasValue(saved);
            assertThat(get(restored.services().leases().timeToLive(lease, true)).keys())
                    .containsExactly(saved.keyBytes());
            assertThat(restored.put("later", "")).isGreaterThan(saved.revision());
        }
    }

    /** Follows the inherited test of users, which expects that there are none. */
    @Test
    @Order(Order.DEFAULT + 1)
    void acceptsATokenOnEachInstanceUntilThePasswordChanges() throws Exception {
        Auth auth = services().auth();
        for (String user : get(auth.userList()).names()) {
            get(auth.userDelete(user));
        }
        get(auth.userAdd(AuthUserAddRequest.of("root", PASSWORD)));
        get(auth.userGrantRole("root", "root"));
        get(auth.enable());
        Auth root = as("root").auth();
        try {
            String token = "--auth-jwt-token="
                    + get(auth.authenticate("root", PASSWORD)).token();
            for (int i = 0; i < memberCount(); i++) {
                assertThat(instances().get(i).etcdctl(token, "put", "token", "").out())
                        .isEqualTo("OK\n");
            }
            get(root.userChangePassword(AuthUserChangePasswordRequest.of("root", PASSWORD)));
            catchUp();
            for (int i = 0; i < memberCount(); i++) {
                assertThat(instances().get(i).etcdctl(token, "get", "token").err())
                        .contains("invalid auth token");
            }
        } finally {
            get(root.disable());
            catchUp();
        }
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void keepsKeysLocksAndWatchesWhenTheDatabaseRestarts() throws Exception {
        Quorate writer = on(0);
        Hold hold = on(1).lock("restart-lock");
        long before = writer.put("restart/a", "1");
        BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
        on(2).watch("restart/", before, changes::addAll);
        View view = on(2).view("restart/");
        assertThat(take(changes).revision()).isEqualTo(before);

        TestPostgres server = Objects.requireNonNull(postgres);
        server.crash();
        server.start();
        catchUp();

        long after = writer.put("restart/b", "2");
        assertThat(after).isGreaterThan(before + 1);
        assertThat(take(changes).revision()).isEqualTo(after);
        on(1).watch("restart/", before, changes::addAll);
        assertThat(List.of(take(changes), take(changes))).map(Change::revision).containsExactly(before, after);
        assertThat(view.await(after).get("restart/b")).isPresent();
        assertThat(writer.get("restart/a").map(Entry::revision)).hasValue(before);
        assertThat(writer.tryLock("restart-lock", Duration.ZERO)).isEmpty();
        assertThat(hold.isHeld()).isTrue();
        hold.close();
        assertThat(writer.lock("restart-lock").token()).isGreaterThan(after);
        requireEqualHashes();
    }

    /** Follows the test of tokens, which adds the user root. */
    @Test
    @Order(Order.DEFAULT + 2)
    void endsTheWatchesOfAllInstancesWhenRootDiscardsTheHistory() throws Exception {
        Auth auth = services().auth();
        get(auth.userAdd(AuthUserAddRequest.of("guest", PASSWORD)));
        long before = on(0).put("discarded", "kept");
        get(auth.enable());
        try {
            catchUp();
            BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
            List<Subscription> watches = new ArrayList<>();
            for (int i = 0; i < memberCount(); i++) {
                Quorate client =
                        Quorate.builder(as("root")).timeLimit(Results.PATIENCE).open();
                opened.add(0, client);
                watches.add(client.watch("discarded", before, changes::addAll));
                assertThat(take(changes).revision()).isEqualTo(before);
            }
            assertThat(discardHistory("guest").err()).contains("permission denied");
            assertThat(watches)
                    .noneMatch(watch -> watch.ended().toCompletableFuture().isDone());

            Program discard = discardHistory("root");
            assertThat(discard.exitCode()).as(discard.err()).isZero();
            for (Subscription watch : watches) {
                assertThatThrownBy(() -> get(watch.ended().toCompletableFuture()))
                        .cause()
                        .hasCauseInstanceOf(CompactedException.class);
            }
        } finally {
            get(as("root").auth().disable());
            catchUp();
        }
        assertThat(on(1).get("discarded").map(Entry::revision)).hasValue(before);
        requireEqualHashes();
    }

    private Program discardHistory(String user) throws Exception {
        return Program.run(List.of(
                TestPrograms.quorate().resolveSibling("../bin/quoratectl").toString(),
                "discard-history",
                "--endpoints=" + instances().get(0).endpoint(),
                "--user=" + user + ":" + PASSWORD,
                "--dial-timeout=60s",
                "--command-timeout=60s"));
    }

    /** Fills the store, because instances clear an alarm as soon as they have space. */
    @Test
    @Order(Order.DEFAULT + 3)
    @Override
    void refusesWritesDuringAnAlarm() {
        byte[] noise = new byte[1 << 20];
        TestSeed.random().nextBytes(noise);
        Bytes value = Bytes.wrap(noise);
        Predicate<String> fits = key -> {
            var put = services().kv().put(PutRequest.of(Bytes.utf8("full/" + key), value));
            boolean written = get(put.handle((response, failure) -> failure == null));
            assertThat(written || failureOf(put).is(EtcdError.NO_SPACE))
                    .as("%s", put)
                    .isTrue();
            catchUp();
            return written;
        };
        assertThat(IntStream.range(0, 32).allMatch(i -> fits.test("key" + i)))
                .as("twice the quota fits")
                .isFalse();
        for (Services each : connections) {
            Conditions.retry(
                    "the alarm",
                    () -> fits.test("more" + turn)
                            ? List.of()
                            : get(each.maintenance().status()).errors(),
                    errors -> errors.toString().contains("NOSPACE"));
        }

        on(0).deletePrefix("full/");
        Conditions.retry(
                "a write on each instance", () -> Stream.of("a", "b", "c").allMatch(fits), all -> all);
    }

    @Test
    @Order(Order.DEFAULT + 4)
    void goesOnWhenTheLeaderIsKilled() throws Exception {
        long leaderId = get(services().maintenance().status()).leader();
        int leader = IntStream.range(0, memberCount())
                .filter(i -> memberId(i) == leaderId)
                .findFirst()
                .orElseThrow();
        Quorate second = on((leader + 1) % memberCount());
        Quorate third = on((leader + 2) % memberCount());
        BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
        third.watch("kill/", second.put("kill", ""), changes::addAll);
        long renewed = putWithLease(leader, "kill/renewed", 5);
        long abandoned = putWithLease(leader, "kill/abandoned", 5);
        Bytes name = Bytes.utf8("kill-lock");
        get(connections.get(leader).locks().lock(name, abandoned));
        var waiter = third.services().locks().lock(name, renewed);

        instances().get(leader).kill();

        Conditions.retry(
                "the lock, once its holder's lease has expired",
                () -> get(second.services().leases().keepAlive(renewed)),
                any -> waiter.isDone());
        assertThat(get(waiter).key())
                .isEqualTo(second.holder(name).orElseThrow().keyBytes());
        long last = second.put("kill/last", "");
        assertThat(IntStream.range(0, 4)
                        .mapToObj(any -> take(changes))
                        .map(change -> (change.deleted() ? "-" : "+") + change.key()))
                .containsExactly("+kill/renewed", "+kill/abandoned", "-kill/abandoned", "+kill/last");

        instances().restart(leader);
        assertThat(on(leader).get("kill/last").map(Entry::revision)).hasValue(last);
        assertThat(memberId(leader)).isNotEqualTo(leaderId);
        requireEqualHashes();
    }
}
