/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import dev.quorate.api.text.FailureText;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.function.Consumer;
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
    private static final int ERRORS_MAX = 100; // a loader may repeat an error without end

    /**
     * The project's own adapters, by the name of their port without its package. They are also found by name, because a
     * single jar that was packed without merging the service files has only one file for each port.
     */
    private static final Map<String, List<String>> OWN = Map.ofEntries(
            Map.entry("ApiTransport", List.of("dev.quorate.transport.grpc.GrpcApiTransport")),
            Map.entry("CallTracer$Provider", List.of("dev.quorate.tracing.OtlpTracerProvider")),
            Map.entry("ClusterDiscovery", List.of("dev.quorate.discovery.NetworkDiscovery")),
            Map.entry("CredentialProvider", List.of("dev.quorate.security.Credentials")),
            Map.entry("HttpEndpoint", List.of("dev.quorate.transport.http.VertxHttpEndpoint")),
            Map.entry("LogDatabase$Provider", List.of("dev.quorate.log.postgres.PostgresProvider")),
            Map.entry("Metrics", List.of("dev.quorate.transport.http.PrometheusMetrics")),
            Map.entry("MetricsEndpoint", List.of("dev.quorate.transport.http.VertxMetricsEndpoint")),
            Map.entry("ObjectStore$Provider", List.of("dev.quorate.s3.S3Provider")),
            Map.entry(
                    "PeerTransportProvider",
                    List.of(
                            "dev.quorate.transport.grpc.peer.GrpcPeerTransportProvider",
                            "dev.quorate.transport.http.peer.HttpPeerTransportProvider")),
            Map.entry("ReadinessNotifier", List.of("dev.quorate.transport.grpc.socket.EpollReadyNotice")),
            Map.entry("SnapshotFormat", List.of("dev.quorate.storage.bbolt.BboltFormat")),
            Map.entry(
                    "StorageEngineProvider",
                    List.of(
                            "dev.quorate.storage.h2.H2EngineProvider",
                            "dev.quorate.storage.h2.MemoryEngineProvider",
                            "dev.quorate.storage.bbolt.BboltEngineProvider",
                            "dev.quorate.storage.rocksdb.RocksEngineProvider")),
            Map.entry(
                    "StoreProvider",
                    List.of("dev.quorate.client.url.RemoteProvider", "dev.quorate.server.embed.EmbeddedProvider")),
            Map.entry("TlsProvider", List.of("dev.quorate.security.PemTls")));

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

    /** Describes a failure to load a class, with the remedy for a build that has removed it. */
    public static String explainMissing(Error failure) {
        return "cannot load a class: " + FailureText.of(failure)
                + ". If your build minimizes or relocates jars, exclude"
                + " dev.quorate from minimizing, and merge the files in META-INF/services";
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
        return Stream.concat(passed(port).stream(), installed(port).stream().map(Supplier::get));
    }

    /** Like {@link #all}, but reports and skips each adapter that cannot be loaded or created. */
    public <T> List<T> usable(Class<T> port, Consumer<Error> failures) {
        List<T> usable = new ArrayList<>(passed(port).stream().toList());
        for (Supplier<T> adapter : installed(port)) {
            try {
                usable.add(adapter.get());
            } catch (ServiceConfigurationError | LinkageError e) {
                failures.accept(e);
            }
        }
        return usable;
    }

    private static <T> Collection<Supplier<T>> installed(Class<T> port) {
        Adapters.class.getModule().addUses(port);
        Map<String, Supplier<T>> installed = new LinkedHashMap<>();
        loaders(port).forEach(loader -> collect(port, loader, installed));
        loaders(port).forEach(loader -> collectOwn(port, loader, installed));
        return installed.values();
    }

    /**
     * Adds adapters by the name of their class. A copy takes the name and the place of its original, even of one that
     * does not link with the libraries of the host. An error counts only when its place is reached.
     */
    private static <T> void collect(Class<T> port, ClassLoader loader, Map<String, Supplier<T>> installed) {
        Iterator<ServiceLoader.Provider<T>> providers =
                ServiceLoader.load(port, loader).stream().iterator();
        int errors = 0;
        while (errors < ERRORS_MAX) {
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
            } catch (ServiceConfigurationError | LinkageError e) {
                errors++;
                Optional<String> own = ownNames(port).stream()
                        .filter(name -> failsToLink(name, loader, e))
                        .findFirst();
                installed.putIfAbsent(own.orElse(e.toString()), () -> {
                    throw e;
                });
            }
        }
    }

    /** Returns whether a class is the source of an error of the {@link ServiceLoader}, which does not name it. */
    private static boolean failsToLink(String name, ClassLoader loader, Error error) {
        try {
            var _ = Class.forName(name, false, loader).getConstructors();
            return false;
        } catch (ClassNotFoundException | LinkageError e) {
            return e.toString().equals(error.toString());
        }
    }

    private static List<String> ownNames(Class<?> port) {
        return OWN.getOrDefault(port.getName().substring(port.getName().lastIndexOf('.') + 1), List.of());
    }

    private static <T> void collectOwn(Class<T> port, ClassLoader loader, Map<String, Supplier<T>> installed) {
        for (String name : ownNames(port)) {
            byName(port, SHADED + name.substring(PLAIN.length()), loader).ifPresent(copy -> installed.put(name, copy));
            if (!installed.containsKey(name)) {
                byName(port, name, loader).ifPresent(original -> installed.put(name, original));
            }
        }
    }

    private static <T> Optional<Supplier<T>> byName(Class<T> port, String name, ClassLoader loader) {
        Class<? extends T> type;
        try {
            type = Class.forName(name, false, loader).asSubclass(port);
        } catch (ClassNotFoundException | ClassCastException | LinkageError e) {
            return Optional.empty();
        }
        if (type.getModule().isNamed()) {
            return Optional.empty(); // a module declares its adapters, and need not export them
        }
        return Optional.of(() -> {
            try {
                return type.getConstructor().newInstance();
            } catch (ReflectiveOperationException | LinkageError e) {
                Throwable cause = e instanceof InvocationTargetException ? e.getCause() : e;
                throw new ServiceConfigurationError(port.getName() + ": cannot create " + name, cause);
            }
        });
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
