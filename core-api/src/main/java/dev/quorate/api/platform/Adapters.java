/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.function.Supplier;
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
        Map<String, Supplier<T>> installed = new LinkedHashMap<>();
        loaders(port).forEach(loader -> collect(ServiceLoader.load(port, loader), installed));
        return Stream.concat(passed(port).stream(), installed.values().stream().map(Supplier::get));
    }

    /**
     * Adds adapters by the name of their class. A copy takes the name and the place of its original, even of one that
     * does not link with the libraries of the host. An error counts only when its place is reached.
     */
    private static <T> void collect(ServiceLoader<T> loader, Map<String, Supplier<T>> installed) {
        Iterator<ServiceLoader.Provider<T>> providers = loader.stream().iterator();
        while (true) {
            try {
                if (!providers.hasNext()) {
                    return;
                }
                ServiceLoader.Provider<T> provider = providers.next();
                String name = provider.type().getName();
                if (name.startsWith(SHADED)) {
                    installed.put(PLAIN + name.substring(SHADED.length()), provider);
                } else {
                    installed.putIfAbsent(name, provider);
                }
            } catch (ServiceConfigurationError e) {
                String message = e.toString();
                Optional<String> transport = Stream.of(message.split(" "))
                        .filter(word -> word.startsWith(PLAIN + "transport."))
                        .findFirst();
                installed.putIfAbsent(transport.orElse(message), () -> {
                    throw e;
                });
                if (transport.isEmpty()) {
                    return; // the loader may repeat other errors without end
                }
            }
        }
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
