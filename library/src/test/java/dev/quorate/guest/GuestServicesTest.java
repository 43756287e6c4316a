/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Services;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GuestServicesTest {
    private final CompletableFuture<Object> answer = new CompletableFuture<>();

    private static <T> T returning(Class<T> type, Object result) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> result));
    }

    private CompletableFuture<?> call(Executor executor) {
        Services direct = returning(Services.class, returning(Cluster.class, answer));
        return new GuestServices(direct, executor).services().cluster().memberList(false);
    }

    /** Returns whether a parameter or result carries calls, and not only data. */
    private static boolean isActive(Type type) {
        return switch (type) {
            case ParameterizedType generic ->
                isActive(generic.getRawType())
                        || Stream.of(generic.getActualTypeArguments()).anyMatch(GuestServicesTest::isActive);
            case Class<?> raw -> raw.isInterface() && !raw.isSealed() && !Collection.class.isAssignableFrom(raw);
            default -> false;
        };
    }

    /** Each of these needs a case in {@link GuestServices}, except the limit of a response's memory. */
    @Test
    void knowsEachCallbackAndStream() {
        Stream<String> active = Stream.of(Services.class.getMethods())
                .map(Method::getReturnType)
                .filter(port -> GuestServices.isPort(port) && port != Services.class)
                .flatMap(port -> Stream.of(port.getMethods()))
                .filter(method -> isActive(method.getGenericReturnType())
                        || Stream.of(method.getGenericParameterTypes()).anyMatch(GuestServicesTest::isActive))
                .map(method -> method.getDeclaringClass().getSimpleName() + "." + method.getName());
        assertThat(active)
                .containsExactlyInAnyOrder(
                        "Elections.observe",
                        "Health.whenLeaderLost",
                        "Health.whenNewProcessIsNeeded",
                        "Health.whenServingChanges",
                        "Kv.rangeStream",
                        "Kv.within",
                        "Maintenance.snapshot",
                        "Watches.open");
    }

    @Test
    void healthInheritsNoDefault() {
        assertThat(GuestHealth.class.getMethods()).noneMatch(Method::isDefault);
    }

    @Test
    void drainEndsOnlyTheWaitsForALockOrALeadership() {
        Services direct = (Services) Proxy.newProxyInstance(
                Services.class.getClassLoader(),
                new Class<?>[] {Services.class},
                (_, port, _) -> returning(port.getReturnType(), new CompletableFuture<>()));
        ReplaceableServices member = new ReplaceableServices();
        member.attach(direct);
        Services services = member.services();
        List<CompletableFuture<?>> waits = List.of(
                services.locks().lock(Bytes.EMPTY, 1), services.elections().campaign(Bytes.EMPTY, 1, Bytes.EMPTY));
        CompletableFuture<?> other = services.cluster().memberList(false);
        member.drain();
        assertThat(waits).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(other).isNotDone();
    }

    @Test
    void storeWithoutAMemberStillRequestsANewProcess() {
        ReplaceableServices store = new ReplaceableServices();
        List<String> reasons = new ArrayList<>();
        store.services().health().whenNewProcessIsNeeded(reasons::add);
        store.requestNewProcess("a port stays bound");
        assertThat(reasons).containsExactly("a port stays bound");
        assertThat(store.services().health().hasLeader()).isFalse();
    }

    @Test
    void answersOnAThreadOfItsOwnIfTheExecutorThrows() throws Exception {
        CompletableFuture<String> thread = call(_ -> {
                    throw new IllegalStateException("the application has stopped");
                })
                .thenApply(_ -> Thread.currentThread().getName());
        answer.complete(null);
        assertThat(thread.get(60, TimeUnit.SECONDS)).isEqualTo("quorate-callback");
    }

    @Test
    void answersAndLogsIfTheExecutorLacksAClass() throws Exception {
        List<String> messages = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger("dev.quorate.Quorate");
        logger.setFilter(line -> !messages.add(line.getMessage()));
        try {
            CompletableFuture<?> result = call(_ -> {
                throw new NoClassDefFoundError("org/example/Context");
            });
            answer.complete(null);
            assertThat(result.get(60, TimeUnit.SECONDS)).isNull();
        } finally {
            logger.setFilter(null);
        }
        assertThat(messages).anyMatch(message -> message.contains("org/example/Context"));
    }
}
