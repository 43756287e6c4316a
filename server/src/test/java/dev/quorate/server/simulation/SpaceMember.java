/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.replication.RequestIds;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.membership.Membership;
import dev.quorate.membership.MembershipChange;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Consensus.DropListener;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.TextSettings;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.space.HistoryLimit;
import dev.quorate.server.feature.space.SpaceReclaimer;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A member of {@link SpaceSimulation} with its volume. Each stored byte counts as a KiB. The engine reuses the space of
 * deleted rows, and takes disk space only when it is flushed.
 */
final class SpaceMember {
    static final long SCALE = 1024;

    final long id;
    final boolean voter;
    final long quota;
    final long disk;
    long foreignBytes;
    long size;
    long used;
    long flushedSize;

    private final SpaceSimulation cluster;
    private final MapStorageEngine rows = new MapStorageEngine(Buckets.ALL);
    private final StorageEngine engine = proxy(StorageEngine.class, this::callEngine);
    private @Nullable Run run;

    SpaceMember(SpaceSimulation cluster, long id, boolean voter, long quota, long disk) {
        this.cluster = cluster;
        this.id = id;
        this.voter = voter;
        this.quota = quota;
        this.disk = disk;
    }

    private static <T> T proxy(Class<T> port, InvocationHandler handler) {
        return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, handler));
    }

    private @Nullable Object callEngine(Object self, Method method, Object @Nullable [] arguments)
            throws ReflectiveOperationException {
        switch (method.getName()) {
            case "sizeOnDisk" -> {
                return size;
            }
            case "sizeInUse", "uncompressedSize" -> {
                return used;
            }
            case "diskBytesNeeded" -> {
                return size - flushedSize;
            }
            case "compact" -> {
                size = used;
                flushedSize = size;
            }
            case "flush" -> flushedSize = size;
            case "write" -> {
                method.invoke(rows, arguments);
                used = rows.sizeInUse() * SCALE;
                size = Math.max(size, used);
            }
            default -> {
                return method.invoke(rows, arguments);
            }
        }
        return null;
    }

    long reserve() {
        return disk / 4;
    }

    /** Returns the free space after the next flush. */
    long free() {
        return disk - foreignBytes - size;
    }

    void bootstrap(List<SpaceMember> members) {
        WriteBatch batch = new WriteBatch();
        Membership membership = Membership.restore(engine);
        for (SpaceMember one : members) {
            var row = new dev.quorate.api.model.Member(
                    one.id, one.toString(), List.of("http://" + one + ":2380"), List.of(), !one.voter);
            membership.apply(new MembershipChange.Add(row), batch);
        }
        engine.write(batch, 0);
    }

    /** Starts or restarts the process. */
    void start() {
        run = new Run();
    }

    void stop() {
        run = null;
    }

    boolean isUp() {
        return run != null;
    }

    Member member() {
        return Objects.requireNonNull(run).member;
    }

    /** Applies the new entries of the log, and runs the timers that are due. */
    void catchUp() {
        Run running = run;
        if (running != null) {
            running.catchUp();
        }
    }

    void tick() {
        Run running = run;
        if (running != null) {
            running.reclaimer.tick(cluster.monotonicNanos());
        }
    }

    @Override
    public String toString() {
        return (voter ? "voter" : "learner") + id;
    }

    /** One run of the process, with its access to the log and to its peers. */
    private final class Run implements Consensus, PeerCalls {
        private final Map<String, Handler> handlers = new HashMap<>();
        private final SimulatedTimer timer = new SimulatedTimer(cluster, this::fail);
        private final Member member;
        private final SpaceReclaimer reclaimer;
        private long applied;
        private long term;

        Run() {
            Map<String, String> flags = Map.of("autopilot", "true", "quota-backend-bytes", String.valueOf(quota));
            MemberConfig config = TextSettings.of(flags).applyTo(MemberConfig.DEFAULTS);
            Pools pools = new Pools(timer, timer, timer, timer, timer);
            Environment environment = new Environment(
                    cluster,
                    Metrics.NONE,
                    timer,
                    pools,
                    null,
                    null,
                    null,
                    this::fail,
                    new MemoryBudget(1L << 30),
                    new ProblemList(new SystemClock(), Metrics.NONE));
            PeerTransport transport = proxy(
                    PeerTransport.class,
                    (self, method, arguments) -> method.getName().equals("connectedNanos")
                            ? (Object) (cluster.member((Long) arguments[0]).isUp() ? 1L : -1L)
                            : null);
            ReceivedSnapshots received = ReceivedSnapshots.temporary(Path.of("nowhere"), null);
            MemberSettings settings = new MemberSettings(ServerSettings.CLUSTER_ID, id, config);
            member = Member.restore(engine, null, received, settings, environment, new Peers(transport, this));
            applied = member.restoredIndex();
            Volume volume = new Volume(reserve(), () -> Math.max(0, disk - foreignBytes - flushedSize));
            reclaimer = new SpaceReclaimer(
                    member, volume, new Actions(Metrics.NONE, null), environment, received, this, () -> "");
            member.join(this, new RequestIds(new Random(settings.memberId())::nextInt));
            reclaimer.enable(() -> true, new HistoryLimit.State());
        }

        private void fail(Throwable cause) {
            stop();
            cluster.stopped(SpaceMember.this, cause);
        }

        void catchUp() {
            if (term != cluster.term()) {
                term = cluster.term();
                member.consensusListener().leaderChanged(status());
            }
            List<Entry> log = cluster.log();
            if (applied < log.size()) {
                List<Entry> entries = List.copyOf(log.subList((int) applied, log.size()));
                applied = log.size();
                member.stateMachine().apply(entries);
            }
            while (timer.isReady()) {
                timer.runOne();
            }
        }

        @Override
        public void propose(Bytes command, DropListener listener) {
            cluster.propose(SpaceMember.this, command);
        }

        @Override
        public void readIndex(ReadIndexListener listener) {
            listener.confirmed(applied);
        }

        @Override
        public void changeMembership(ConfChange change, DropListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void transferLeadership(long target) {}

        @Override
        public CompletionStage<List<MemberProgress>> progress() {
            return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public ConsensusStatus status() {
            return new ConsensusStatus(id, cluster.leader().id, cluster.term(), applied, applied, applied);
        }

        @Override
        public void close() {}

        /** A call times out if the callee restarts before it answers. */
        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            Run callee = cluster.member(memberId).run;
            Handler handler = callee == null ? null : callee.handlers.get(name);
            CompletableFuture<Bytes> answer = new CompletableFuture<>();
            Runnable lost = () -> answer.completeExceptionally(
                    new PeerCallException(PeerCallException.Reason.UNREACHABLE, "no answer"));
            if (handler == null) {
                lost.run();
            } else {
                var _ = handler.answer(request).thenAccept(answer::complete);
                var timeout = timer.schedule(lost, 1, TimeUnit.SECONDS);
                var ignored = answer.thenRun(() -> timeout.cancel(false));
            }
            return answer;
        }

        @Override
        public void handle(String name, Handler handler) {
            handlers.put(name, handler);
        }
    }
}
