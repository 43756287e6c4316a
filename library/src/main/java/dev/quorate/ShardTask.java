/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import org.apiguardian.api.API;

/**
 * The work on one shard, while this instance owns it. See {@link Quorate#shard}.
 *
 * <p>A loss, a hand-over or a close stops the task as it stops {@linkplain Quorate#lead(String, String, LeaderTask) a
 * leader's task}: the thread is interrupted, and in an orderly stop it can still make its last guarded writes. The next
 * owner begins as soon as the task has returned. A task that ignores the interrupt delays only its own shard, which is
 * logged after the time limit. An instance never runs two tasks for one shard.
 *
 * <p>At most one {@linkplain Hold#guard guard} of a shard is true at a time, and each later owner has a greater
 * {@linkplain Hold#token token}. The shards of an instance share one lease, so they are lost together in an outage.
 */
@API(status = API.Status.STABLE)
@FunctionalInterface
public interface ShardTask {
    /**
     * Works on a shard, on a platform thread of its own, until that is interrupted. If it returns or throws before, it
     * starts again on this instance with the same token, after a pause that grows up to 1.6 s.
     *
     * @param shard from 0 to the count minus 1
     * @param hold the ownership; it need not be closed. Closing it stops the task, and the shard is assigned again
     * @throws Exception is logged, unless it only reports the stop or the loss. Of a series of failures, the first, the
     *     second, the fourth and so on are logged
     */
    void run(int shard, Hold hold) throws Exception;
}
