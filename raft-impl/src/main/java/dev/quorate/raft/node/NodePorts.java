/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.spi.ConsensusListener;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.raft.spi.Random;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.Ticker;
import org.apiguardian.api.API;

/**
 * Ports that a node uses.
 *
 * @param log the opened log; the node closes it
 * @param stateMachine applies committed entries
 * @param transport connects to the other members; the node starts and closes it
 * @param ticker calls the node at regular intervals
 * @param random randomizes election timeouts
 * @param workers creates the threads
 * @param listener called for a new leader, the removal of this member, and failures
 */
@API(status = API.Status.INTERNAL)
public record NodePorts(
        RaftLog log,
        StateMachine stateMachine,
        PeerTransport transport,
        Ticker ticker,
        Random random,
        Workers workers,
        ConsensusListener listener) {}
