/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.platform.Metrics;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A cluster inside the JVM whose members can be stopped and isolated. It needs no test framework.
 *
 * <pre>{@code
 * try (TestCluster cluster = TestCluster.start(3)) {
 *     Quorate store = cluster.client();
 *     cluster.isolate(cluster.awaitLeader());
 *     store.put("greeting", "hello");          // the other two elect a leader
 * }
 * }</pre>
 *
 * <p>The members write to a temporary directory without fsync, and are connected in memory. They open no port unless
 * {@link Builder#endpoints} asks for it. They replace a stopped or isolated leader at once, but keep a slow one for a
 * second, as etcd does.
 *
 * <p>Thread-safe. Methods that wait throw an {@link IllegalStateException} after two minutes, or on an interrupt.
 *
 * <p>If the machine can stall for more than a second, raise the {@linkplain Builder#setting setting}
 * {@code election-timeout}. That also raises the minimum lease TTL of 2 s.
 *
 * <p>To test a listener of {@link Quorate#followConnection}, give the client a short TTL, such as 2 s, because a loss
 * is reported after half of it. {@link #client()} stays connected while there is a majority, so provoke the states with
 * other clients:
 *
 * <ul>
 *   <li>No endpoint: open a client on an endpoint, and {@link #stop} its member.
 *   <li>No quorum: use the client or the endpoint of one of three members, and {@link #isolate} that member.
 *   <li>A restarting member: use {@link TestMember#client()}, and stop the member until you {@link #restart} it.
 *   <li>A rejected certificate: enable TLS, and open a client that does not trust the {@link #certificate()}.
 *   <li>A rejected login: add a user, and let the client's supplier return a wrong password, and later the right one.
 * </ul>
 *
 * <p>To have the {@code onReturn} listener of a registration called, {@link #expire(String)} its key.
 *
 * <p>A cluster cannot crash a member, delay messages or start an additional member.
 */
@API(status = API.Status.STABLE)
public final class TestCluster implements AutoCloseable {
    private static final int MEMBERS_MAX = 9;
    private static final Set<String> OWN_SETTINGS = Set.of(
            "name",
            "data-dir",
            "wal-dir",
            "initial-cluster",
            "listen-peer-urls",
            "initial-advertise-peer-urls",
            "peer-transport",
            "listen-client-urls");
    private static final Map<String, String> SETTINGS =
            Map.of("unsafe-no-fsync", "true", "heartbeat-interval", "20", "bcrypt-cost", "4");

    private final MemoryNetwork network = new MemoryNetwork();
    private final List<TestMember> members = new CopyOnWriteArrayList<>();
    private final Router router = new Router();
    private final Services services = new RoutedServices(router, this::leaderNow, this::isInMajority);
    private final List<Quorate> clients = new ArrayList<>();
    private final boolean inMemory;
    private @Nullable Path directory;
    private volatile @Nullable TestCertificate certificate;
    private boolean closed;

    private TestCluster(boolean inMemory) {
        this.inMemory = inMemory;
    }

    /** Starts a cluster of 1 to 9 members without ports, and waits until it serves requests. The caller closes it. */
    public static TestCluster start(int members) {
        return builder().members(members).start();
    }

    /** Configures a cluster, by default of one member without a port. */
    public static Builder builder() {
        return new Builder();
    }

    private synchronized void boot(Builder options) throws IOException {
        if (options.tls) {
            certificate = TestCertificate.generate(directory().resolve("tls"));
        }
        Map<String, String> peerUrls = new LinkedHashMap<>();
        for (int i = 0; i < options.size; i++) {
            peerUrls.put("m" + i, "http://127.0.0.1:" + (i + 1)); // only a name in the network in memory
        }
        String all = peerUrls.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
        for (Map.Entry<String, String> each : peerUrls.entrySet()) {
            EmbeddedMember.Builder member = configure(each.getKey(), options);
            if (!inMemory) {
                member.initialCluster(all).peerTransport(network);
            }
            members.add(new TestMember(this, each.getKey(), each.getValue(), member));
        }
        launchAll();
        members.forEach(TestMember::awaitReady);
        if (!options.accounts.isEmpty()) {
            Account.enable(options.accounts, services.auth());
            awaitLeader(); // then all members know the users
        }
    }

    /** Connects the members only when all run. A leader that misses one would set the cluster version to 3.0. */
    private void launchAll() {
        members.forEach(member -> network.isolate(Set.of(member.peerUrl)));
        CompletableFuture.allOf(members.stream()
                        .map(member -> CompletableFuture.runAsync(
                                member::launch, task -> new Thread(task, "quorate-test-start").start()))
                        .toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> Optional.ofNullable(failure).map(EtcdException::causeOf))
                .join() // despite an interrupt, or a member could start after the cluster is closed
                .ifPresent(failure -> {
                    throw failure instanceof RuntimeException known ? known : new IllegalStateException(failure);
                });
        network.heal();
    }

    private EmbeddedMember.Builder configure(String name, Builder options) throws IOException {
        EmbeddedMember.Builder member = inMemory
                ? EmbeddedMember.inMemory()
                : EmbeddedMember.on(directory().resolve(name));
        if (!inMemory || !options.accounts.isEmpty()) {
            member.settings(SETTINGS);
        }
        if (options.endpoints) {
            member.listen((options.tls ? "https" : "http") + "://127.0.0.1:0");
            if (options.tls) {
                member.settings(certificate().settings());
            }
        } else {
            member.metrics(Metrics.NONE); // they need a port
        }
        return (options.settings.isEmpty() ? member : member.settings(options.settings)).name(name);
    }

    private Path directory() throws IOException {
        if (directory == null) {
            directory = Files.createTempDirectory("quorate-test-");
        }
        return directory;
    }

    /** Returns all members, also the stopped ones. */
    public List<TestMember> members() {
        return List.copyOf(members);
    }

    /**
     * Returns a new client with all permissions, which is closed with the cluster at the latest. It always uses the
     * majority: its calls, watches and holds leave a member that stops or is isolated. A write that is under way at
     * that moment fails with an {@link UnknownOutcomeException}.
     */
    public Quorate client() {
        return client(UnaryOperator.identity());
    }

    /** Returns a new client like {@link #client()}, with options such as the TTL or the time limit. */
    public Quorate client(UnaryOperator<QuorateBuilder> options) {
        // A member in memory never fails, and dynamic proxies would slow down the first test.
        return open(
                options,
                inMemory ? Objects.requireNonNull(members.get(0).running()).services() : services);
    }

    Quorate open(UnaryOperator<QuorateBuilder> options, TestMember only) {
        return open(options, new RoutedServices(router, () -> Optional.of(only), TestMember::isRunning));
    }

    private synchronized Quorate open(UnaryOperator<QuorateBuilder> options, Services target) {
        requireOpen();
        Quorate client = options.apply(Quorate.builder(target)).open();
        clients.add(client);
        return client;
    }

    /**
     * Returns the addresses of all members for etcd clients.
     *
     * @throws IllegalStateException if the cluster has no endpoints
     */
    public List<URI> endpoints() {
        return members.stream().map(TestMember::endpoint).toList();
    }

    /**
     * Returns the certificate of the endpoints.
     *
     * @throws IllegalStateException if the cluster has no TLS
     */
    public TestCertificate certificate() {
        TestCertificate generated = certificate;
        if (generated == null) {
            throw new IllegalStateException(
                    "the cluster has no TLS: use @QuorateTest(tls = true), or call tls() on the builder");
        }
        return generated;
    }

    /**
     * Waits until the majority has a leader, and each of its members serves clients and has all earlier writes.
     *
     * @throws IllegalStateException at once if too many members are stopped or isolated
     */
    public synchronized TestMember awaitLeader() {
        requireMajority();
        List<TestMember> majority = majority();
        majority.forEach(TestMember::awaitReady);
        return Waits.until("a leader among " + majority, () -> {
            Optional<TestMember> leader = leaderNow();
            if (leader.isPresent()) {
                majority.forEach(member -> Waits.result(
                        Objects.requireNonNull(member.running()).cluster().memberList(true)));
            }
            return leader.equals(leaderNow()) ? leader : Optional.empty();
        });
    }

    private Optional<TestMember> leaderNow() {
        return majority().stream()
                .map(member -> Map.entry(member, member.leaderTerm()))
                .filter(claim -> claim.getValue() > 0)
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey);
    }

    private List<TestMember> majority() {
        return members.stream().filter(this::isInMajority).toList();
    }

    private boolean isInMajority(TestMember member) {
        return member.isRunning()
                && members.stream()
                                .filter(other -> other.isRunning() && network.connects(member.peerUrl, other.peerUrl))
                                .count()
                        > members.size() / 2;
    }

    /**
     * Stops a member in an orderly way, and keeps its data.
     *
     * @throws IllegalStateException if it is stopped already
     */
    public synchronized void stop(TestMember member) {
        requireOwn(member);
        if (!member.isRunning()) {
            throw new IllegalStateException(member + " is stopped already");
        }
        member.stop(router::review);
    }

    /**
     * Starts a member again with its data, after stopping it if it runs. An isolated member stays isolated. If it is
     * part of a majority, this method {@linkplain #awaitLeader waits} until it serves clients.
     *
     * <p>A member that restarts during a partition serves no calls until it can connect to a majority. That may take
     * several seconds after {@link #heal}.
     */
    public synchronized void restart(TestMember member) {
        requireOwn(member);
        member.stop(router::review);
        member.launch();
        if (isInMajority(member)) {
            awaitLeader();
        }
    }

    /**
     * Cuts the given members off from all others, until {@link #heal}. They still reach each other, and their own
     * clients and endpoints still reach them.
     *
     * @throws IllegalArgumentException if these are no members or all, so that nothing would be cut
     */
    public synchronized void isolate(TestMember... side) {
        Stream.of(side).forEach(this::requireOwn);
        Set<String> urls = Stream.of(side).map(member -> member.peerUrl).collect(Collectors.toSet());
        if (urls.isEmpty() || urls.size() == members.size()) {
            throw new IllegalArgumentException("a partition needs members on both sides, but these are " + urls.size()
                    + " of " + members.size() + "; a larger cluster needs @Members(3) or TestCluster.start(3)");
        }
        network.isolate(urls);
        router.review();
    }

    /** Ends all isolation. Stopped members stay stopped. It does not {@linkplain #awaitLeader wait}. */
    public synchronized void heal() {
        requireOpen();
        network.heal();
    }

    /**
     * Loses the response to the next write of a key with a prefix. The cluster executes the write, but the client sees
     * a broken connection, so a plain write throws {@link UnknownOutcomeException}. A transaction counts if either
     * branch writes such a key. Each call loses one more response.
     *
     * <p>This affects the clients from {@link #client()} and {@link TestMember#client()}, but not clients that connect
     * to the {@link #endpoints}.
     *
     * @param prefix with the prefix of the namespace; empty for all keys, including those of locks and registrations
     */
    public synchronized void loseNextResponse(String prefix) {
        requireOpen();
        router.losses.add(Bytes.utf8(prefix));
    }

    /** Returns how many responses have been {@linkplain #loseNextResponse lost} so far. */
    public int lostResponses() {
        return router.losses.count();
    }

    /**
     * Ends the lease of a lock or a leadership, as if its holder had not renewed it. The next waiter then gets its
     * turn. The holder learns of it a moment later, through {@link Hold#lost}.
     *
     * @throws IllegalArgumentException if the cluster does not have this hold
     */
    public synchronized void expire(Hold hold) {
        KeyValue key = range(RangeRequest.of(hold.guard().range().key())).kvs().stream()
                .filter(each -> each.createRevision() == hold.token())
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(hold + " has ended already, or is of another store"));
        revoke(key.lease());
    }

    /**
     * Ends the lease of a key, such as a registration, and so deletes all keys of that lease.
     *
     * @param key with the prefix of its namespace
     * @throws IllegalArgumentException if the key does not exist or has no lease
     */
    public synchronized void expire(String key) {
        List<KeyValue> found = range(RangeRequest.of(Bytes.utf8(key))).kvs();
        if (found.isEmpty() || found.get(0).lease() == 0) {
            throw new IllegalArgumentException(
                    "the key " + key + (found.isEmpty() ? " does not exist" : " has no lease"));
        }
        revoke(found.get(0).lease());
    }

    /**
     * Ends a lease, and so deletes its keys.
     *
     * @throws IllegalArgumentException if the lease does not exist
     */
    public synchronized void expire(long leaseId) {
        requireMajority();
        if (Calls.read("the lease", () -> services.leases().timeToLive(leaseId, false))
                        .grantedTtlSeconds()
                <= 0) {
            throw new IllegalArgumentException("the lease " + Long.toHexString(leaseId) + " does not exist");
        }
        revoke(leaseId);
    }

    private void revoke(long leaseId) {
        Calls.ensure("the end of the lease", () -> services.leases().revoke(leaseId), EtcdError.LEASE_NOT_FOUND);
    }

    /** Discards the history before the current revision. A watch that still needs it fails, and a view lists again. */
    public synchronized long compact() {
        long revision = range(RangeRequest.of(KeyRange.FROM_KEY)).header().revision();
        Calls.ensure(
                "the compaction",
                () -> services.kv().compact(new CompactionRequest(revision, true)),
                EtcdError.COMPACTED);
        return revision;
    }

    private RangeResponse range(RangeRequest request) {
        requireMajority();
        return Calls.read("a read", () -> services.kv().range(request));
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the cluster is closed");
        }
    }

    private void requireOwn(TestMember member) {
        requireOpen();
        if (member.cluster != this) {
            throw new IllegalArgumentException(member + " is a member of another cluster");
        }
    }

    private void requireMajority() {
        requireOpen();
        if (majority().isEmpty()) {
            throw new IllegalStateException("there can be no leader, because no majority of the " + members.size()
                    + " members is connected; running: "
                    + members.stream().filter(TestMember::isRunning).toList()
                    + ". Call restart or heal first");
        }
    }

    /** Stops the members, closes their clients, and deletes their files. */
    @Override
    public void close() {
        synchronized (this) { // not for longer: the clients wait for tasks that may call this cluster
            if (closed) {
                return;
            }
            closed = true;
        }
        List<TestMember> leader = leaderNow().stream().toList();
        router.close(); // or a client would wait for a majority to revoke its leases
        try {
            clients.forEach(Quorate::close);
        } finally {
            // The leader comes last, to avoid a needless election.
            members.stream().sorted(Comparator.comparing(leader::contains)).forEach(member -> member.stop(() -> {}));
            deleteFiles();
        }
    }

    private void deleteFiles() {
        if (directory == null) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + directory, e);
        }
    }

    /** Configures a cluster. Not thread-safe. */
    public static final class Builder {
        private final List<Account> accounts = new ArrayList<>();
        private final Map<String, String> settings = new LinkedHashMap<>();
        private int size = 1;
        private boolean endpoints;
        private boolean tls;
        private boolean inMemory;

        private Builder() {}

        /** Sets the number of members, from 1 to 9. */
        public Builder members(int count) {
            if (count < 1 || count > MEMBERS_MAX) {
                throw new IllegalArgumentException("a cluster has 1 to " + MEMBERS_MAX + " members, not " + count);
            }
            size = count;
            return this;
        }

        /** Lets each member listen for etcd clients, on a free port of 127.0.0.1. */
        public Builder endpoints() {
            endpoints = true;
            return this;
        }

        /** Lets the {@link #endpoints} serve TLS, with a generated {@linkplain TestCluster#certificate certificate}. */
        public Builder tls() {
            tls = true;
            return this;
        }

        /** Adds a user who may read and write all keys, like {@link #user(String, String, String)}. */
        public Builder user(String name, String password) {
            return user(name, password, "");
        }

        /**
         * Adds a user who may read and write the keys with a prefix, and lets the {@link #endpoints} require a login.
         * The user {@code root} is the administrator.
         */
        public Builder user(String name, String password, String prefix) {
            if (accounts.stream().anyMatch(account -> account.name().equals(name))) {
                throw new IllegalArgumentException("the user " + name + " is given twice");
            }
            accounts.add(new Account(name, password, prefix));
            return this;
        }

        /** Sets a flag of the server for each member, such as {@code max-txn-ops}. {@link #start} checks it. */
        public Builder setting(String name, String value) {
            if (OWN_SETTINGS.contains(name)) {
                throw new IllegalArgumentException("a test cluster sets " + name + " itself");
            }
            settings.put(name, value);
            return this;
        }

        /** For one member that is never stopped. */
        void inMemory() {
            inMemory = true;
        }

        /** Starts the members, and waits until they serve requests. The caller closes the cluster. */
        public TestCluster start() {
            TestCluster cluster = new TestCluster(inMemory);
            try {
                cluster.boot(this);
                return cluster;
            } catch (IOException e) {
                cluster.close();
                throw new UncheckedIOException("cannot write to the temporary directory", e);
            } catch (RuntimeException | Error e) {
                cluster.close();
                throw e;
            }
        }
    }
}
