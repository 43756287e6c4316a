/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.Quorate;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.server.embed.EmbeddedMember;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class PartitionedWorkerTest {
    private final AtomicInteger saves = new AtomicInteger();
    private final AtomicInteger applied = new AtomicInteger();

    @Test
    @Timeout(120)
    void countsEachItemOnceAlthoughResponsesAreLost() throws Exception {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            Services real = member.services();
            Kv lossy = proxy(Kv.class, (self, method, arguments) -> arguments[0] instanceof TxnRequest txn
                    ? loseSomeResponses(real.kv(), txn)
                    : method.invoke(real.kv(), arguments));
            Services services = proxy(Services.class, (self, method, arguments) ->
                    method.getName().equals("kv") ? lossy : method.invoke(real, arguments));
            PartitionedWorker.run(() -> Quorate.builder(services).open());

            long items = 0;
            for (var each : member.client().list("progress/").map(PartitionedWorker.Progress::decode).toList()) {
                assertEquals(each.items() * (each.items() + 1) / 2, each.sum());
                items += each.items();
            }
            assertEquals(items, applied.get(), "each item is written once");
            assertTrue(saves.get() > items, "some writes were retried");
        }
    }

    private CompletableFuture<?> loseSomeResponses(Kv kv, TxnRequest txn) {
        if (txn.success().isEmpty()
                || !(txn.success().get(0) instanceof PutRequest put && put.key().toUtf8().startsWith("progress/"))) {
            return kv.txn(txn);
        }
        boolean lost = saves.getAndIncrement() % 2 == 0;
        var response = kv.txn(txn).join();
        applied.addAndGet(response.succeeded() ? 1 : 0);
        return lost
                ? CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception())
                : CompletableFuture.completedFuture(response);
    }

    private static <T> T proxy(Class<T> type, InvocationHandler calls) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
    }
}
