/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.membership.Membership;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.simulation.SimulatedLog;
import dev.quorate.raft.simulation.SimulatedWorker;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.RecoverRequests;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.autopilot.Autopilot;
import dev.quorate.server.feature.autopilot.InstanceStore;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.backup.InitialSnapshots;
import dev.quorate.server.feature.backup.ProgressLog;
import dev.quorate.server.feature.backup.RestoreContext;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.raft.MemberAssembly;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.raft.start.SimulatedStartup;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import dev.quorate.server.simulation.InstanceDirectory.Aside;
import dev.quorate.server.simulation.InstanceDirectory.Data;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Process of an instance with the autopilot. It runs the real startup, over simulated ports. */
final class InstanceProcess extends UrlProcess {
    final Pod pod;
    final InstanceDirectory directory;
    final long startMillis;
    private final AutopilotSimulation world;
    private final AutopilotRules rules;
    private final MemberConfig config;
    private @Nullable Autopilot pilot;
    private @Nullable SimulatedEngine rows;
    private final ProblemList problems;
    private String awaited = "";
    private long stalledMillis; // until then, the apply thread does not run

    long clusterId; // 0 until Raft starts
    long appliedIndex;
    boolean hasWritten;

    InstanceProcess(Pod pod, AutopilotSimulation world) {
        super(pod, pod.clock, world);
        this.pod = pod;
        this.world = world;
        rules = world.rules;
        startMillis = world.millis();
        config = world.configOf(pod);
        directory = pod.directory;
        problems = new ProblemList(pod.clock, Metrics.NONE);
    }

    void start() {
        if (pod.plain) {
            boot(List.of(), new Host(null), () -> {});
            return;
        }
        rules.recovery.observe(this);
        Autopilot.SnapshotFiles files = new Autopilot.SnapshotFiles(
                FORMAT,
                () -> pod.backups.isEmpty() ? Optional.empty() : Optional.of("has a backup"),
                pod.restores
                        ? new InitialSnapshots(
                                pod.backupFolder,
                                new BackupFolder(
                                        pod.backupFolder.toAbsolutePath().normalize(), FORMAT),
                                new InitialSnapshots.Search(
                                        FORMAT,
                                        BackupOwner.ofSeeds(config),
                                        TimelineSelection.NONE,
                                        RestoreContext.DIRECT,
                                        new ProgressLog(pod.clock)))
                        : null,
                Duration.ZERO);
        Autopilot.Ports ports = new Autopilot.Ports(
                new Store(),
                new Network(),
                pod.clock,
                timer,
                world::nextLong,
                new Actions(Metrics.NONE, null),
                problems);
        Autopilot autopilot = new Autopilot(config, world.embedded, ports, files, text -> awaited = text);
        rules.opened(this);
        pilot = autopilot;
        timer.scheduleWithFixedDelay(
                problems::poll, ProblemList.INTERVAL_MILLIS, ProblemList.INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        advance(autopilot);
    }

    private void advance(Autopilot autopilot) {
        CompletableFuture<?> wait = autopilot.advance();
        if (wait != null) {
            after(wait, () -> advance(autopilot));
        } else {
            timer.schedule(() -> boot(autopilot), world.dice(100), TimeUnit.MILLISECONDS);
        }
    }

    /** Fails as a read of the data does. */
    void verifyChecksums() {
        new Store().verify(null);
    }

    /** Writes a backup, unless there is one of this second, or a snapshot is being installed. */
    void backUp() {
        Path file = pod.backupFolder.resolve(InitialSnapshots.backupName(pod.clock.wallMillis()));
        SimulatedEngine engine = Objects.requireNonNull(rows);
        long index = StoreReplacement.storedIndex(engine);
        if (index > 0 && pod.backups.stream().noneMatch(backup -> backup.file().equals(file))) {
            ClusterHistory cluster = rules.cluster(clusterId);
            pod.backups.add(Backup.write(
                    file,
                    FORMAT.image(engine, Buckets.ALL),
                    cluster,
                    cluster.writes(write -> write.entry().index() <= index)));
        }
    }

    /** Continues the starting thread a little later. */
    private void after(CompletableFuture<?> step, Runnable next) {
        step.whenComplete((done, cause) -> {
            if (cause != null) {
                fail(EtcdException.causeOf(cause));
            } else if (!isDead()) {
                timer.schedule(next, world.dice(30), TimeUnit.MILLISECONDS);
            }
        });
    }

    private void boot(Autopilot autopilot) {
        rules.require(!directory.isPlain(), GrowthRules.WAITS, this);
        boot(List.of(autopilot), new Host(Objects.requireNonNull(autopilot.record())), autopilot::ready);
    }

    private void boot(List<MemberFeature> features, Host host, Runnable whenReady) {
        SimulatedMarks marks = new SimulatedMarks(new TreeMap<>(), () -> {}); // the autopilot has its own record
        SimulatedStartup.Parts parts = new SimulatedStartup.Parts(pod.clock, timer, new StartWaits(), marks);
        SimulatedStartup.Started started = SimulatedStartup.run(LaunchSettings.of(config), features, parts, host);
        node = started.node();
        member = started.member();
        after(started.published(), () -> {
            ready = true;
            rules.isReady(this);
            whenReady.run();
        });
    }

    /** Returns the store and the log, which get the ids of the record if they are new. */
    private Data dataInPlace() {
        if (directory.data == null) {
            directory.data = world.newData(directory.memberId(), directory.clusterId());
        }
        return directory.data;
    }

    @Override
    void exit(Throwable cause) {
        Throwable reported = cause;
        try {
            reported = pilot == null ? cause : pilot.onFailure(cause);
        } catch (RuntimeException e) {
            reported = e;
        }
        if (!isDead()) {
            world.stopped(this, reported);
        }
    }

    @Override
    void happened() {
        world.happened(this);
    }

    @Override
    boolean canRun(SimulatedWorker thread) {
        return thread.isReady()
                && (world.millis() >= stalledMillis || !thread.name().endsWith("apply"));
    }

    @Override
    void sends(Message message) {
        rules.sends(this, message);
    }

    @Override
    void receives(Message message) {
        rules.receives(this, message);
    }

    @Override
    void isCalled(String name) {
        if (name.equals(Report.CALL)) {
            pod.calledMillis = world.millis();
        }
    }

    @Override
    void receivesCall(UrlProcess caller, String name, Bytes request) {
        if (name.equals(Report.CALL)) {
            rules.recovery.called(
                    this, (InstanceProcess) caller, Report.decode(request).instance());
        }
    }

    @Override
    Runnable answers(UrlProcess caller, String name, Bytes answer) {
        return name.equals(Report.CALL) ? rules.answers(this, answer, (InstanceProcess) caller) : () -> {};
    }

    /** Returns whether the instance reports a text as a wait or a problem. */
    boolean reports(String text) {
        return awaited.contains(text)
                || problems.poll().stream()
                        .anyMatch(problem ->
                                problem.isCurrent() && problem.cause().contains(text));
    }

    String awaited() {
        return awaited;
    }

    String describe() {
        return (node == null ? "starting" : node.status()) + (ready ? " ready" : " waits for " + awaited);
    }

    @Override
    public void crash() {
        world.count(Kind.KILL_AT_WRITE);
        world.kill(pod);
    }

    private final class Network implements Autopilot.Network {
        @Override
        public CompletionStage<Bytes> ask(String url, Bytes request, long timeoutNanos) {
            requireAlive();
            rules.tells(InstanceProcess.this, request);
            return world.network
                    .ask(InstanceProcess.this, url, Report.CALL, request, timeoutNanos)
                    .thenApply(Answer::body);
        }

        @Override
        public List<dev.quorate.api.model.Member> membersAt(String url) {
            return world.network.membersAt(url);
        }

        @Override
        public Peers open(long memberId) {
            UrlNetwork.Port waiting = world.network.port(InstanceProcess.this, memberId, 0);
            return new Peers(waiting, waiting);
        }
    }

    /** The disk, the peer port and the threads of a member that starts. */
    private final class Host implements SimulatedStartup.Host {
        private final @Nullable Instance record; // null with the plain settings
        private final Data data;
        private final ReceivedSnapshots received;

        Host(@Nullable Instance record) {
            this.record = record;
            data = dataInPlace();
            received = ReceivedSnapshots.in(data.snapshots(), FORMAT);
        }

        @Override
        public CompletableFuture<Answer> ask(String url, String name, Bytes request, long timeoutNanos) {
            return world.network.ask(InstanceProcess.this, url, name, request, timeoutNanos);
        }

        /** The autopilot has asked the peers before, and a plain store has none. */
        @Override
        public <T> T await(CompletableFuture<T> future) {
            return future.resultNow();
        }

        @Override
        public StorageEngine openStore() {
            survive();
            verifyChecksums();
            rows = new SimulatedEngine(InstanceProcess.this, data.store());
            received.recover(rows, data.log().mark());
            return rows;
        }

        @Override
        public SimulatedStartup.Log readLog() {
            SimulatedDisk disk = data.log();
            return new SimulatedStartup.Log(
                    data.memberId(), data.clusterId(), new StoredLog(disk.state(), disk.mark(), disk.entries()));
        }

        @Override
        public MemberAssembly.Ports openAdapters(StorageEngine engine, long memberId, long clusterId) {
            UrlNetwork.Port transport = world.network.port(InstanceProcess.this, memberId, clusterId);
            return ports(engine, received, transport, new ProblemList(new SystemClock(), Metrics.NONE));
        }

        @Override
        public RaftLog openLog(Member restored) {
            clusterId = data.clusterId();
            appliedIndex = restored.restoredIndex();
            if (pod.force && directory.hadFlag) {
                world.count(Kind.FLAG_IGNORED);
            }
            rules.startsRaft(InstanceProcess.this, data);
            boolean blank = data.log().lastIndex() == 0 && data.log().state().equals(HardState.EMPTY);
            if (blank && pod.seed && record != null && !record.founder()) {
                stalledMillis = world.millis() + world.drawStallMillis();
            }
            return new SimulatedLog(InstanceProcess.this, data.log(), world, rules.ofLog(InstanceProcess.this));
        }

        @Override
        public RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log, CompletionStage<?> admission)
                throws IOException {
            StateMachine machine = new Machine(assembly.member().stateMachine());
            return assembly.startRaft(content, log, world.limits, machine, admission);
        }
    }

    /** The process may die before and after each change. */
    private final class Store implements InstanceStore, RecoverRequests {
        @Override
        public @Nullable Bytes read() {
            return directory.record;
        }

        @Override
        public void write(Bytes record) {
            change(() -> {
                Instance next = Instance.decode(record);
                rules.stores(InstanceProcess.this, next);
                directory.record = record;
                directory.written = next;
                directory.export = next.clusterId() == 0 ? directory.export : null;
            });
        }

        @Override
        public boolean holdsData() {
            return directory.data != null;
        }

        private @Nullable Data dataAt(@Nullable String place) {
            return place == null
                    ? directory.data
                    : Objects.requireNonNull(directory.asides.get(place)).data();
        }

        @Override
        public void verify(@Nullable String place) {
            if (directory.isCorrupt(dataAt(place))) {
                throw new StorageException("cannot read the store", new ChecksumException("wrong checksum", null));
            }
        }

        @Override
        public @Nullable Position readEnd(@Nullable String place) {
            Data data = dataAt(place);
            return data == null ? null : data.end();
        }

        @Override
        public Bytes readVerdicts(@Nullable String place) {
            return Bytes.EMPTY;
        }

        @Override
        public void checkMovable() {}

        @Override
        public String retain(String place) {
            return place;
        }

        @Override
        public void bringBack(String place, Bytes record) {
            Instance next = Instance.decode(record);
            Aside copy = new Aside(record, Objects.requireNonNull(dataAt(place)));
            change(() -> {
                rules.bringsBack(InstanceProcess.this, next, copy.data());
                directory.asides.put(place, copy);
            });
            change(() -> {
                if (directory.data != null) {
                    directory.asides.put(
                            Long.toHexString(next.id()),
                            new Aside(Objects.requireNonNull(directory.record), directory.data));
                }
                directory.record = null;
                directory.data = null;
            });
            change(() -> {
                directory.asides.remove(place);
                directory.record = record;
                directory.written = next;
                directory.data = copy.data();
            });
        }

        @Override
        public void setAside(long id, boolean retain) {
            change(() -> {
                rules.setsAside(InstanceProcess.this);
                directory.asides.put(
                        Long.toHexString(id),
                        new Aside(Objects.requireNonNull(directory.record), Objects.requireNonNull(directory.data)));
                directory.record = null;
                directory.data = null;
                directory.request = null;
            });
            world.faults.aimAtCatchUp(pod);
        }

        @Override
        public @Nullable SurvivorLog readLog() {
            return directory.data == null
                    ? null
                    : withStore((engine, log) -> Optional.ofNullable(log)).orElse(null);
        }

        @Override
        public <T> T withStore(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work) {
            verifyChecksums();
            Instance stored = directory.written;
            Data data = dataInPlace();
            SimulatedDisk disk = data.log();
            SimulatedEngine engine = new SimulatedEngine(InstanceProcess.this, data.store());
            ReceivedSnapshots.in(data.snapshots(), FORMAT).recover(engine, disk.mark());
            engine.flush();
            SurvivorLog log = new SurvivorLog(
                    data.memberId(),
                    data.clusterId(),
                    new StoredLog(disk.state(), disk.mark(), disk.entries()),
                    StoreReplacement.storedIndex(engine),
                    Membership.restore(engine));
            boolean restores = stored != null && stored.repair().step() == Repair.Step.RESTORE;
            T result = work.apply(engine, restores ? null : log);
            data.store().crash(world); // what was not flushed may be lost
            return result;
        }

        @Override
        public Path saveSnapshot(String name, SnapshotImage image) {
            Data data = Objects.requireNonNull(directory.data);
            Path file = world.newFolder().resolve(name);
            change(() -> directory.export =
                    Backup.write(file, image, rules.cluster(data.clusterId()), rules.recovery.writesIn(data)));
            return file;
        }

        /** The backups of this simulation have no records; {@code BackupModel} covers those. */
        @Override
        public TimelineFile timeline() {
            return new TimelineFile(null);
        }

        @Override
        public RecoverRequests requests() {
            return this;
        }

        @Override
        public Optional<Request> pending() {
            return Optional.ofNullable(directory.request);
        }

        @Override
        public boolean isWorking() {
            return false;
        }

        @Override
        public void respond(Request request, State state, String text) {
            survive();
            if (state != State.ACCEPTED && directory.request == request) {
                directory.request = null;
                world.responded(directory, request, state, text);
            }
            survive();
        }

        @Override
        public void replaceLog(Bytes record, SurvivorLog old, StoredLog log) {
            change(() -> {
                Instance next = Instance.decode(record);
                Data before = Objects.requireNonNull(directory.data);
                SimulatedDisk disk = new SimulatedDisk(next.id(), log.snapshot());
                log.entries().forEach(entry -> disk.put(entry, rules));
                disk.put(log.state(), rules);
                Data data = new Data(next.id(), next.clusterId(), disk, before.store(), before.snapshots());
                if (directory.isPlain()) {
                    rules.growth.grows(InstanceProcess.this, before, data, next, old.applied());
                } else if (before.clusterId() == next.clusterId()) {
                    rules.restartsLog(InstanceProcess.this, before, data, next);
                } else {
                    rules.recovery.forces(InstanceProcess.this, before, data, old.applied());
                }
                directory.data = data;
                directory.record = record;
                directory.written = next;
            });
        }

        @Override
        public SortedMap<String, Bytes> readAside() {
            SortedMap<String, Bytes> records = new TreeMap<>();
            directory.asides.forEach((place, aside) -> records.put(place, aside.record()));
            return records;
        }

        @Override
        public void deleteAside(String place) {
            change(() -> rules.deletesAside(
                    InstanceProcess.this,
                    Objects.requireNonNull(directory.asides.remove(place)).data()));
        }

        private void change(Runnable change) {
            survive();
            change.run();
            hasWritten = true;
            directory.hadFlag &= config.get(Flags.FORCE_NEW_CLUSTER); // also if the start ends with this write
            world.stored(InstanceProcess.this);
            survive();
        }
    }

    /** Shows the applied entries to the rules. */
    private final class Machine implements StateMachine {
        private final StateMachine real;

        Machine(StateMachine real) {
            this.real = real;
        }

        @Override
        public List<Long> apply(List<Entry> entries) {
            requireAlive();
            for (Entry entry : entries) {
                rules.applies(InstanceProcess.this, rules.cluster(clusterId), entry);
                appliedIndex = Math.max(appliedIndex, entry.index());
            }
            return real.apply(entries);
        }

        @Override
        public boolean isShort(Entry entry) {
            return real.isShort(entry);
        }

        @Override
        public ConfState confState() {
            return real.confState();
        }

        @Override
        public StateSnapshot takeSnapshot() {
            return real.takeSnapshot();
        }

        @Override
        public void receiveSnapshot(Snapshot snapshot, InputStream state) throws IOException {
            real.receiveSnapshot(snapshot, state);
        }

        @Override
        public void installSnapshot(Snapshot snapshot) {
            appliedIndex = snapshot.index();
            real.installSnapshot(snapshot);
            world.count(Kind.SNAPSHOT);
        }

        @Override
        public long appliedIndex() {
            return real.appliedIndex();
        }

        @Override
        public long durableIndex() {
            return real.durableIndex();
        }

        @Override
        public void flush() {
            real.flush();
        }
    }
}
