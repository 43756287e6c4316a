/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.quorate.ConnectionState;
import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Registration;
import dev.quorate.Subscription;
import dev.quorate.api.bytes.Bytes;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** The connection's state, and the listener of a registration. */
abstract class ConnectionCases extends QuorateCases {
    private final Quorate part =
            another(builder -> builder.ttl(Duration.ofMinutes(10))).namespace(prefix);

    ConnectionCases(QuorateContract target) {
        super(target);
    }

    @Test
    void reportsTheConnectionUntilItsNamespaceIsClosed() throws InterruptedException {
        BlockingQueue<ConnectionState> states = new LinkedBlockingQueue<>();
        Subscription following = part.followConnection(states::add);
        ConnectionState first = states.take(); // a busy machine may miss the first probe's timeout
        assertThat(first.connected() ? first : states.take()).isEqualTo(new ConnectionState(true, ""));
        assertThat(part.list("")).isEmpty();

        part.close();
        get(following.ended().toCompletableFuture());
        assertThatIllegalStateException().isThrownBy(() -> part.followConnection(states::add));
    }

    @Test
    void anErrorOfTheListenerEndsTheSubscription() {
        Error error = new AssertionError("of the listener");
        Subscription following = part.followConnection(_ -> {
            throw error;
        });
        assertThat(get(following.ended().handle((_, end) -> end).toCompletableFuture()))
                .hasCause(error);
    }

    @Test
    void aRegistrationReportsEachReturnOfItsKey() throws InterruptedException {
        BlockingQueue<Optional<String>> seen = new LinkedBlockingQueue<>();
        Registration registration = part.registration("a", "up");
        Subscription following =
                registration.onReturn(() -> seen.add(part.get("a").map(Entry::text)));
        registration.set("ready");
        store.delete(key("a"));
        assertThat(seen.take()).hasValue("ready");
        get(store.services().leases().revoke(leaseOf(Bytes.utf8(key("a")))));
        assertThat(seen.take()).hasValue("ready");

        registration.close();
        get(following.ended().toCompletableFuture());
        assertThat(seen).isEmpty();
    }

    @Test
    void aLateListenerLearnsOfAnEarlierReturnAndSurvivesItsException() throws InterruptedException {
        Semaphore early = new Semaphore(0);
        Semaphore late = new Semaphore(0);
        Registration registration = part.registration("a", "up");
        Subscription first = registration.onReturn(early::release);
        store.delete(key("a"));
        early.acquire();
        first.close();
        try (LibraryLog log = new LibraryLog("the follower of the registration of \"" + key("a"))) {
            registration.onReturn(() -> {
                late.release();
                throw new IllegalStateException("of the listener");
            });
            assertThat(log.next().getMessage()).contains("goes on", "of the listener");
        }
        store.delete(key("a"));
        late.acquire(2);
        assertThat(early.availablePermits()).isZero();
    }
}
