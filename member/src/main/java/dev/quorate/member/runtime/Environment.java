/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.member.problem.ProblemList;
import java.util.concurrent.ScheduledExecutorService;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Clock, metrics, threads and failure handling of a member. Exceptions of tasks on {@code timer} and {@code pools} go
 * to {@code faults}.
 *
 * @param metrics registry of the metrics
 * @param timer runs periodic and delayed tasks on one thread
 * @param pools run reads and maintenance on a bounded number of threads
 * @param snapshots format of snapshot files; null if the class path has none
 * @param credentials password hasher and token signer; null if the class path has none
 * @param audit the audit log; null if there is none
 * @param faults ends the member after an unexpected failure
 */
@API(status = API.Status.INTERNAL)
// More than seven components: one per service of the process
public record Environment(
        Clock clock,
        Metrics metrics,
        ScheduledExecutorService timer,
        Pools pools,
        @Nullable SnapshotFormat snapshots,
        @Nullable Credentials credentials,
        @Nullable Audit audit,
        FaultHandler faults,
        MemoryBudget memory,
        ProblemList problems) {}
