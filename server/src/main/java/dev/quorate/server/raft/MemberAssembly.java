/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.app.Member;
import dev.quorate.member.replication.RequestIds;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.mvcc.IndexFile;
import dev.quorate.raft.node.LogLimits;
import dev.quorate.raft.node.NodePorts;
import dev.quorate.raft.node.NodeTimes;
import dev.quorate.raft.node.RaftConfig;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.node.Workers;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.raft.spi.Random;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Connects a member with its storage, its Raft node and its peers. The server, embedded members and the simulation use
 * the same assembly and differ only in the {@link Ports}.
 *
 * <pre>{@code
 * MemberAssembly assembly = MemberAssembly.restore(settings, ports, indexFile);  // reads the storage
 * Member member = assembly.member();
 * RaftNode node = assembly.startRaft(stored, log, limits, member.stateMachine(), admission);
 * assembly.join(node);                                                // from here on the member serves requests
 * }</pre>
 *
 * <p>Starts no thread and opens no file itself. The caller closes the Raft node and the ports. Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class MemberAssembly {
    private final MemberSettings settings;
    private final Ports ports;
    private final Member member;
    private final RequestIds ids;

    private MemberAssembly(MemberSettings settings, Ports ports, Member member) {
        this.settings = settings;
        this.ports = ports;
        this.member = member;
        ids = new RequestIds(ports.random()); // before the threads of Raft use the generator
    }

    /**
     * Adapters of a member.
     *
     * @param environment clock, metrics, executors, snapshot format and fault handler
     * @param engine storage, including snapshot installs that a crash had interrupted
     * @param received snapshots received from leaders
     * @param peers transport to other members, not started yet
     * @param ticks runs the ticks of Raft; must not run anything that could delay them
     * @param random randomizes election timeouts and request IDs; must differ between processes
     * @param workers creates the threads of the Raft node
     */
    public record Ports(
            Environment environment,
            StorageEngine engine,
            ReceivedSnapshots received,
            Peers peers,
            ScheduledExecutorService ticks,
            Random random,
            Workers workers) {}

    /**
     * Restores a member from its storage.
     *
     * @param settings identity and configuration
     * @param ports adapters of the member
     * @param indexFile place of the saved key index; null for none
     * @return the assembly, without a Raft node yet
     * @throws dev.quorate.api.storage.StorageException if the storage cannot be read
     */
    public static MemberAssembly restore(MemberSettings settings, Ports ports, @Nullable IndexFile indexFile) {
        Member member = Member.restore(
                ports.engine(), indexFile, ports.received(), settings, ports.environment(), ports.peers());
        return new MemberAssembly(settings, ports, member);
    }

    /**
     * Returns the member.
     *
     * @return the member; it serves requests after {@link #join}
     */
    public Member member() {
        return member;
    }

    /**
     * Starts the Raft node, which starts the peer transport and applies committed entries.
     *
     * @param stored content of the log
     * @param log the log, open; the node closes it
     * @param limits how much of the log is retained
     * @param stateMachine the state machine of the member, or a decorator of it
     * @param admission completes when the node may take part in the cluster
     * @return the node; the caller closes it
     * @throws IOException if the transport cannot listen
     */
    public RaftNode startRaft(
            StoredLog stored, RaftLog log, LogLimits limits, StateMachine stateMachine, CompletionStage<?> admission)
            throws IOException {
        MemberConfig config = settings.config();
        NodeTimes times = NodeTimes.of(
                config.get(Flags.HEARTBEAT_INTERVAL),
                config.get(Flags.ELECTION_TIMEOUT),
                config.get(Flags.PRE_VOTE),
                config.get(Flags.INITIAL_ELECTION_TICK_ADVANCE));
        return RaftNode.start(
                new RaftConfig(
                        settings.memberId(),
                        limits,
                        times,
                        ports.environment().memory().share(MemoryBudget.Use.ENTRIES)),
                stored,
                new NodePorts(
                        log,
                        stateMachine,
                        ports.peers().transport(),
                        new Ticks(ports.ticks(), ports.environment().clock(), times.electionTicks()),
                        ports.random(),
                        ports.workers(),
                        member.consensusListener()),
                admission,
                member.quarantine());
    }

    /** Starts the services of the member on its Raft node. */
    public void join(RaftNode node) {
        member.join(node, ids);
    }
}
