/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Change;
import dev.quorate.CompactedException;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.View;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.soak.History.Line;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * An application on the Java library. It uses the same keys as the Go clients, and records its calls in the same way.
 */
final class JavaClients implements AutoCloseable {
    static final String ROOT = "/soak/";
    private static final String BANK = ROOT + "bank/";
    private static final String COUNT = ROOT + "count";
    private static final String DOOMED = ROOT + "doomed/";
    private static final Duration RECEIPT_TTL = Duration.ofMinutes(10); // longer than any outage
    private static final int RECEIPTS_KEPT = 50;
    private static final int ACCOUNTS = 5;
    private static final int TOTAL = 1000;

    private final Cluster cluster;
    private final Quorate store;
    private final History history;
    private final Scenario scenario;
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> new Thread(task, "client"));
    private final List<Future<?>> workers = new ArrayList<>();
    private final AtomicLong writes = new AtomicLong();
    private final Queue<Line> increments = new ConcurrentLinkedQueue<>(); // the successful ones
    private final Queue<String> receipts = new ConcurrentLinkedQueue<>(); // that no call will retry
    private final Queue<String> doomedKeys = new ConcurrentLinkedQueue<>();
    private final View view; // of a prefix in which no later event reveals a loss
    private volatile boolean draining; // the workers begin no further step
    private volatile boolean ending; // the counters also give up their retries
    private volatile long watched = 1;

    JavaClients(Cluster cluster, History history) {
        this.history = history;
        this.cluster = cluster;
        scenario = cluster.scenario;
        store = open(cluster, "app");
        view = persist("a view", () -> store.view(DOOMED));
    }

    private static Quorate open(Cluster cluster, String user) {
        QuorateBuilder builder = Quorate.builder(Cluster.endpoints(cluster.voters))
                .timeLimit(Duration.ofSeconds(4))
                .ttl(Duration.ofSeconds(3));
        if (cluster.scenario.mtls) {
            builder.trust(cluster.authorityFile()).identity(cluster.identity("client"), cluster.identity("client"));
        }
        return (cluster.scenario.auth ? builder.user(user, Cluster.PASSWORD) : builder).open();
    }

    /** Opens the accounts, which must precede all other clients, and starts the workers. */
    void start() {
        Txn opening = store.txn().when(Txn.absent(BANK + 0));
        for (int i = 0; i < ACCOUNTS; i++) {
            opening = opening.then(Txn.put(BANK + i, String.valueOf(TOTAL / ACCOUNTS)));
        }
        Txn open = opening;
        Conditions.retry(
                "the accounts", () -> call(new Line("java-bank", "open"), line -> open.commit()), done -> done);
        repeat("java-register-1", 160, this::register);
        repeat("java-register-2", 160, this::register);
        repeat("java-bank", 800, this::bank);
        repeat("java-count-1", 1000, this::count);
        repeat("java-count-2", 1000, this::count);
        repeat("java-lease", 2000, this::lease);
        repeat("java-lock", 1000, this::lock);
        repeat("java-watch", 500, this::watch);
    }

    private interface Step {
        void run(String client, SplittableRandom random) throws InterruptedException;
    }

    private interface Call {
        void run(Line line) throws InterruptedException;
    }

    private void repeat(String client, int pauseMillisMax, Step step) {
        SplittableRandom random = scenario.random(client);
        workers.add(threads.submit(() -> {
            while (!draining) {
                step.run(client, random);
                Conditions.pause(Duration.ofMillis(random.nextInt(pauseMillisMax * scenario.pace)));
            }
            return null;
        }));
    }

    /** Takes the library at its word: only an {@link UnknownOutcomeException} may have changed something. */
    private boolean call(Line line, Call call) throws InterruptedException {
        try {
            call.run(line);
        } catch (QuorateException e) {
            line.outcome = e instanceof UnknownOutcomeException ? "unknown" : "failed";
            line.error = e.getMessage();
        }
        history.add(line);
        return line.outcome.equals("ok");
    }

    private Line write(String client, String kind, String key) {
        Line line = new Line(client, kind);
        line.key = key;
        line.value = client + "#" + writes.incrementAndGet();
        return line;
    }

    private static Txn putting(Txn txn, Line line) {
        return txn.then(Txn.put(Objects.requireNonNull(line.key), Objects.requireNonNull(line.value)));
    }

    private static void commit(Txn txn, Line line) {
        Txn.Result result = txn.commit();
        line.revision = result.revision();
        line.outcome = result.succeeded() ? "ok" : "failed";
    }

    private static void read(Txn txn, Line line) {
        Txn.Result result = txn.commit();
        line.seen = result.get(0).map(Entry::text).orElse(null);
        line.revision = result.revision();
    }

    private void register(String client, SplittableRandom random) throws InterruptedException {
        String key = ROOT + "register/" + System.nanoTime() / TimeUnit.SECONDS.toNanos(30) + "/" + random.nextInt(3);
        Line get = new Line(client, "get");
        get.key = key;
        call(get, line -> read(store.txn().then(Txn.get(key)), line));
        int choice = random.nextInt(4);
        if (choice == 0) {
            call(write(client, "put", key), line -> line.revision = store.put(key, Objects.requireNonNull(line.value)));
        } else if (choice == 1) {
            Line swap = write(client, "swap", key);
            swap.expected = get.seen;
            Txn unchanged = store.txn().when(get.seen == null ? Txn.absent(key) : Txn.valueIs(key, get.seen));
            call(swap, line -> read(putting(unchanged.then(Txn.get(key)), line).otherwise(Txn.get(key)), line));
        }
    }

    private void bank(String client, SplittableRandom random) throws InterruptedException {
        List<Entry> accounts = new ArrayList<>();
        call(new Line(client, "audit"), line -> {
            Txn.Result result = store.txn().then(Txn.list(BANK)).commit();
            accounts.addAll(result.list(0));
            line.number = accounts.stream()
                    .mapToLong(account -> Long.parseLong(account.text()))
                    .sum();
            line.revision = result.revision();
        });
        if (accounts.size() == ACCOUNTS) {
            Entry source = accounts.remove(random.nextInt(accounts.size()));
            Entry target = accounts.remove(random.nextInt(accounts.size()));
            int amount = 1 + random.nextInt(50);
            Txn transfer = store.txn()
                    .when(Txn.revisionIs(source.key(), source.revision()))
                    .when(Txn.revisionIs(target.key(), target.revision()))
                    .then(Txn.put(source.key(), String.valueOf(Long.parseLong(source.text()) - amount)))
                    .then(Txn.put(target.key(), String.valueOf(Long.parseLong(target.text()) + amount)));
            call(new Line(client, "transfer"), line -> commit(transfer, line));
        }
    }

    /** Tries one increment, and retries it with the same receipt until its outcome is known. */
    private void count(String client, SplittableRandom random) throws InterruptedException {
        List<Entry> read = new ArrayList<>();
        if (!call(new Line(client, "read count"), line -> store.get(COUNT).ifPresent(read::add))) {
            return;
        }
        long next = read.isEmpty() ? 1 : Long.parseLong(read.get(0).text()) + 1;
        Txn increment = store.txn()
                .when(Txn.revisionIs(COUNT, read.isEmpty() ? 0 : read.get(0).revision()))
                .then(Txn.put(COUNT, String.valueOf(next)));
        String receipt = ROOT + "receipt/" + writes.incrementAndGet();
        Call commit = line -> {
            line.key = receipt;
            Txn.Outcome outcome = increment.commitOnce(receipt, RECEIPT_TTL);
            line.revision = outcome.revision();
            if (outcome.succeeded()) {
                line.number = next;
                increments.add(line);
            }
        };
        retry(client, "count", commit, random);
        receipts.add(receipt);
        if (receipts.size() > RECEIPTS_KEPT) {
            String oldest = receipts.remove();
            retry(client, "revoke receipt", line -> revokeReceipt(oldest, line), random);
        }
    }

    private void retry(String client, String kind, Call call, SplittableRandom random) throws InterruptedException {
        while (!call(new Line(client, kind), call) && !ending) {
            Conditions.pause(Duration.ofMillis(random.nextInt(500)));
        }
    }

    /** Each new Raft leader resets all TTLs, so receipts never expire during the storms, and would look like a leak. */
    private void revokeReceipt(String receipt, Line line) {
        line.key = receipt;
        RangeRequest read = RangeRequest.of(Bytes.utf8(receipt));
        try {
            for (KeyValue stored : store.services().kv().range(read).join().kvs()) {
                store.services().leases().revoke(stored.lease()).join();
            }
        } catch (CompletionException e) {
            line.outcome = "unknown";
            line.error = e.getMessage();
        }
    }

    /** Stops the workers of a healthy cluster, checks and returns the count, and revokes the receipts' long leases. */
    long finishCounting() throws ExecutionException, InterruptedException {
        draining = true;
        Conditions.await("the outcome of each increment", () -> workers.stream().allMatch(Future::isDone));
        requireRunning();
        long stored = Long.parseLong(cluster.succeed(cluster.voters, "get --print-value-only " + COUNT)
                .strip());
        Set<Long> reported = increments.stream().map(line -> line.number).collect(Collectors.toSet());
        assertThat(LongStream.rangeClosed(1, stored))
                .as("each increment is reported")
                .allMatch(reported::contains);
        assertThat(increments.stream()
                        .filter(line -> !history.overlaps(line, DatabaseFaults.LOSS))
                        .map(line -> line.number))
                .as("each number up to the count of " + stored + " is given out once")
                .doesNotHaveDuplicates()
                .allMatch(number -> number <= stored);
        try (Quorate root = open(cluster, "root")) {
            Cluster.retry("the revocation of the receipts", () -> revokeReceipts(root), String::isEmpty);
        }
        return stored;
    }

    /** Returns why that must be retried, or nothing. */
    private static String revokeReceipts(Quorate root) {
        Leases leases = root.services().leases();
        try {
            root.get(COUNT); // lets the member catch up, because it lists the leases from its own state
            for (long id : leases.leases().join().ids()) {
                if (leases.timeToLive(id, false).join().grantedTtlSeconds() == RECEIPT_TTL.toSeconds()) {
                    leases.revoke(id).join();
                }
            }
            return "";
        } catch (CompletionException | QuorateException e) {
            return e.toString();
        }
    }

    private void lease(String client, SplittableRandom random) throws InterruptedException {
        String key = ROOT + "lease/" + client + "#" + writes.incrementAndGet();
        Line lease = write(client, "lease", key);
        lease.number = 2L + random.nextInt(3);
        Duration ttl = Duration.ofSeconds(lease.number);
        call(lease, line -> line.revision = store.put(key, Objects.requireNonNull(line.value), ttl));
    }

    private void lock(String client, SplittableRandom random) throws InterruptedException {
        List<Hold> holds = new ArrayList<>();
        call(new Line(client, "lock"), line -> {
            store.tryLock(ROOT + "lock", Duration.ofSeconds(3)).ifPresent(holds::add);
            line.outcome = holds.isEmpty() ? "failed" : "ok";
            holds.forEach(hold -> line.number = hold.token());
        });
        for (Hold hold : holds) {
            Conditions.pause(Duration.ofMillis(random.nextInt(200)));
            call(write(client, "fenced", ROOT + "fenced"), line -> {
                line.number = hold.token();
                commit(putting(store.txn().when(hold.guard()), line), line);
            });
            call(new Line(client, "unlock"), line -> hold.close());
        }
    }

    /** The library resumes a watch by itself, so this one lasts until a compaction overtakes it. */
    private void watch(String client, SplittableRandom random) throws InterruptedException {
        List<Subscription> watches = new ArrayList<>();
        try {
            watches.add(store.watch(ROOT, watched + 1, changes -> delivered(client, changes)));
            CompletableFuture<Void> ended = watches.get(0).ended().toCompletableFuture();
            while (!draining && !ended.isDone()) {
                Conditions.pause(Duration.ofMillis(100));
            }
            ended.getNow(null);
        } catch (CompletionException | CompactedException e) {
            if (!(e instanceof CompactedException || e.getCause() instanceof CompactedException)) {
                throw e;
            }
            call(new Line(client, "compacted"), line -> {
                line.revision = store.txn().then(Txn.get(ROOT)).commit().revision();
                watched = line.revision;
            });
        } catch (QuorateException e) { // the watch has not begun
            call(new Line(client, "watch"), line -> {
                throw e;
            });
        } finally {
            watches.forEach(Subscription::close);
        }
    }

    private void delivered(String client, List<Change> changes) {
        List<String> events = new ArrayList<>();
        for (int i = 0; i < changes.size(); i++) {
            Change change = changes.get(i);
            events.add(
                    change.key() + (change.deleted() ? "" : "=" + change.text().split(" ", 2)[0]));
            if (i + 1 == changes.size() || changes.get(i + 1).revision() != change.revision()) {
                Line line = new Line(client, "event");
                line.revision = change.revision();
                line.events = events;
                history.add(line);
                watched = change.revision();
                events = new ArrayList<>();
            }
        }
    }

    /** Writes a key that the database is about to lose, and waits until the view has it. */
    void writeDoomedKey() {
        String written = persist("a write before the loss", () -> {
            String key = DOOMED + writes.incrementAndGet(); // a failed attempt may take effect after the loss
            history.note("doomed write", store.put(key, "doomed"));
            return key;
        });
        Cluster.retry(written + " in the view", () -> view.snapshot().get(written), Optional::isPresent);
        doomedKeys.add(written);
    }

    void requireNoLostKey() {
        for (String key = doomedKeys.poll(); key != null; key = doomedKeys.poll()) {
            String lost = key;
            assertThat(persist("a read of " + lost, () -> store.get(lost)))
                    .as("a lost write")
                    .isEmpty();
            Cluster.retry("a view without the lost write", () -> view.snapshot().get(lost), Optional::isEmpty);
        }
    }

    private <T> T persist(String description, Supplier<T> call) {
        Conditions.Attempt<Optional<T>> attempt = () -> {
            try {
                return Optional.of(call.get());
            } catch (QuorateException e) {
                history.say("waiting for " + description + ": " + e.getMessage());
                return Optional.empty();
            }
        };
        return Cluster.retry(description, attempt, Optional::isPresent).orElseThrow();
    }

    /** Throws the exception with which a worker has ended, if there is one. */
    void requireRunning() throws ExecutionException, InterruptedException {
        for (Future<?> worker : workers) {
            if (worker.isDone()) {
                worker.get();
            }
        }
    }

    /** Lets the pending calls end, so that the history has each write. */
    @Override
    public void close() {
        draining = true;
        ending = true;
        threads.shutdown();
        Conditions.await("the end of the Java clients", threads::isTerminated);
        view.close();
        store.close();
    }
}
