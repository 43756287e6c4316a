/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Audit;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.member.runtime.Threads;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** What the startup offers to a feature before the storage is opened. */
@API(status = API.Status.INTERNAL)
public interface FeatureHost {
    Clock clock();

    Metrics metrics();

    MemoryBudget memory();

    ProblemList problems();

    Threads threads();

    /** Returns the waits of the starting thread, which the owner of the member can end. */
    StartWaits waits();

    /** Returns the audit log; null if there is none. */
    @Nullable
    Audit audit();
}
