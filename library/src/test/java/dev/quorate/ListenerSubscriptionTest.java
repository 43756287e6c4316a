/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.RangeResponse;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The start of a watch or a view on a store that never answers. */
@Timeout(60)
class ListenerSubscriptionTest {
    private final CompletableFuture<RangeResponse> page = new CompletableFuture<>();
    private final CompletableFuture<Boolean> streamClosed = new CompletableFuture<>();
    private Runnable onCreate = () -> {};

    private <T> T silent(Class<T> port) {
        return port.cast(Proxy.newProxyInstance(
                port.getClassLoader(), new Class<?>[] {port}, (proxy, method, arguments) -> {
                    switch (method.getName()) {
                        case "create" -> onCreate.run();
                        case "close" -> streamClosed.complete(true);
                        case "reportResumptions" -> {
                            return false;
                        }
                        default -> {}
                    }
                    Class<?> type = method.getReturnType();
                    return type == CompletableFuture.class ? page : type.isInterface() ? silent(type) : null;
                }));
    }

    private Quorate open(Duration limit) {
        return Quorate.builder(silent(Services.class)).timeLimit(limit).open();
    }

    private static void assertFails(Runnable call, StatusCode code) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        QuorateException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    @Test
    void leavesNothingBehindAtTheTimeLimit() {
        try (Quorate store = open(Duration.ofMillis(1))) {
            assertFails(() -> store.watch("a", changes -> {}), StatusCode.DEADLINE_EXCEEDED);
            assertThat(streamClosed).isDone();
            assertFails(() -> store.view("a"), StatusCode.DEADLINE_EXCEEDED);
            assertThat(page).isCancelled();
        }
    }

    @Test
    void leavesNothingBehindAtAnInterrupt() {
        try (Quorate store = open(Duration.ofDays(1))) {
            onCreate = Thread.currentThread()::interrupt;
            assertFails(() -> store.watch("a", changes -> {}), StatusCode.CANCELED);
            assertThat(Thread.interrupted()).isTrue();
            assertThat(streamClosed).isDone();
        }
    }

    @Test
    void endsIfTheClientIsClosedDuringTheStart() {
        Quorate store = open(Duration.ofDays(1));
        onCreate = store::close;
        assertFails(() -> store.watch("a", changes -> {}), StatusCode.CANCELED);
        assertThat(streamClosed).isDone();
    }
}
