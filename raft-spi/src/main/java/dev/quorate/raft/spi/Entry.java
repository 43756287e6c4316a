/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * One entry of the Raft log.
 *
 * @param term term of the leader that has created it
 * @param index position in the log, starting at 1
 * @param data the command, opaque to Raft; empty in the first entry of a new leader
 */
@API(status = API.Status.STABLE)
public record Entry(long term, long index, EntryType type, Bytes data) {}
