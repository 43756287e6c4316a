/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.simulation.RandomIds;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfChangeSingle;
import dev.quorate.raft.spi.ConfChangeV2;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * Simulates a cluster of cores on one thread, with random events from one seed. Messages are lost, duplicated and
 * reordered. Links fail in one or both directions. Members crash and restart with the contents of their disks. Disks
 * and state machines are slow, and members are added and removed. {@link Invariants} are checked after each event.
 *
 * <p>The same seed leads to the same events on any machine, which {@link #hash} verifies.
 */
public final class Simulation {
    private static final int NODES = 5;
    private static final int VOTERS = 3;
    private static final int MESSAGES_MAX = 300;

    private record Link(long from, long to) {}

    private final Random random;
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final List<Message> network = new ArrayList<>();
    private final Set<Link> cut = new HashSet<>(); // lookups only: the iteration order is undefined
    private final List<Long> ids;
    private final Invariants invariants;
    private final Map<Bytes, Long> reads = new HashMap<>(); // commit index at the time of each request; lookups only
    private long names;
    private long hash = 1125899906842597L;

    /**
     * Creates a cluster.
     *
     * @param seed seed of all random events
     */
    public Simulation(long seed) {
        random = new Random(seed);
        ids = RandomIds.draw(random::nextInt, NODES);
        List<Long> voters = ids.subList(0, VOTERS);
        Snapshot start = new Snapshot(new SnapshotMark(1, 1, ConfState.of(voters, List.of())), Bytes.EMPTY);
        boolean preVote = random.nextBoolean();
        boolean checkQuorum = random.nextBoolean();
        for (long id : ids) {
            RaftSettings settings = RaftSettings.of(id)
                    .electionTicks(10)
                    .heartbeatTicks(1)
                    .messageBytesMax(100)
                    .applyBytesMax(200)
                    .inflightMessagesMax(4)
                    .preVote(preVote)
                    .checkQuorum(checkQuorum)
                    .pairReads(seed % 2 == 0)
                    .stepDownOnRemoval(true)
                    .asyncStorage(true)
                    .build();
            SimulatedNode node = new SimulatedNode(settings, start, random);
            node.start();
            nodes.add(node);
        }
        invariants = new Invariants(nodes);
    }

    /**
     * Returns the trace hash, which identifies the sequence of events.
     *
     * @return a hash of all events
     */
    public long hash() {
        return hash;
    }

    Invariants invariants() {
        return invariants;
    }

    /**
     * Runs the simulation.
     *
     * @param events number of events
     * @throws IllegalStateException if an invariant is violated
     */
    public void run(int events) {
        for (int event = 0; event < events; event++) {
            step();
        }
        invariants.logsMatch();
    }

    private SimulatedNode someNode() {
        return nodes.get(random.nextInt(nodes.size()));
    }

    private void updateHash(long... values) {
        for (long value : values) {
            hash = (hash ^ value) * 1099511628211L;
        }
    }

    private void step() {
        int dice = random.nextInt(1000);
        if (dice < 480) {
            deliver();
        } else if (dice < 960) {
            work(someNode(), dice);
        } else if (dice < 972) {
            disturbNetwork(dice);
        } else if (dice < 980) {
            SimulatedNode node = someNode();
            updateHash(dice, node.id());
            if (node.core() != null && random.nextInt(4) == 0) {
                node.crash();
                invariants.crashed(node);
            }
        } else {
            SimulatedNode node = someNode();
            updateHash(dice, node.id());
            if (node.core() == null) {
                node.start();
            }
        }
    }

    /** Delivers a random message, and sometimes loses or duplicates it. */
    private void deliver() {
        if (network.isEmpty()) {
            return;
        }
        int at = random.nextInt(3) == 0 ? random.nextInt(network.size()) : 0;
        Message message = network.remove(at);
        int fate = random.nextInt(100);
        updateHash(at, fate, message.type().ordinal(), message.from(), message.to(), message.term(), message.index());
        if (fate < 3 || cut.contains(new Link(message.from(), message.to()))) {
            return;
        }
        if (fate < 6) {
            network.add(message);
        }
        SimulatedNode node = nodes.get(ids.indexOf(message.to()));
        RaftCore core = node.core();
        if (core != null) {
            core.step(message);
            processReady(node, core);
        }
    }

    private void work(SimulatedNode node, int dice) {
        RaftCore core = node.core();
        if (core == null) {
            return;
        }
        updateHash(dice, node.id(), core.term(), core.commitIndex());
        if (dice < 620) {
            core.tick();
        } else if (dice < 740) {
            if (!node.appendWork().isEmpty()) {
                node.write().forEach(response -> {
                    if (response.to() == node.id()) {
                        core.step(response);
                    } else {
                        send(response);
                    }
                });
            }
        } else if (dice < 860) {
            if (!node.applyWork().isEmpty()) {
                node.apply(core).forEach(entry -> invariants.applied(node, entry));
            }
        } else if (dice < 920) {
            core.propose(List.of(name()));
        } else if (dice < 945) {
            Bytes name = name();
            reads.put(name, invariants.committed());
            core.readIndex(name);
        } else if (dice < 950) {
            changeMembers(core);
        } else if (dice < 953) {
            core.transferLeader(someNode().id());
        } else if (node.applied() > node.snapshotIndex() + 5 && node.storage().lastIndex() >= node.applied()) {
            node.compact(node.applied() - random.nextInt(5));
        }
        processReady(node, core);
    }

    private Bytes name() {
        return Bytes.utf8("n" + ++names);
    }

    private void changeMembers(RaftCore core) {
        List<ConfChangeSingle> changes = new ArrayList<>();
        for (int i = random.nextInt(3); i >= 0; i--) {
            ConfChange.Type type = ConfChange.Type.values()[random.nextInt(ConfChange.Type.values().length)];
            int number = random.nextInt(NODES);
            // The first two members always remain voters, so that a change never removes all voters.
            changes.add(new ConfChangeSingle(number < 2 ? ConfChange.Type.ADD_NODE : type, ids.get(number)));
        }
        ConfChangeV2.Transition transition =
                changes.size() == 1 ? ConfChangeV2.Transition.AUTO : ConfChangeV2.Transition.JOINT_IMPLICIT;
        core.proposeConfChange(new ConfChangeV2(transition, changes, Bytes.EMPTY));
    }

    private void disturbNetwork(int dice) {
        updateHash(dice);
        if (random.nextInt(3) > 0) {
            cut.clear();
            return;
        }
        long from = someNode().id();
        boolean bothWays = random.nextBoolean();
        for (long to : ids) {
            if (random.nextBoolean()) {
                cut.add(new Link(from, to));
                if (bothWays) {
                    cut.add(new Link(to, from));
                }
            }
        }
    }

    private void processReady(SimulatedNode node, RaftCore core) {
        while (core.hasReady()) {
            Ready ready = core.ready();
            if (ready.snapshot() != null) {
                node.snapshotHandedOut(ready.snapshot().index());
            }
            // Vote requests wait for the write of their term, as in the driver of a real node. Otherwise a leader
            // could lose its term in a crash, and be elected in the same term again.
            List<Message> voteRequests = new ArrayList<>();
            for (Message message : ready.messages()) {
                if (message.type() == MessageType.VOTE) {
                    voteRequests.add(message);
                } else if (message.to() == Message.LOG_STORAGE) {
                    List<Message> responses = new ArrayList<>(message.responses());
                    responses.addAll(voteRequests);
                    node.appendWork()
                            .add(message.toBuilder().responses(responses).build());
                } else if (message.to() == Message.STATE_MACHINE) {
                    node.applyWork().add(message);
                } else {
                    send(message);
                }
            }
            for (Ready.ReadState read : ready.readStates()) {
                invariants.read(read.index(), reads.getOrDefault(read.context(), Long.MAX_VALUE));
            }
        }
        invariants.check(node, core);
    }

    private void send(Message message) {
        invariants.sent(message);
        if (network.size() < MESSAGES_MAX) {
            network.add(message);
        }
    }

    /**
     * Returns statistics of the run.
     *
     * @return one line of text
     */
    public String summary() {
        return String.format(
                Locale.ROOT,
                "hash %016x, %d entries committed, %d leaders, %d reads",
                hash,
                invariants.committed(),
                invariants.leaders(),
                invariants.reads());
    }
}
