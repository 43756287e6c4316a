/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.recipe.FullHeap;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Services that outlive their member. Each call goes to the member that is attached at that time, and ends when that is
 * detached. The recipes then repeat their calls and create their watchers again, as after any transient failure.
 *
 * <p>Callbacks run on the threads of the member. The services are thread-safe; {@link #attach} and {@link #detach} must
 * not run concurrently.
 */
@API(status = API.Status.INTERNAL)
public final class ReplaceableServices {
    private final CompletableFuture<String> newProcess = new CompletableFuture<>();
    private volatile Target current = refusing(EtcdError.STOPPED.exception());
    private volatile @Nullable Target former; // until all of its calls have ended
    private final Services services = (Services) forward(Services.class, () -> current.guest.services());

    /** A member with its ports, which are kept so that a call creates no proxy. */
    private record Target(GuestServices guest, Map<Method, Object> ports) {
        Target(GuestServices guest) {
            this(guest, new ConcurrentHashMap<>());
        }

        Object port(Method getter) {
            Object port = ports.get(getter);
            return port != null ? port : ports.computeIfAbsent(getter, key -> invoke(key, guest.services(), null));
        }
    }

    /** Creates services without a member. */
    public ReplaceableServices() {}

    public Services services() {
        return services;
    }

    /** Sends later calls to a member. The former one must have been detached. */
    public void attach(Services member) {
        current = new Target(new GuestServices(member, newProcess));
    }

    /** Refuses new calls, but lets the member answer those in flight; see {@link GuestServices#drain}. */
    public void drain() {
        current.guest.drain();
    }

    /**
     * Ends the calls and streams in flight, and drops the reference to the member. Call this method or {@link #drain}
     * before the member closes. It may be repeated after an {@link OutOfMemoryError}.
     *
     * @param cause an {@code UNAVAILABLE} error. Later calls fail with it too, but with a certain outcome
     * @param reason explains that to the later calls; may be empty
     */
    public void detach(EtcdException cause, String reason) {
        Target ending = Objects.requireNonNullElse(former, current);
        former = ending;
        current = refusing(cause.refused(reason));
        try {
            ending.guest.stop(cause);
        } catch (Error e) {
            FullHeap.note(e); // a repetition skips the stream that was being stopped
            throw e;
        }
        former = null;
    }

    /** Calls the listeners of {@link Health#whenNewProcessIsNeeded}. */
    public void requestNewProcess(String reason) {
        newProcess.complete(reason);
    }

    private Target refusing(EtcdException cause) {
        GuestServices stopped = new GuestServices((Services) absent(Services.class, cause), newProcess);
        stopped.stop(cause);
        return new Target(stopped);
    }

    /** Returns a port without a member. A stopped {@link GuestServices} still opens, polls and closes watch streams. */
    private static Object absent(Class<?> port, EtcdException cause) {
        return proxy(port, (self, method, arguments) -> {
            if (GuestServices.isPort(method.getReturnType())) {
                return absent(method.getReturnType(), cause);
            } else if (method.getReturnType() == void.class || method.getReturnType() == WatchResponse.class) {
                return null;
            }
            throw cause;
        });
    }

    /** Returns a port that looks up its target for each call, so that callers may keep it. */
    private Object forward(Class<?> port, Supplier<Object> target) {
        Map<Method, Object> ports = new ConcurrentHashMap<>();
        return proxy(port, (self, method, arguments) -> {
            Class<?> type = method.getReturnType();
            Object known = port == Services.class ? ports.get(method) : null;
            if (known != null) {
                return known;
            } else if (method.getDeclaringClass() == Object.class) {
                return GuestServices.callOfObject(self, method, arguments, port);
            } else if (port != Services.class || !GuestServices.isPort(type)) {
                return invoke(method, target.get(), arguments);
            }
            return services.equals(self) && arguments == null
                    ? ports.computeIfAbsent(method, getter -> forward(type, () -> current.port(getter)))
                    : forward(type, () -> invoke(method, target.get(), arguments));
        });
    }

    private static Object invoke(Method method, Object target, Object @Nullable [] arguments) {
        try {
            return method.invoke(target, arguments);
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
        }
    }

    private static Object proxy(Class<?> port, InvocationHandler calls) {
        return Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, calls);
    }
}
