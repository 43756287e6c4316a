/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.ModelApplication.SERVICES;
import static dev.quorate.tests.client.ModelApplication.retry;
import static dev.quorate.tests.client.ModelCluster.MEMBERS;
import static dev.quorate.tests.client.ModelCluster.STREAMS_MAX;
import static dev.quorate.tests.client.ModelCluster.TTL;
import static dev.quorate.tests.client.ModelHistory.DATA;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * The faults and the rules of {@link RecipesModelIT}, for one cluster with three applications. Not thread-safe.
 *
 * <p>The rules hold for any timing: each call may fail, each hold may be lost, and each lease may expire.
 */
final class ModelRun {
    private static final Duration POLL = Duration.ofMillis(20);

    /** Revisions that a restore takes back; far more than paused applications write until they notice it. */
    private static final int LOST_REVISIONS = 200;

    private final ModelCluster cluster;
    private final Log log;
    private final ModelApplication.Shared shared;
    private final List<ModelApplication> applications = new ArrayList<>();
    private final List<ModelHistory> histories = new ArrayList<>(List.of(new ModelHistory()));
    private int marks;
    private long isolatedNanos;

    /** The warnings of the library in this JVM, and the subscriptions that have failed in it. Thread-safe. */
    record Log(Queue<String> warnings, AtomicInteger failedSubscriptions) {
        long loggedEnds() {
            return warnings.stream()
                    .filter(line -> line.contains('"' + DATA + "\" has ended"))
                    .count();
        }
    }

    /** The rules that apply only with some timings or draws. */
    enum Check {
        ONE_HOLDER,
        LATE_WRITE_FENCED,
        MAXIMUM_HOLD_TIME,
        KEY_LASTS_FOR_TTL,
        REGISTRATION_KEPT
    }

    ModelRun(ModelCluster cluster, Log log, Tally<Check> tally) {
        shared = new ModelApplication.Shared(tally);
        this.cluster = cluster;
        this.log = log;
    }

    void start(Random random) throws IOException, InterruptedException {
        cluster.start();
        mark();
        for (int i = 0; i < MEMBERS; i++) {
            ModelApplication application = new ModelApplication(i, cluster.open(i, TTL), shared);
            applications.add(application);
            application.register();
            subscribe(application, 1, 1, random);
            application.start(random);
        }
        settle(applications);
    }

    /**
     * After a restore to a lower revision, each watch ends, and each view ends or shows the new history. Candidates and
     * registrations notice deletions at revisions that they had passed in the old history.
     */
    void restore(Random random) throws IOException, InterruptedException {
        try (Quorate patient = cluster.open(1, Duration.ofSeconds(20))) { // its leases can outlast the restore
            restore(patient, random);
        }
    }

    private void restore(Quorate patient, Random random) throws IOException, InterruptedException {
        AtomicLong stepsOfLast = new AtomicLong();
        Subscription first = campaign(patient, "first", new AtomicLong());
        Subscription second = campaign(applications.get(0).store, "second", new AtomicLong());
        campaign(patient, "last", stepsOfLast);
        Path snapshot = cluster.saveSnapshot();
        for (int i = 0; i < LOST_REVISIONS; i++) {
            retry("a put", () -> cluster.observer().put(DATA + "lost-" + histories.size(), ""));
        }
        second.close(); // now the last candidate watches the first, from a revision that will be lost
        settle(applications);
        shared.paused = true; // a client cannot notice a restore once the new history has overtaken it
        cluster.disconnectClients();
        mark(); // now the model has all that a client has seen
        cluster.restore(snapshot, random.nextBoolean());
        histories.add(new ModelHistory());
        shared.forgetHolds();
        cluster.heal();
        cluster.start();
        String mark = mark();
        for (ModelSubscriber subscriber : subscribers()) {
            await(
                    "the end of " + subscriber + (subscriber.isView() ? ", or its new list," : "") + " after a restore",
                    () -> subscriber.end().isDone() || (subscriber.isView() && subscriber.has(mark)));
        }
        first.close();
        String registered = applications.get(random.nextInt(MEMBERS)).registeredKey();
        retry("a deletion", () -> cluster.observer().delete(registered));
        shared.paused = false;
        replaceFailed(subscriber -> subscriber.end().isDone(), random);
        settle(applications);
        await("the term of a candidate that has waited through a restore", advances(stepsOfLast));
    }

    /** Joins the queue of a further election. As the leader, it counts steps until it is closed. */
    private Subscription campaign(Quorate store, String value, AtomicLong steps) {
        Subscription campaign = store.lead("queue", value, hold -> {
            while (hold.isHeld() && !Thread.currentThread().isInterrupted()) {
                steps.incrementAndGet();
                LockSupport.parkNanos(POLL.toNanos());
            }
        });
        await(
                "the key of the " + value + " candidate",
                () -> list("queue/").stream().anyMatch(entry -> entry.text().equals(value)));
        return campaign;
    }

    /**
     * After an outage that is longer than the TTL, no client deletes its own registration.
     *
     * <p>A new leader extends all leases. So if a lease has outlived the old leader, it cannot expire for one TTL after
     * the outage, and only its client can have deleted the key in that time.
     */
    void outage(Random random) {
        boolean withClients = random.nextBoolean();
        Map<String, Long> revisions = loseLeader();
        for (int attempt = 1; revisions.isEmpty() && attempt < 3; attempt++) { // the machine is busy
            cluster.heal();
            revisions = loseLeader();
        }
        if (withClients) {
            cluster.disconnectClients();
        }
        await("the end of the outage", () -> System.nanoTime() - isolatedNanos > TTL.toNanos());
        long leaderless = System.nanoTime();
        await("a cluster without a leader", cluster::isLeaderless);
        cluster.heal();
        for (long asked = System.nanoTime(); cluster.isLeaderless(); asked = System.nanoTime()) {
            leaderless = asked;
            Conditions.pause(POLL);
        }
        assertKept(revisions, leaderless + TTL.toNanos());
        settle(applications);
    }

    /** Cuts all members apart. Returns the revisions of the registrations whose leases have outlived the leader. */
    private Map<String, Long> loseLeader() {
        applications.forEach(ModelApplication::register);
        Services services = cluster.observer().services();
        RangeRequest read = RangeRequest.of(KeyRange.prefix(Bytes.utf8(SERVICES)));
        List<String> keys =
                applications.stream().map(ModelApplication::registeredKey).toList();
        Map<KeyValue, Long> expiries = new HashMap<>();
        for (KeyValue stored :
                retry("a list", () -> services.kv().range(read).join().kvs())) {
            long asked = System.nanoTime();
            long seconds = retry(
                            "a TTL",
                            () -> services.leases()
                                    .timeToLive(stored.lease(), false)
                                    .join())
                    .ttlSeconds();
            expiries.put(stored, asked + Duration.ofSeconds(seconds).toNanos());
        }
        cluster.isolateAll();
        isolatedNanos = System.nanoTime();
        await("a cluster without a leader", cluster::isLeaderless);
        long leaderless = System.nanoTime();
        Map<String, Long> revisions = new HashMap<>();
        expiries.forEach((stored, expiry) -> {
            if (keys.contains(stored.key().toUtf8()) && expiry - leaderless > 0) {
                revisions.put(stored.key().toUtf8(), stored.modRevision());
            }
        });
        return revisions;
    }

    private void assertKept(Map<String, Long> revisions, long untilNanos) {
        await("one TTL after the outage", () -> {
            Map<String, Long> listed = new HashMap<>();
            list(SERVICES).forEach(entry -> listed.put(entry.key(), entry.revision()));
            boolean late = System.nanoTime() - untilNanos >= 0;
            shared.countIf(Check.REGISTRATION_KEPT, !late && !revisions.isEmpty());
            assertThat(late || listed.entrySet().containsAll(revisions.entrySet()))
                    .as("no client deletes its registration after an outage: %s before, %s after", revisions, listed)
                    .isTrue();
            return late;
        });
    }

    /** While a member is cut off from its peers, all go on except the application that embeds it. */
    void isolateMember(Random random) {
        int member = cluster.isEmbedded() ? random.nextInt(MEMBERS) : memberBehindOneAddress();
        cluster.isolate(member);
        List<ModelApplication> connected = new ArrayList<>(applications);
        if (cluster.isEmbedded()) {
            connected.remove(member);
        }
        settle(connected);
        cluster.heal();
        settle(applications);
    }

    /** While a member does not answer its clients, all go on. */
    void silenceMember() {
        cluster.silence(memberBehindOneAddress());
        settle(applications);
        cluster.heal();
    }

    private int memberBehindOneAddress() {
        return Conditions.retry("a connection to the balancer", cluster::balancedMembers, used -> !used.isEmpty())
                .get(0);
    }

    /** A listener that throws an error ends its own subscription with that cause, and no other. */
    void throwInListeners(Random random) {
        List<ModelSubscriber> victims = List.copyOf(applications.get(random.nextInt(MEMBERS)).subscribers);
        Error failure = new AssertionError("the listener cannot use a value");
        victims.forEach(victim -> victim.throwInNextCall(failure));
        for (ModelSubscriber victim : victims) {
            await("the end of " + victim + " whose listener throws", victim.end()::isDone);
            assertThat(victim.end().join()).as("the end of %s", victim).containsSame(failure);
        }
        replaceFailed(victims::contains, random);
        settle(applications);
    }

    /** With more watches, views and holds than a connection has streams, all of them and all plain calls work. */
    void exceedStreams(Random random) {
        ModelApplication application = applications.get(0); // the others have a connection to each member
        List<Hold> holds = new ArrayList<>();
        while (holds.size() <= STREAMS_MAX) {
            String name = "lock-" + holds.size();
            holds.add(Conditions.retry(
                            "a free lock at the limit of streams",
                            () -> retry(name, () -> application.store.tryLock(name, Duration.ZERO)),
                            Optional::isPresent)
                    .orElseThrow());
        }
        List<ModelSubscriber> added = subscribe(application, STREAMS_MAX + random.nextInt(STREAMS_MAX), 3, random);
        settle(applications);
        added.forEach(ModelSubscriber::close);
        application.subscribers.removeAll(added);
        for (Hold hold : holds) {
            try {
                hold.close();
            } catch (HoldLostException e) {
                // a busy machine can delay its renewal
            }
        }
        settle(applications);
    }

    /** After the close of the stores, no subscription, task, connection, lease or key of a lease is left. */
    void finish() {
        applications.forEach(ModelApplication::close);
        List<CompletableFuture<Optional<Throwable>>> ends = new ArrayList<>();
        subscribers().forEach(subscriber -> ends.add(subscriber.end()));
        applications.forEach(application -> ends.addAll(application.ends()));
        assertThat(ends).as("ends after close").allMatch(end -> Results.get(end).isEmpty());
        await("the end of all leader tasks", () -> shared.leaderTasks.get() == 0);
        await("the end of all connections", () -> !cluster.hasClientConnections());
        Quorate observer = cluster.observer();
        await(
                "the end of all leases",
                () -> retry(
                                "the leases",
                                () -> observer.services().leases().leases().join())
                        .ids()
                        .isEmpty());
        assertThat(list(""))
                .as("keys after close")
                .allMatch(entry -> entry.key().startsWith(DATA))
                .noneMatch(
                        entry -> entry.key().startsWith(SERVICES) || entry.key().startsWith(ModelApplication.SLOTS));
        mark();
        subscribers().forEach(subscriber -> subscriber.check(histories));
    }

    void close() throws IOException {
        cluster.heal();
        try {
            applications.forEach(ModelApplication::close);
        } finally {
            cluster.close();
        }
    }

    /** Waits until applications have done each kind of work again and know the latest state, and checks all records. */
    private void settle(List<ModelApplication> working) {
        Map<String, Conditions.Condition> progress = new HashMap<>();
        progress.put("guarded writes of a leader", advances(shared.leaderWrites));
        for (ModelApplication application : working) {
            progress.put("plain calls of " + application, advances(application.plainCalls));
            progress.put("guarded writes of " + application, advances(application.lockedWrites));
        }
        progress.forEach(this::await);
        String mark = mark();
        for (ModelApplication application : working) {
            String key = application.registeredKey();
            await(
                    "the registration of " + application,
                    () -> list(SERVICES).stream().anyMatch(entry -> entry.key().equals(key)));
            assertThat(application.ends())
                    .as("the campaign and the registration of %s go on", application)
                    .noneMatch(CompletableFuture::isDone);
            for (ModelSubscriber subscriber : application.subscribers) {
                await("the latest change in " + subscriber, () -> {
                    assertThat(subscriber.end()).as("%s goes on", subscriber).isNotDone();
                    return subscriber.has(mark);
                });
                subscriber.check(histories);
            }
        }
    }

    /** The first step may have begun earlier. */
    private static Conditions.Condition advances(AtomicLong steps) {
        long before = steps.get();
        return () -> steps.get() >= before + 2;
    }

    /** Writes a new key, reads the history up to it, and returns it. */
    private String mark() {
        String key = DATA + "marks/" + marks++;
        long revision = retry("a put of the observer", () -> cluster.observer().put(key, ""));
        history().readUntil(revision, cluster.observer());
        return key;
    }

    private List<ModelSubscriber> subscribe(ModelApplication application, int watches, int views, Random random) {
        List<ModelSubscriber> added = new ArrayList<>();
        for (int i = 0; i < watches + views; i++) {
            long from = random.nextBoolean() ? 0 : Math.max(2, history().revision() - random.nextInt(20));
            added.add(
                    i < views
                            ? ModelSubscriber.view(application)
                            : ModelSubscriber.watch(application, history(), from));
        }
        application.subscribers.addAll(added);
        return added;
    }

    /** Checks that subscriptions have failed and that each end is logged, and starts new ones. */
    private void replaceFailed(Predicate<ModelSubscriber> which, Random random) {
        List<ModelSubscriber> failed = subscribers().stream().filter(which).toList();
        int ends = log.failedSubscriptions().addAndGet(failed.size());
        await("a warning for the end of each of " + failed, () -> log.loggedEnds() >= ends);
        for (ModelSubscriber subscriber : failed) {
            assertThat(subscriber.end().join())
                    .as("the failure of %s", subscriber)
                    .isPresent();
        }
        mark();
        for (ModelApplication application : applications) {
            for (ModelSubscriber subscriber : failed) {
                if (application.subscribers.remove(subscriber)) {
                    subscriber.check(histories);
                    subscribe(application, subscriber.isView() ? 0 : 1, subscriber.isView() ? 1 : 0, random);
                }
            }
        }
    }

    private ModelHistory history() {
        return histories.getLast();
    }

    private List<ModelSubscriber> subscribers() {
        return applications.stream()
                .flatMap(application -> application.subscribers.stream())
                .toList();
    }

    private List<Entry> list(String prefix) {
        return retry("a list", () -> cluster.observer().list(prefix).toList());
    }

    /** Waits for a condition, and fails at once if a thread of an application has found a violation. */
    private void await(String description, Conditions.Condition condition) {
        boolean held = Conditions.holdsWithin(Duration.ofMinutes(2), POLL, () -> {
            Throwable violation = shared.violations.peek();
            if (violation != null) {
                throw new AssertionError(violation);
            }
            return condition.holds();
        });
        assertThat(held).as("two minutes are enough for %s", description).isTrue();
    }
}
