/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import java.util.concurrent.Executor;
import org.apiguardian.api.API;

/**
 * Executors of a member, one per kind of work, so that a task never waits behind tasks of a slower kind. Each has a
 * bounded queue, and rejects tasks when that is full or the member has stopped.
 *
 * @param shortReads runs short reads that had to wait for a read index, except those of event loops
 * @param diskReads runs the short reads of event loops while these are likely to wait for the disk
 * @param longReads runs large ranges and transactions, and signs tokens
 * @param maintenance runs tasks that read or write the whole store: hashes, defragmentation, snapshots and flushes
 * @param compaction runs the scans and deletions of a compaction, which are many and short, in order
 */
@API(status = API.Status.INTERNAL)
public record Pools(
        Executor shortReads, Executor diskReads, Executor longReads, Executor maintenance, Executor compaction) {}
