/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.raft.spi.Entry;
import dev.quorate.server.config.MemberConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import org.apiguardian.api.API;

/** Applies log entries to the store of a member that does not run, as its next startup would. */
@API(status = API.Status.INTERNAL)
public final class LogReplay implements AutoCloseable {
    /** Passes a failure on to the caller. */
    public static final FaultHandler FAULTS = cause -> {
        throw new IllegalStateException("failed to apply the log", cause);
    };

    private static final int BATCH_ENTRIES = 100;

    private final ReceivedSnapshots none = ReceivedSnapshots.temporary(Path.of(""), null);
    private final Member member;

    /** Loads the state of a store. */
    public LogReplay(StorageEngine engine, MemberConfig config, Environment environment) {
        member = Member.restore(engine, none, new MemberSettings(0, 0, config), environment);
    }

    /** Returns an environment that runs no background work, which resumes when the member runs. */
    public static Environment environment(Clock clock, ScheduledExecutorService timer) {
        Executor never = task -> {};
        Pools pools = new Pools(never, never, never, never, never);
        return new Environment(
                clock,
                Metrics.NONE,
                timer,
                pools,
                null,
                null,
                null,
                FAULTS,
                MemoryBudget.ofJvm(),
                new ProblemList(clock, Metrics.NONE));
    }

    /** Applies the entries. The store then has the index of the last one as its mark, and is not flushed. */
    public static void apply(StorageEngine engine, List<Entry> entries, MemberConfig config, Environment environment) {
        try (LogReplay replay = new LogReplay(engine, config, environment)) {
            replay.apply(entries);
        }
    }

    private void apply(List<Entry> entries) {
        for (int from = 0; from < entries.size(); from += BATCH_ENTRIES) {
            member.stateMachine().apply(entries.subList(from, Math.min(entries.size(), from + BATCH_ENTRIES)));
            member.dispatchWatchEvents(); // releases the changes
        }
    }

    /** Also completes their compactions, so that a long log needs no more memory than it did. Returns the revision. */
    public long applyAndCompact(List<Entry> entries) {
        apply(entries);
        member.completeCompaction();
        return member.state().store().revision();
    }

    @Override
    public void close() {
        member.stop();
        none.close();
    }
}
