/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.replication.LeaderCalls;
import dev.quorate.member.replication.RequestIds;
import dev.quorate.member.runtime.CountedMetrics;
import dev.quorate.member.runtime.Credentials;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.runtime.Threads;
import dev.quorate.member.service.ServiceSet;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.membership.Membership;
import dev.quorate.membership.MembershipChange;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Member 1 of a cluster. The test controls its log, peers and clock; its timer is real. */
public final class TestMember implements AutoCloseable {
    static final long ID = 1;
    private static final Credentials CREDENTIALS = new Credentials(new PlainHasher(), Runnable::run, null);
    public static final long ELECTION_MILLIS = 100;
    private static final long LIMIT_SECONDS = 30;

    private final MapStorageEngine rows = new MapStorageEngine(Buckets.ALL);
    final StorageEngine engine = (StorageEngine)
            Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {StorageEngine.class}, this::call);

    /** Thrown by each storage operation; null while storage works. */
    volatile @Nullable StorageException broken;

    /** Counts the storage operations of the thread of the test. */
    public final AtomicLong storageCalls = new AtomicLong();

    /** Added to the size on disk, until a defragmentation. */
    public volatile long unusedBytes;

    /** The unused bytes that a defragmentation leaves. */
    public volatile long pinnedBytes;

    /** Added to the size on disk, until a flush. */
    public volatile long unflushedBytes;

    /** Limits the durable mark, until a flush. */
    public volatile long durableMarkMax = Long.MAX_VALUE;

    /** Runs inside each defragmentation, before it frees space. */
    public volatile Runnable duringDefragmentation = () -> {};

    /** Whether the pools reject tasks. */
    public volatile boolean poolsFull;

    private final Thread testThread = Thread.currentThread();

    public final FakePeers peers = new FakePeers();
    public final ProblemList problems = new ProblemList(new SystemClock(), Metrics.NONE);
    public final CountedMetrics metrics = new CountedMetrics();
    public final CompletableFuture<Throwable> fault = new CompletableFuture<>();
    public final List<String> pooled = new CopyOnWriteArrayList<>(); // name of the pool of each executed task
    public final List<Boolean> flushesOnPool = new CopyOnWriteArrayList<>(); // one per flush of storage
    private final ThreadLocal<Boolean> onPool = ThreadLocal.withInitial(() -> false);
    private final AtomicLong nanos = new AtomicLong(1_000_000_000_000L);
    public final Clock clock = new Clock() {
        @Override
        public long monotonicNanos() {
            return nanos.get();
        }

        @Override
        public long wallMillis() {
            return 1_000_000;
        }
    };
    final Threads threads = new Threads(fault::complete);
    public final Member member;
    public final FakeLog log;

    /** Starts a member whose store contains the given members. It has no leader yet. */
    public TestMember(dev.quorate.api.model.Member... members) {
        this(true, members);
    }

    private @Nullable Object call(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        StorageException failure = broken;
        if (failure != null) {
            throw failure;
        }
        if (Thread.currentThread().equals(testThread)) {
            storageCalls.incrementAndGet();
        }
        if (method.getName().equals("flush")) {
            flushesOnPool.add(onPool.get());
            unflushedBytes = 0;
            durableMarkMax = Long.MAX_VALUE;
        } else if (method.getName().equals("durableMark")) {
            return Math.min(rows.durableMark(), durableMarkMax);
        } else if (method.getName().equals("compact")) {
            duringDefragmentation.run();
            unusedBytes = pinnedBytes;
        } else if (method.getName().equals("sizeOnDisk")) {
            return rows.sizeOnDisk() + unusedBytes + unflushedBytes;
        }
        try {
            return method.invoke(rows, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause() == null ? e : e.getCause();
        }
    }

    public TestMember(boolean strict, dev.quorate.api.model.Member... members) {
        this(config -> config.with(Flags.STRICT_RECONFIG_CHECK, strict), members);
    }

    public TestMember(UnaryOperator<MemberConfig> change, dev.quorate.api.model.Member... members) {
        this(CREDENTIALS, change, members);
    }

    public TestMember(
            Credentials credentials, UnaryOperator<MemberConfig> change, dev.quorate.api.model.Member... members) {
        WriteBatch batch = new WriteBatch();
        Membership membership = Membership.restore(engine);
        for (dev.quorate.api.model.Member one : members) {
            membership.apply(new MembershipChange.Add(one), batch);
        }
        // Like a store that etcdutl has restored, this one has the Raft configuration of an earlier cluster.
        batch.put(
                Buckets.META,
                Buckets.CONF_STATE,
                ConfStateRecord.of(List.of(ID), List.of()).encode());
        engine.write(batch, 0);
        long budgetBytes = settings(change).config().get(Flags.MEMORY_BUDGET_BYTES);
        member = Member.restore(
                engine,
                null,
                ReceivedSnapshots.temporary(Path.of("nowhere"), null),
                settings(change),
                new Environment(
                        clock,
                        metrics,
                        threads.timer(),
                        pools(),
                        null,
                        credentials,
                        null,
                        fault::complete,
                        budgetBytes == 0 ? MemoryBudget.ofJvm() : new MemoryBudget(budgetBytes),
                        problems),
                peers.both());
        log = new FakeLog(member.stateMachine(), member.consensusListener(), ID);
        member.join(log, new RequestIds(bound -> 0));
    }

    private Pools pools() {
        return new Pools(
                task -> runPooled("short reads", task),
                task -> runPooled("disk reads", task),
                task -> runPooled("long reads", task),
                task -> runPooled("maintenance", task),
                task -> runPooled("compaction", task));
    }

    private void runPooled(String pool, Runnable task) {
        if (poolsFull) {
            throw new RejectedExecutionException(pool);
        }
        pooled.add(pool);
        onPool.set(true);
        try {
            task.run();
        } finally {
            onPool.set(false);
        }
    }

    private static MemberSettings settings(UnaryOperator<MemberConfig> change) {
        MemberConfig config = MemberConfig.DEFAULTS
                .with(Flags.NAME, "m1")
                .with(Flags.ADVERTISE_CLIENT_URLS, List.of("http://m1:2379"))
                .with(Flags.HEARTBEAT_INTERVAL, 10)
                .with(Flags.ELECTION_TIMEOUT, ELECTION_MILLIS)
                .with(Flags.MAX_REQUEST_BYTES, 1 << 20);
        return new MemberSettings(0xC, ID, change.apply(config));
    }

    public static dev.quorate.api.model.Member voter(long id) {
        return new dev.quorate.api.model.Member(
                id, "m" + id, List.of("http://m" + id + ":2380"), List.of("http://m" + id + ":2379"), false);
    }

    public static dev.quorate.api.model.Member unstarted(long id) {
        return new dev.quorate.api.model.Member(id, "", List.of("http://m" + id + ":2380"), List.of(), false);
    }

    public static dev.quorate.api.model.Member learner(long id) {
        return new dev.quorate.api.model.Member(id, "", List.of("http://m" + id + ":2380"), List.of(), true);
    }

    public Services services() {
        return member.services();
    }

    public LeaderCalls leaderCalls() {
        ServiceSet services = (ServiceSet) member.services();
        return new LeaderCalls(membership(), services.replication, services.delays, clock, settings(config -> config));
    }

    public Membership membership() {
        return Membership.restore(engine);
    }

    /** Marks members as connected for longer than any check requires. */
    public TestMember connect(long... ids) {
        for (long id : ids) {
            peers.connectedNanos.put(id, TimeUnit.HOURS.toNanos(1));
        }
        return this;
    }

    public void pass(long seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    }

    public static <T> T get(CompletableFuture<T> answer) {
        try {
            return answer.get(LIMIT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | InterruptedException | TimeoutException e) {
            throw new AssertionError("no answer", e);
        }
    }

    public static void fails(CompletableFuture<?> answer, EtcdError error) {
        assertThatThrownBy(() -> answer.get(LIMIT_SECONDS, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .extracting(Throwable::getCause)
                .extracting(cause -> cause instanceof EtcdException known && known.is(error) ? error : cause)
                .isEqualTo(error);
    }

    @Override
    public void close() {
        member.stop();
        threads.close();
    }
}
