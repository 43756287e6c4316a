/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * One step of a {@link ConfChangeV2}, encoded as {@code raftpb.ConfChangeSingle}.
 *
 * @param nodeId member id, unsigned; 0 if the step was rejected and has no effect
 */
@API(status = API.Status.INTERNAL)
public record ConfChangeSingle(ConfChange.Type type, long nodeId) {}
