/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Real threads and the system's scheduler, with channels that answer on the calling thread or never. */
@Timeout(120)
class ThreadsTest {
    private final Set<Bytes> applied = ConcurrentHashMap.newKeySet();
    private final AtomicInteger duplicates = new AtomicInteger();
    private final AtomicInteger started = new AtomicInteger();
    private final CountDownLatch busy = new CountDownLatch(3000);

    @Test
    void closeEndsTheCallsOfAllThreads() throws InterruptedException {
        RemoteServices client = RemoteServices.create(
                List.of("a", "b", "c"),
                url -> new ImmediateChannel(),
                RemoteSettings.defaults().withTimeLimit(Duration.ZERO));
        Queue<CompletableFuture<?>> results = new ConcurrentLinkedQueue<>();
        AtomicInteger numbers = new AtomicInteger();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            Thread thread = new Thread(
                    () -> {
                        for (int call = 0; call < 1000; call++) {
                            int number = numbers.incrementAndGet();
                            results.add(client.kv().put(PutRequest.of(Bytes.utf8("key" + number), Bytes.EMPTY)));
                            results.add(client.leases().keepAlive(number));
                            busy.countDown();
                        }
                    },
                    "caller");
            thread.start();
            threads.add(thread);
        }
        busy.await();
        client.close();
        for (Thread thread : threads) {
            thread.join();
        }
        CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> true)
                .orTimeout(100, TimeUnit.SECONDS)
                .join();
        assertThat(results).hasSize(16_000).anyMatch(result -> !result.isCompletedExceptionally());
        assertThat(duplicates).hasValue(0);
    }

    private final class ImmediateChannel implements Channel, Channel.Call {
        @Override
        public boolean isConnected() {
            return started.get() % 7 != 0;
        }

        @Override
        public CompletableFuture<Void> connect() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
            int fate = started.incrementAndGet() % 4;
            if (fate == 0) {
                listener.onEnd(FakeChannel.unavailable("refused stream"), true);
            } else if (method.equals(KvMethods.PUT)) {
                duplicates.addAndGet(applied.add(request) ? 0 : 1);
                if (fate > 1) {
                    listener.onResponse(Bytes.EMPTY);
                    listener.onEnd(fate == 2 ? null : FakeChannel.unavailable("connection reset"), false);
                }
            }
            return this;
        }

        @Override
        public void send(Bytes request) {}

        @Override
        public void next() {}

        @Override
        public void cancel() {}

        @Override
        public void disconnect() {}

        @Override
        public void close() {}
    }
}
