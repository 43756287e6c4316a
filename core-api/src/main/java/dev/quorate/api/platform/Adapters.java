/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * The implementations of ports. An object that a program has passed comes first, then those of the thread's context
 * class loader, then those of the loader of the port. The last step serves threads of the JDK's pools, whose loader
 * does not see into an executable jar. A copy in {@code quorate-shaded} replaces its original, whatever the order of
 * the class path, because only the copies fit each other. Immutable.
 */
@API(status = API.Status.INTERNAL)
public final class Adapters {
    /** Only the adapters on the class path or module path. */
    public static final Adapters INSTALLED = new Adapters(Map.of());

    private static final String PLAIN = "dev.quorate.";
    private static final String SHADED = "dev.quorate.shaded.";

    private final Map<Class<?>, Object> passed;

    private Adapters(Map<Class<?>, Object> passed) {
        this.passed = passed;
    }

    /** Returns a copy that prefers an object. It replaces the one passed before for this port. */
    public <T> Adapters with(Class<T> port, T adapter) {
        Map<Class<?>, Object> more = new HashMap<>(passed);
        more.put(port, port.cast(adapter));
        return new Adapters(Map.copyOf(more));
    }

    /** Returns the object that was passed for a port. */
    public <T> Optional<T> passed(Class<T> port) {
        return Optional.ofNullable(passed.get(port)).map(port::cast);
    }

    /** Returns the preferred adapter of a port. */
    public <T> Optional<T> first(Class<T> port) {
        return all(port).findFirst();
    }

    /** Returns the adapters of a port, in the order of preference. Each is created when the stream reaches it. */
    public <T> Stream<T> all(Class<T> port) {
        Adapters.class.getModule().addUses(port);
        Set<String> seen = new HashSet<>();
        Stream<T> installed = loaders(port)
                .flatMap(loader -> preferShaded(ServiceLoader.load(port, loader)))
                .filter(provider -> seen.add(original(provider)))
                .map(ServiceLoader.Provider::get);
        return Stream.concat(passed(port).stream(), installed);
    }

    /** The copies take the places of their originals, so that the adapters of an application keep theirs. */
    private static <T> Stream<ServiceLoader.Provider<T>> preferShaded(ServiceLoader<T> loader) {
        Map<String, ServiceLoader.Provider<T>> byOriginal = new LinkedHashMap<>();
        loader.stream()
                .forEach(provider -> byOriginal.merge(
                        original(provider),
                        provider,
                        (earlier, later) -> later.type().getName().startsWith(SHADED) ? later : earlier));
        return byOriginal.values().stream();
    }

    private static String original(ServiceLoader.Provider<?> provider) {
        return provider.type().getName().replace(SHADED, PLAIN);
    }

    private static Stream<ClassLoader> loaders(Class<?> port) {
        ClassLoader context = Thread.currentThread().getContextClassLoader();
        return context != null && sees(context, port)
                ? Stream.of(context, port.getClassLoader()).distinct()
                : Stream.of(port.getClassLoader());
    }

    /** A loader with another copy of the port has adapters that do not fit. */
    private static boolean sees(ClassLoader loader, Class<?> port) {
        try {
            return Class.forName(port.getName(), false, loader) == port;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }
}
