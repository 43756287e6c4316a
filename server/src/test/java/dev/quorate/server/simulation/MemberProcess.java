/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.simulation.SimulatedLog;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.raft.MemberAssembly;
import dev.quorate.server.raft.start.SimulatedStartup;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Process of a {@link ScriptedMember}. It runs the real startup without the autopilot, over simulated ports. */
final class MemberProcess extends UrlProcess {
    final ScriptedMember machine;
    final MemberDirectory directory;
    final long startMillis;
    final List<ScriptedMember> listed;
    final String clusterSettings;
    private final ScriptedCluster cluster;
    private final LaunchSettings settings;
    private final StartWaits waits = new StartWaits();
    private final ProblemList problems;
    private final ReceivedSnapshots received;
    private final Coroutine startingThread = new Coroutine(this::runStartup);

    @Nullable
    SimulatedEngine engine;

    long readyMillis = Long.MAX_VALUE;
    long firstResponseMillis = Long.MAX_VALUE;
    long servedMillis = -1; // when the last request that succeeded was sent
    boolean hasForced;

    MemberProcess(ScriptedMember machine, ScriptedCluster cluster) {
        super(machine, machine.clock, cluster);
        this.machine = machine;
        this.cluster = cluster;
        directory = machine.directory;
        startMillis = cluster.millis();
        listed = machine.listed;
        clusterSettings = machine.clusterSettings();
        settings = machine.settings();
        problems = new ProblemList(machine.clock, Metrics.NONE);
        received = ReceivedSnapshots.in(directory.snapshots, FORMAT);
    }

    void start() {
        execute(startingThread::resume);
    }

    private void runStartup() {
        SimulatedStartup.Started started = SimulatedStartup.run(
                settings,
                List.of(),
                new SimulatedStartup.Parts(
                        machine.clock, timer, waits, new SimulatedMarks(directory.marks, this::survive)),
                new Host());
        node = started.node();
        member = started.member();
        started.published().whenComplete((_, cause) -> {
            if (cause != null) {
                fail(EtcdException.causeOf(cause));
            } else if (!isDead()) {
                ready = true;
                readyMillis = cluster.millis();
                cluster.rules.isReady(this);
            }
        });
    }

    Member member() {
        return Objects.requireNonNull(member);
    }

    boolean hasReplayed() {
        return node != null && node.status().appliedIndex() >= node.status().commitIndex();
    }

    /** Returns the causes and remedies of the current problems, which {@code doctor} prints. */
    String problems() {
        return problems.poll().stream()
                .filter(Problem::isCurrent)
                .map(problem -> problem.cause() + ". " + problem.remedy())
                .collect(Collectors.joining(" "));
    }

    String describe() {
        return (node == null ? "starting" : node.status()) + (ready ? " ready" : " waits for " + waits.awaited());
    }

    @Override
    public void die() {
        super.die();
        try {
            startingThread.resume();
        } catch (RuntimeException _) {
            // A startup that was waiting has ended.
        }
    }

    @Override
    public void crash() {
        cluster.crashed(this);
    }

    @Override
    void exit(Throwable cause) {
        machine.stop().exit = cause;
        cluster.rules.exited(this, cause);
    }

    @Override
    boolean handles(String call) {
        return !machine.isEtcd || !List.of("store", "confirm-new-member").contains(call);
    }

    @Override
    void happened() {
        cluster.happened(this);
    }

    /** The disk, the peer port and the threads of the member. */
    private final class Host implements SimulatedStartup.Host {
        @Override
        public CompletableFuture<Answer> ask(String url, String name, Bytes request, long timeoutNanos) {
            return cluster.network.ask(MemberProcess.this, url, name, request, timeoutNanos);
        }

        @Override
        public <T> T await(CompletableFuture<T> future) {
            if (!future.isDone()) {
                future.whenComplete((_, _) -> timer.execute(startingThread::resume));
                startingThread.suspend();
            }
            survive();
            return future.join();
        }

        @Override
        public SimulatedStartup.@Nullable Log readLog() {
            return directory.readLog();
        }

        @Override
        public StorageEngine openStore() {
            survive();
            engine = new SimulatedEngine(MemberProcess.this, directory.store);
            if (directory.log != null) {
                received.recover(engine, directory.log.mark());
            }
            return engine;
        }

        @Override
        public MemberAssembly.Ports openAdapters(StorageEngine store, long memberId, long clusterId) {
            return ports(store, received, cluster.network.port(MemberProcess.this, memberId, clusterId), problems);
        }

        @Override
        public RaftLog openLog(Member restored) {
            if (directory.log == null) {
                survive();
                directory.log = new SimulatedDisk(restored.settings().memberId());
                directory.clusterId = restored.settings().clusterId();
                survive();
            }
            return new SimulatedLog(
                    MemberProcess.this,
                    Objects.requireNonNull(directory.log),
                    cluster,
                    cluster.rules.ofLog(MemberProcess.this));
        }

        @Override
        public RaftNode startRaft(MemberAssembly assembly, StoredLog content, RaftLog log, CompletionStage<?> admission)
                throws IOException {
            return assembly.startRaft(
                    content, log, cluster.limits, assembly.member().stateMachine(), admission);
        }
    }
}
