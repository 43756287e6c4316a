/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.memory.MemoryShare;
import org.apiguardian.api.API;

/**
 * Settings of a node.
 *
 * @param memberId id of this member, unsigned
 * @param limits limits for the length of the log
 * @param times timing in ticks
 * @param memory counts and limits the entries in memory
 */
@API(status = API.Status.INTERNAL)
public record RaftConfig(long memberId, LogLimits limits, NodeTimes times, MemoryShare memory) {}
