/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import static dev.quorate.api.waiting.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ConnectionState;
import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.Subscription;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Provokes each state of a connection, in the ways that the manual lists. */
@QuorateTest
@Tag("slow")
@Timeout(300)
class ConnectionStatesTest {
    private static QuorateBuilder impatient(QuorateBuilder options) {
        return options.ttl(Duration.ofSeconds(2));
    }

    private static QuorateBuilder remote(URI endpoint) {
        return impatient(Quorate.builder(endpoint.toString()));
    }

    /** Waits for a loss with a cause. An earlier loss may have another one, so each attempt follows anew. */
    private static void awaitCause(Quorate store, String text) throws InterruptedException {
        BlockingQueue<ConnectionState> states = new LinkedBlockingQueue<>();
        await("the cause " + text, () -> {
            try (Subscription _ = store.followConnection(states::add)) {
                return states.take().cause().contains(text);
            }
        });
    }

    private static void losesAndRegains(Quorate store, Runnable fault, String cause, Runnable remedy)
            throws InterruptedException {
        AtomicBoolean connected = new AtomicBoolean();
        try (Subscription _ = store.followConnection(state -> connected.set(state.connected()))) {
            await("the connection", connected::get);
            fault.run();
            await("the loss", () -> !connected.get());
            awaitCause(store, cause);
            remedy.run();
            await("the new connection", connected::get);
        }
    }

    @Test
    void noEndpoint(TestCluster cluster, @Endpoint URI endpoint) throws InterruptedException {
        TestMember member = cluster.members().getFirst();
        try (Quorate store = remote(endpoint).open()) {
            losesAndRegains(store, () -> cluster.stop(member), "cannot connect to", () -> cluster.restart(member));
        }
    }

    @Test
    void noQuorum(@Members(3) TestCluster cluster, @Endpoint URI endpoint) throws InterruptedException {
        TestMember member = cluster.members().getFirst();
        try (Quorate store = remote(endpoint).open()) {
            losesAndRegains(store, () -> cluster.isolate(member), "no leader", cluster::heal);
        }
        Quorate embedded = member.client(ConnectionStatesTest::impatient);
        losesAndRegains(embedded, () -> cluster.isolate(member), "no leader", cluster::heal);
    }

    @Test
    void aRestartingMember(TestCluster cluster) throws InterruptedException {
        TestMember member = cluster.members().getFirst();
        Quorate store = member.client(ConnectionStatesTest::impatient);
        losesAndRegains(store, () -> cluster.stop(member), "is stopped", () -> cluster.restart(member));
    }

    @Test
    @QuorateTest(tls = true)
    void aRejectedCertificate(@Endpoint URI endpoint) throws InterruptedException {
        try (Quorate store = remote(endpoint).open()) {
            awaitCause(store, "certification path");
        }
    }

    @Test
    @QuorateTest(users = @QuorateTest.User(name = "ada", password = "secret", prefix = "shop/"))
    void aRejectedLoginButNoMissingPermission(@Endpoint URI endpoint) throws InterruptedException {
        AtomicReference<String> password = new AtomicReference<>("wrong");
        try (Quorate anonymous = remote(endpoint).open();
                Quorate ada = remote(endpoint).user("ada", password::get).open()) {
            awaitCause(anonymous, "user name is empty");
            awaitCause(ada, "authentication failed");
            password.set("secret");
            AtomicBoolean connected = new AtomicBoolean();
            ada.followConnection(state -> connected.set(state.connected()));
            await("the connection", connected::get);
        }
    }

    @Test
    void aLapsedRegistration(TestCluster cluster) throws InterruptedException {
        Quorate store = cluster.client(options -> options.timeLimit(Duration.ofMinutes(2)));
        Semaphore returns = new Semaphore(0);
        store.registration("services/a", "up").onReturn(returns::release);
        cluster.expire("services/a");
        returns.acquire();
        assertThat(store.get("services/a")).isPresent();
    }
}
