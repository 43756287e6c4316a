/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import java.nio.file.Path;
import java.util.List;

/** Makes the engine available as {@code --storage=journal}. */
public final class JournalProvider implements StorageEngineProvider {
    @Override
    public String name() {
        return "journal";
    }

    @Override
    public boolean durable() {
        return true;
    }

    @Override
    public StorageEngine open(Path directory, List<Bucket> buckets) {
        return new JournalEngine(directory, buckets, false);
    }

    @Override
    public StorageEngine openReadOnly(Path directory, List<Bucket> buckets) {
        return new JournalEngine(directory, buckets, true);
    }
}
