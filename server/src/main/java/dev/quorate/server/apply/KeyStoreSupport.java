/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.alarm.Quota;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.lease.Lessor;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.SavedIndex;
import dev.quorate.server.replication.RequestTimes;
import dev.quorate.server.replication.SlowRequests;
import dev.quorate.server.runtime.Environment;
import dev.quorate.server.runtime.MemberSettings;
import java.util.concurrent.atomic.AtomicInteger;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Quota, compaction and statistics of the key store.
 *
 * @param quota limits the size of storage
 * @param memory limits the key index and the leases
 * @param compactor removes the rows of compacted revisions
 * @param counts counts operations on keys
 * @param times measures requests
 * @param openSnapshots number of views of storage that snapshots for clients and followers keep open
 * @param savedIndex the copy of the key index for the next start; null if the member keeps none
 */
@API(status = API.Status.INTERNAL)
public record KeyStoreSupport(
        Quota quota,
        KeyMemory memory,
        Compactor compactor,
        OperationCounts counts,
        RequestTimes times,
        AtomicInteger openSnapshots,
        @Nullable SavedIndex savedIndex) {
    static KeyStoreSupport of(
            StorageEngine engine,
            MvccStore store,
            @Nullable SavedIndex saved,
            Lessor lessor,
            MemberSettings settings,
            Environment environment) {
        MemoryBudget budget = environment.memory();
        boolean onHeap = settings.config().storage().engine().equals("memory");
        long quotaBytes = onHeap && settings.quotaBytes() == 0
                ? Math.min(Quota.DEFAULT_BYTES, KeyMemory.rowBytesMax(budget.share(MemoryBudget.Use.KEYS)))
                : settings.quotaBytes();
        return new KeyStoreSupport(
                new Quota(quotaBytes, engine::sizeOnDisk),
                new KeyMemory(store, lessor, onHeap ? engine::sizeOnDisk : () -> 0, quotaBytes >= 0, budget),
                new Compactor(
                        store.writer(),
                        environment.timer(),
                        environment.pools().compaction(),
                        settings.config().service().compaction(),
                        deferredHashBytesMax(settings, budget),
                        new CompactionTimes(environment.clock(), environment.metrics())),
                new OperationCounts(environment.metrics()),
                new RequestTimes(
                        environment.clock(),
                        environment.metrics(),
                        new SlowRequests(
                                settings.config().maintenance().monitoring().slowApply(), environment.metrics())),
                new AtomicInteger(),
                saved);
    }

    /** No hash is deferred if the check of compactions will request each. */
    private static long deferredHashBytesMax(MemberSettings settings, MemoryBudget budget) {
        return settings.config().maintenance().corruption().compactionInterval().isZero()
                ? budget.share(MemoryBudget.Use.KEYS).limitBytes() / 10
                : 0;
    }
}
