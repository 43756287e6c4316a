/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.recipe.LeasedStore;
import dev.quorate.spi.Store;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@link Registration#onReturn} in virtual time, which shows when the listener is not called. */
@Timeout(60)
class RegistrationReturnsTest {
    private final LeasedStore fake = new LeasedStore();
    private final Quorate store = new DefaultQuorate(new Context(new Client(
            new Store(fake.services, null, () -> {}, () -> ""),
            task -> {
                var _ = fake.schedule(task, 0);
            },
            fake,
            Duration.ofSeconds(1).toNanos(),
            Duration.ofSeconds(10))));

    @Test
    void neitherTheFirstWriteNorAnotherClientsKeyIsAReturn() {
        AtomicInteger returns = new AtomicInteger();
        store.registration("a", "own").onReturn(returns::incrementAndGet);
        fake.pass(60_000);
        long foreign = fake.services
                .leases()
                .grant(new LeaseGrantRequest(600, 0))
                .join()
                .id();
        store.delete("a");
        store.txn().then(Txn.put("a", "other").withLease(foreign)).commit();
        fake.pass(60_000);
        assertThat(returns).hasValue(0);

        store.delete("a");
        fake.pass(60_000);
        assertThat(store.get("a").map(Entry::text)).hasValue("own");
        assertThat(returns).hasValue(1);
    }
}
