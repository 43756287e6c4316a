/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;

/** The engine {@code bbolt}: one file, {@code db}, in the format of etcd's store. */
@API(status = API.Status.INTERNAL)
public final class BboltEngineProvider implements StorageEngineProvider {
    /** Creates the provider; called by {@link java.util.ServiceLoader}. */
    public BboltEngineProvider() {}

    @Override
    public String name() {
        return "bbolt";
    }

    @Override
    public boolean durable() {
        return true;
    }

    @Override
    public StorageEngine open(Path directory, List<Bucket> buckets) {
        return open(directory, buckets, EngineContext.unmeasured(CommitSettings.DEFAULTS));
    }

    @Override
    public StorageEngine open(Path directory, List<Bucket> buckets, CommitSettings commits) {
        return open(directory, buckets, EngineContext.unmeasured(commits));
    }

    @Override
    public StorageEngine open(
            Path directory, List<Bucket> buckets, CommitSettings commits, Clock clock, Metrics metrics) {
        return open(directory, buckets, EngineContext.ofJvm(commits, clock, metrics));
    }

    @Override
    @API(status = API.Status.INTERNAL)
    public StorageEngine open(Path directory, List<Bucket> buckets, EngineContext context) {
        BboltSettings settings = BboltSettings.of(context.commits(), context.memory());
        context.memory().share(MemoryBudget.Use.CACHES).take(settings.cacheBytes() + settings.pendingBytesMax());
        CommitPhases phases = new CommitPhases(context.clock(), context.metrics());
        return BboltEngine.open(new LocalDisk(context.commits().sync()), directory, buckets, settings, phases);
    }

    @Override
    public StorageEngine openReadOnly(Path directory, List<Bucket> buckets) {
        return BboltEngine.openReadOnly(
                new LocalDisk(true), directory, buckets, BboltSettings.of(CommitSettings.DEFAULTS));
    }
}
