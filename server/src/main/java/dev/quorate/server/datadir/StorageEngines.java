/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.logging.Logs;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/** The storage engines on the class path. */
@API(status = API.Status.INTERNAL)
public final class StorageEngines {
    private static final Set<String> MODULES = Set.of("bbolt", "h2", "rocksdb");
    private static final String SERVICES = "META-INF/services/" + StorageEngineProvider.class.getName();
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet(); // a startup looks its engine up repeatedly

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
        List<Error> failures = new ArrayList<>();
        List<StorageEngineProvider> known = adapters.usable(StorageEngineProvider.class, failures::add);
        String problem = failures.isEmpty() ? "" : describe(failures.get(0));
        for (StorageEngineProvider provider : known) {
            if (provider.name().equals(name)) {
                if (!problem.isEmpty() && LOGGED.add(problem)) {
                    Logs.of(StorageEngines.class).warn("{}", problem);
                }
                return provider;
            }
        }
        String remedy = MODULES.contains(name)
                ? "add quorate-storage-" + name + " to the class path"
                : "the jar of another engine belongs in lib/ext, or on an application's class path";
        throw new BootException(
                "storage " + name + " is not known; there are: "
                        + known.stream()
                                .map(StorageEngineProvider::name)
                                .sorted()
                                .collect(Collectors.joining(", "))
                        + "; " + (problem.isEmpty() ? remedy : problem),
                failures.isEmpty() ? null : failures.get(0));
    }

    /** The service loader's errors name no jar, so this tries the classes of each service file again. */
    private static String describe(Error failure) {
        ClassLoader loader = Objects.requireNonNullElse(
                Thread.currentThread().getContextClassLoader(), StorageEngines.class.getClassLoader());
        StringJoiner jars = new StringJoiner(", ", "in ", "").setEmptyValue(reason(failure));
        loader.resources(SERVICES).forEach(file -> {
            try (InputStream in = file.openStream()) {
                for (String type : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("#.*|\\s", -1)) {
                    if (!type.isEmpty()) {
                        var _ = loader.loadClass(type)
                                .asSubclass(StorageEngineProvider.class)
                                .getConstructor()
                                .newInstance();
                    }
                }
            } catch (IOException | ReflectiveOperationException | ClassCastException | LinkageError e) {
                jars.add(file.getPath().replaceAll("^file:|!?/" + SERVICES, "") + " " + reason(e));
            }
        });
        return "cannot load a storage engine " + jars
                + "; remove its jar, or install a build for this Java version with all its libraries";
    }

    private static String reason(Throwable failure) {
        Throwable cause = failure.getCause();
        String kind = failure instanceof ClassNotFoundException ? "missing class " : "";
        return cause != null
                ? reason(cause)
                : "(" + kind + Objects.requireNonNullElse(failure.getMessage(), failure) + ")";
    }

    /** Returns whether the configured engine is durable. An unknown engine counts as durable, and fails to open. */
    public static boolean isDurable(MemberConfig config, Adapters adapters) {
        return adapters.usable(StorageEngineProvider.class, reportedByNamed -> {}).stream()
                .filter(provider -> provider.name().equals(config.get(Flags.STORAGE)))
                .findFirst()
                .map(StorageEngineProvider::durable)
                .orElse(true);
    }

    /** Returns a configuration with the engine that has written its data directory, if the directory has a store. */
    public static MemberConfig detect(MemberConfig config) {
        Optional<String> stored = DataDir.storedEngine(config.get(Flags.DATA_DIR));
        return stored.isEmpty() ? config : config.with(Flags.STORAGE, stored.get());
    }
}
