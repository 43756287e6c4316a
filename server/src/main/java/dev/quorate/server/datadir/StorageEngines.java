/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.MemberConfig;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/** The storage engines on the class path. */
@API(status = API.Status.INTERNAL)
public final class StorageEngines {
    private static final Set<String> MODULES = Set.of("bbolt", "h2", "rocksdb");

    private StorageEngines() {}

    /**
     * Finds a storage engine by name.
     *
     * @throws BootException if there is no engine with this name; the message lists the available ones
     */
    public static StorageEngineProvider named(String name) {
        return named(name, Adapters.INSTALLED);
    }

    /** Finds a storage engine by name, like {@link #named(String)}, among these adapters. */
    public static StorageEngineProvider named(String name, Adapters adapters) {
        List<StorageEngineProvider> known =
                adapters.all(StorageEngineProvider.class).toList();
        return known.stream()
                .filter(provider -> provider.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new BootException("storage " + name + " is not known; there are: "
                        + known.stream()
                                .map(StorageEngineProvider::name)
                                .sorted()
                                .collect(Collectors.joining(", "))
                        + (MODULES.contains(name) ? "; add quorate-storage-" + name + " to the class path" : "")));
    }

    /** Returns whether the configured engine is durable. An unknown engine counts as durable, and fails to open. */
    public static boolean isDurable(MemberConfig config, Adapters adapters) {
        return adapters.all(StorageEngineProvider.class)
                .filter(provider -> provider.name().equals(config.storage().engine()))
                .findFirst()
                .map(StorageEngineProvider::durable)
                .orElse(true);
    }

    /** Returns a configuration with the engine that has written its data directory, if the directory has a store. */
    public static MemberConfig detect(MemberConfig config) {
        Optional<String> stored = DataDir.storedEngine(config.storage().dataDir());
        return stored.isEmpty() ? config : config.withStorage(storage -> storage.withEngine(stored.get()));
    }
}
