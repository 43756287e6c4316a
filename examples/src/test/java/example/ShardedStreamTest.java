/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.Quorate;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.server.embed.EmbeddedMember;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ShardedStreamTest {
    private final AtomicInteger saves = new AtomicInteger();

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
            ShardedStream.run(() -> Quorate.builder(services).open());

            for (var entry : member.client().list("progress/").toList()) {
                var each = ShardedStream.Progress.decode(entry);
                assertEquals(each.items() * (each.items() + 1) / 2, each.sum());
                assertEquals(each.items(), entry.version(), "each item is written once");
            }
            assertTrue(saves.get() > 1, "some responses were lost");
        }
    }

    private CompletableFuture<?> loseSomeResponses(Kv kv, TxnRequest txn) {
        if (!savesProgress(txn)) {
            return kv.txn(txn);
        }
        boolean lost = saves.getAndIncrement() % 2 == 0;
        var response = kv.txn(txn).join();
        return lost
                ? CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception())
                : CompletableFuture.completedFuture(response);
    }

    private static boolean savesProgress(RequestOp operation) {
        return switch (operation) {
            case PutRequest put -> put.key().toUtf8().startsWith("progress/");
            case TxnRequest txn -> txn.success().stream().anyMatch(ShardedStreamTest::savesProgress);
            default -> false;
        };
    }

    private static <T> T proxy(Class<T> type, InvocationHandler calls) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
    }
}
