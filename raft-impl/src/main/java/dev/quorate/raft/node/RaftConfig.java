/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import org.apiguardian.api.API;

/**
 * Settings of a node.
 *
 * @param memberId id of this member, unsigned
 * @param limits limits for the length of the log
 * @param times timing in ticks
 */
@API(status = API.Status.INTERNAL)
public record RaftConfig(long memberId, LogLimits limits, NodeTimes times) {}
