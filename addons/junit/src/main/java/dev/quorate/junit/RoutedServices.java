/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.Watches;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Services that choose a member for each call, as a remote client does. */
final class RoutedServices implements Services {
    private final Supplier<Router.Connection> connector;
    private final UnaryOperator<Services> identity;

    RoutedServices(Router router, Supplier<Optional<TestMember>> choice, Predicate<TestMember> usable) {
        this(() -> router.connect(choice.get(), usable), UnaryOperator.identity());
    }

    private RoutedServices(Supplier<Router.Connection> connector, UnaryOperator<Services> identity) {
        this.connector = connector;
        this.identity = identity;
    }

    @Override
    public Services as(Caller caller) {
        return new RoutedServices(connector, services -> services.as(caller));
    }

    @Override
    public Services asStream(Caller caller) {
        return new RoutedServices(connector, services -> services.asStream(caller));
    }

    @Override
    public Kv kv() {
        return routed(Kv.class, Services::kv);
    }

    @Override
    public Watches watches() {
        return onAvailable -> new RoutedWatchStream(
                connector, services -> identity.apply(services).watches(), onAvailable);
    }

    @Override
    public Leases leases() {
        return routed(Leases.class, Services::leases);
    }

    @Override
    public Locks locks() {
        return routed(Locks.class, Services::locks);
    }

    @Override
    public Elections elections() {
        return routed(Elections.class, Services::elections);
    }

    @Override
    public Cluster cluster() {
        return routed(Cluster.class, Services::cluster);
    }

    @Override
    public Maintenance maintenance() {
        return routed(Maintenance.class, Services::maintenance);
    }

    @Override
    public Auth auth() {
        return routed(Auth.class, Services::auth);
    }

    @Override
    public Health health() {
        return routed(Health.class, Services::health);
    }

    private <T> T routed(Class<T> port, Function<Services, T> of) {
        return port.cast(Proxy.newProxyInstance(
                port.getClassLoader(), new Class<?>[] {port}, (proxy, method, arguments) -> {
                    if (method.getDeclaringClass() == Object.class) {
                        return method.invoke(of, arguments);
                    }
                    Function<Services, @Nullable Object> call =
                            services -> invoke(method, of.apply(identity.apply(services)), arguments);
                    if (method.getReturnType() == CompletableFuture.class) {
                        return later(call, arguments == null ? null : arguments[0]);
                    }
                    try (Router.Connection connection = connector.get()) {
                        return call.apply(connection.services);
                    }
                }));
    }

    private CompletableFuture<?> later(Function<Services, @Nullable Object> call, @Nullable Object request) {
        CompletableFuture<@Nullable Object> result = new CompletableFuture<>();
        try {
            Router.Connection connection = connector.get();
            result.whenComplete((value, failure) -> connection.close());
            connection.cut.thenAccept(error -> result.completeExceptionally(error.exception()));
            CompletableFuture<?> source =
                    (CompletableFuture<?>) Objects.requireNonNull(call.apply(connection.services));
            result.whenComplete((value, failure) -> source.cancel(false));
            source.whenComplete((value, failure) -> {
                if (failure == null && connection.losesResponseTo(request)) {
                    result.completeExceptionally(
                            new EtcdException(StatusCode.UNAVAILABLE, "the test cluster has lost the response"));
                } else if (failure == null) {
                    result.complete(value);
                } else {
                    result.completeExceptionally(EtcdException.causeOf(failure));
                }
            });
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        }
        return result;
    }

    private static @Nullable Object invoke(Method method, Object target, @Nullable Object @Nullable [] arguments) {
        try {
            return method.invoke(target, arguments);
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        }
    }
}
