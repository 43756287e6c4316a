/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Connects a member with its Raft node: the log at the start, the ticks, and the metrics of log and peers.
 *
 * <p>Starting point: {@link dev.quorate.server.raft.MemberAssembly}, which the server and the simulation share.
 */
@NullMarked
package dev.quorate.server.raft;

import org.jspecify.annotations.NullMarked;
