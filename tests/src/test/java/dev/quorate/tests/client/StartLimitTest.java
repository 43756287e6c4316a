/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.QuorateException;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.testing.RefusingPort;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The wait of {@code open} for a remote store. */
@Tag("slow")
@Timeout(60)
class StartLimitTest {
    private static QuorateBuilder patient(String url) {
        return Quorate.builder(url).startLimit(ChronoUnit.FOREVER.getDuration());
    }

    private static EmbeddedMember member() {
        return EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    }

    @Test
    void waitsThroughAnOutageThatOutlastsTheTimeoutOfACall() throws IOException {
        AtomicInteger connections = new AtomicInteger();
        try (EmbeddedMember member = member();
                Relay relay = new Relay(() -> {
                    connections.incrementAndGet();
                    return URI.create(member.clientUrls().getFirst()).getPort();
                })) {
            relay.cut(_ -> true);
            CompletableFuture<Quorate> opening = CompletableFuture.supplyAsync(
                    patient(relay.url()).timeLimit(Duration.ofMillis(300))::open, Thread::startVirtualThread);
            await("several attempts", () -> connections.get() > 4 || opening.isDone());
            assertThat(opening).isNotDone();
            relay.heal();
            get(opening).close();
        }
    }

    @Test
    void namesTheEndpointAndTheCauseAtTheLimit() throws IOException {
        try (RefusingPort port = new RefusingPort()) {
            String url = "http://127.0.0.1:" + port.number();
            await(
                    "the cause",
                    () -> { // a slow attempt to connect may end after the limit
                        String text = assertThatExceptionOfType(QuorateException.class)
                                .isThrownBy(Quorate.builder(url).startLimit(Duration.ofMillis(200))::open)
                                .withCauseInstanceOf(TimeoutException.class)
                                .withMessageContaining("within 200 ms")
                                .matches(QuorateException::mayPass)
                                .actual()
                                .toString();
                        return text.contains(url) && text.contains("refused");
                    });
        }
    }

    @Test
    void endsAtAnInterrupt() throws IOException {
        try (RefusingPort port = new RefusingPort()) {
            Thread.currentThread().interrupt();
            assertThatExceptionOfType(QuorateException.class)
                    .isThrownBy(patient("http://127.0.0.1:" + port.number())::open)
                    .withCauseInstanceOf(InterruptedException.class);
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void needsNoPermissionButFailsAtOnceWithAWrongPassword() {
        try (EmbeddedMember member = member()) {
            Auth auth = member.auth();
            get(auth.userAdd(AuthUserAddRequest.withoutPassword("root")));
            get(auth.userGrantRole("root", "root"));
            get(auth.userAdd(AuthUserAddRequest.of("app", "secret")));
            get(auth.enable());
            String url = member.clientUrls().getFirst();
            patient(url).user("app", "secret").open().close();
            assertThatExceptionOfType(QuorateException.class)
                    .isThrownBy(patient(url).user("app", "wrong")::open)
                    .matches(failure -> failure.is(EtcdError.AUTH_FAILED));
        }
    }

    @Test
    void isRejectedForTheServicesOfAMember() {
        try (Quorate store = Quorate.open("mem:")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(Quorate.builder(store.services()).startLimit(Duration.ofSeconds(1))::open)
                    .withMessageContaining("start limit has no effect");
        }
    }
}
