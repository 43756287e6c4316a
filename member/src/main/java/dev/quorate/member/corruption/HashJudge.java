/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.corruption;

import dev.quorate.api.problem.Blame;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Decides from the result of a check which members are corrupt, and raises the alarms. Must not block. */
@API(status = API.Status.INTERNAL)
public interface HashJudge {
    /**
     * Called with the hashes of one revision, also if they are equal.
     *
     * @param suspect whether the check has found a contradiction that the hashes do not show
     */
    CompletableFuture<Void> judge(Map<Long, Blame.Hash> hashes, boolean suspect);
}
