/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.Watches;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.ClaimPool;
import dev.quorate.recipe.Claims;
import dev.quorate.recipe.LockQueues;
import dev.quorate.recipe.Role;
import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.Turns;
import dev.quorate.recipe.WorkLog;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What locks cost a real member. The clock of the client stands still. */
@Timeout(60)
class LockCostTest implements Scheduler {
    private final AtomicInteger streams = new AtomicInteger();

    @Override
    public long nanos() {
        return 0;
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        return new CompletableFuture<>();
    }

    private Services countingStreams(Services services) {
        Watches counted = onAvailable -> {
            streams.incrementAndGet();
            return services.watches().open(onAvailable);
        };
        return (Services) Proxy.newProxyInstance(
                Services.class.getClassLoader(),
                new Class<?>[] {Services.class},
                (proxy, method, arguments) ->
                        method.getName().equals("watches") ? counted : method.invoke(services, arguments));
    }

    @Test
    void aHundredHoldsCostThreeEntriesEachAndHandOversShareOneStream() throws Exception {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            Services services = countingStreams(member.client().services());
            Claims claims = new Claims(
                    this, 3600, true, new WorkLog(this, null), ClaimPool.of(services, this), new Turns(this).place());
            LockQueues queues = new LockQueues();
            LockQueues.Target lock = new LockQueues.Target(Bytes.EMPTY, Bytes.utf8("m"), Bytes.EMPTY, Role.LOCK, null);
            member.client().put("ready", "");
            long before = lastIndex(services);
            for (int hold = 0; hold < 100; hold++) {
                release(claims.await(queues, lock, services, () -> true));
            }
            assertThat(lastIndex(services) - before).isBetween(3L * 100, 3L * 100 + 25); // with unused spare leases
            assertThat(streams).hasValue(0);

            Claim holder = claims.enqueue(services, lock.name(), Bytes.EMPTY);
            holder.entered().get();
            for (int hold = 0; hold < 100; hold++) {
                Claim next = claims.enqueue(services, lock.name(), Bytes.EMPTY);
                next.entered().get();
                holder.release();
                holder.revoked().get();
                next.acquired().get();
                holder = next;
            }
            assertThat(streams).hasValue(1);
        }
    }

    private static void release(LockQueues.Waiter waiter) throws Exception {
        waiter.ended().get();
        Claim claim = Objects.requireNonNull(waiter.leave());
        assertThat(claim.release()).isTrue();
        claim.revoked().get();
    }

    private static long lastIndex(Services services) throws Exception {
        return services.maintenance().status().get().raftIndex();
    }
}
