/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class CallHandlersTest {
    private final CallHandlers handlers = new CallHandlers();

    private static void assertFailure(CompletableFuture<Bytes> response, Reason reason, String text) {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        response.whenComplete((body, thrown) -> failure.set(thrown));
        assertThat(failure.get())
                .isInstanceOfSatisfying(
                        PeerCallException.class,
                        cause -> assertThat(cause.reason()).isEqualTo(reason))
                .hasMessage(text);
    }

    @Test
    void returnsTheResponseOfTheHandler() {
        handlers.register("echo", CompletableFuture::completedFuture);

        assertThat(handlers.contains("echo")).isTrue();
        assertThat(handlers.call("echo", Bytes.utf8("x"))).isCompletedWithValue(Bytes.utf8("x"));
    }

    @Test
    void failsWithoutAHandler() {
        assertThat(handlers.contains("none")).isFalse();
        assertFailure(handlers.call("none", Bytes.EMPTY), Reason.NOT_HANDLED, "there is no handler for calls of none");
    }

    @Test
    void unwrapsTheExceptionOfTheHandler() {
        PeerCallException refused = new PeerCallException(Reason.REFUSED, "lease not found");
        handlers.register("wrapped", request -> CompletableFuture.failedFuture(new CompletionException(refused)));
        handlers.register("other", request -> CompletableFuture.failedFuture(new IllegalStateException("closed")));

        assertFailure(handlers.call("wrapped", Bytes.EMPTY), Reason.REFUSED, "lease not found");
        assertFailure(handlers.call("other", Bytes.EMPTY), Reason.REFUSED, "closed");
    }

    @Test
    void rejectsASecondHandler() {
        handlers.register("echo", CompletableFuture::completedFuture);
        assertThatThrownBy(() -> handlers.register("echo", CompletableFuture::completedFuture))
                .isInstanceOf(IllegalStateException.class);
    }
}
