/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * Services that outlive their member. Each call goes to the member that is attached at that time, and ends when that is
 * detached. The recipes then repeat their calls and create their watchers again, as after any transient failure.
 *
 * <p>Callbacks run on the threads of the member. The services are thread-safe; {@link #attach} and {@link #detach} must
 * not run concurrently.
 */
@API(status = API.Status.INTERNAL)
public final class ReplaceableServices {
    private volatile GuestServices current = refusing(EtcdError.STOPPED.exception());
    private final Services services = (Services) forward(Services.class, () -> current.services());

    /** Creates services without a member. */
    public ReplaceableServices() {}

    public Services services() {
        return services;
    }

    /** Sends later calls to a member. The former one must have been detached. */
    public void attach(Services member) {
        current = new GuestServices(member);
    }

    /** Refuses new calls, but lets the member answer those in flight; see {@link GuestServices#drain}. */
    public void drain() {
        current.drain();
    }

    /**
     * Ends the calls and streams in flight, and drops the reference to the member. Call this method or {@link #drain}
     * before the member closes.
     *
     * @param cause an {@code UNAVAILABLE} error. Later calls fail with it too, but with a certain outcome
     * @param reason explains that to the later calls; may be empty
     */
    public void detach(EtcdException cause, String reason) {
        GuestServices former = current;
        current = refusing(cause.refused(reason));
        former.stop(cause);
    }

    private static GuestServices refusing(EtcdException cause) {
        GuestServices stopped = new GuestServices((Services) absent(Services.class, cause));
        stopped.stop(cause);
        return stopped;
    }

    /** Returns a port without a member. A stopped {@link GuestServices} still opens, polls and closes watch streams. */
    private static Object absent(Class<?> port, EtcdException cause) {
        return proxy(port, (self, method, arguments) -> {
            if (GuestServices.isPort(method.getReturnType())) {
                return absent(method.getReturnType(), cause);
            } else if (method.getReturnType() == void.class || method.getName().equals("poll")) {
                return null;
            }
            throw cause;
        });
    }

    /** Returns a port that looks up its target for each call, so that callers may keep it. */
    @SuppressWarnings("ReferenceEquality") // implements equals
    private static Object forward(Class<?> port, Supplier<Object> target) {
        return proxy(port, (self, method, arguments) -> switch (method.getName()) {
            case "equals" -> self == arguments[0];
            case "hashCode" -> System.identityHashCode(self);
            case "toString" -> port.getSimpleName();
            default ->
                port == Services.class && GuestServices.isPort(method.getReturnType())
                        ? forward(method.getReturnType(), () -> invoke(method, target.get(), arguments))
                        : invoke(method, target.get(), arguments);
        });
    }

    private static Object invoke(Method method, Object target, Object[] arguments) {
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
