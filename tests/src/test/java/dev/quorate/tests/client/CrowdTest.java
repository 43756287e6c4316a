/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.PATIENCE;
import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Thousands of virtual threads call one client at the same moment. */
@Tag("slow")
@Timeout(180)
class CrowdTest {
    private static final int CALLERS = 10_000;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    @TempDir
    Path folder;

    private interface Caller {
        void run(int number) throws InterruptedException;
    }

    @AfterEach
    void close() throws Exception {
        threads.shutdownNow();
        for (AutoCloseable each : opened.reversed()) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T keep(T resource) {
        opened.add(resource);
        return resource;
    }

    private Quorate open(String scheme) {
        String url = switch (scheme) {
            case "file:" -> scheme + folder;
            case "http:" ->
                keep(EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start())
                        .clientUrls()
                        .getFirst();
            default -> scheme;
        };
        return keep(Quorate.builder(url).timeLimit(PATIENCE).ttl(PATIENCE).open());
    }

    /** Starts the callers together. The result has the number of calls that have failed with each message. */
    private Future<Map<String, Integer>> start(int callers, Caller caller) {
        Map<String, Integer> failures = new ConcurrentHashMap<>();
        CountDownLatch go = new CountDownLatch(1);
        CountDownLatch done = new CountDownLatch(callers);
        for (int i = 0; i < callers; i++) {
            int number = i;
            threads.execute(() -> {
                try {
                    go.await();
                    caller.run(number);
                } catch (InterruptedException | RuntimeException e) {
                    failures.merge(e.toString(), 1, Integer::sum);
                } finally {
                    done.countDown();
                }
            });
        }
        go.countDown();
        return threads.submit(() -> {
            done.await();
            return failures;
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"mem:", "file:", "http:"})
    void storesTheKeyOfEachThread(String scheme) {
        Quorate store = open(scheme);

        assertThat(get(start(CALLERS, i -> store.put("orders/" + i, "x".repeat(100)))))
                .isEmpty();
        assertThat(store.list("orders/").count()).isEqualTo(CALLERS);
    }

    @Test
    void runsUpdatesWhoseFunctionsCallTheStore() {
        Quorate store = open("mem:");

        assertThat(get(start(
                        3000,
                        i -> store.update("counters/" + i % 1500, now -> {
                            store.put("seen/" + i, "");
                            return now.map(entry -> entry.text() + "+").orElse("+");
                        }))))
                .isEmpty();
        assertThat(store.list("counters/").toList())
                .hasSize(1500)
                .allMatch(entry -> entry.text().equals("++"));
        assertThat(store.list("seen/").count()).isEqualTo(3000);
    }

    @Test
    void servesReceiptsTtlsAndLocksInNamespaces() {
        Quorate store = open("mem:");

        assertThat(get(start(CALLERS, i -> {
                    Quorate part = store.namespace("parts/" + i + "/");
                    switch (i % 4) {
                        case 0 -> part.txn().then(Txn.put("key", "")).commitOnce("receipt", Duration.ofHours(1));
                        case 1 -> part.update("key", "receipt", Duration.ofHours(1), _ -> "");
                        case 2 -> part.put("key", "", Duration.ofHours(1));
                        default -> {
                            try (Hold hold = part.lock("lock")) {
                                part.txn()
                                        .when(hold.guard())
                                        .then(Txn.put("key", ""))
                                        .commit();
                            }
                        }
                    }
                })))
                .isEmpty();
        assertThat(store.list("parts/")
                        .filter(entry -> entry.key().endsWith("/key"))
                        .count())
                .isEqualTo(CALLERS);
    }

    /** The puts of the crowd stall, so whatever waited behind them would never end. */
    @Test
    void renewalsReleasesListenersAndServicesPassTheCrowd() throws InterruptedException {
        Quorate direct = open("mem:");
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        AtomicInteger stalled = new AtomicInteger();
        AtomicInteger renewals = new AtomicInteger();
        Services member = direct.services();
        Kv kv = proxy(Kv.class, (_, method, arguments) -> {
            if (arguments[0] instanceof PutRequest put && put.key().startsWith(Bytes.utf8("crowd/"))) {
                stalled.incrementAndGet();
                return resumed.thenCompose(_ -> member.kv().put(put));
            }
            return method.invoke(member.kv(), arguments);
        });
        Leases leases = proxy(Leases.class, (_, method, arguments) -> {
            renewals.addAndGet(method.getName().equals("keepAlive") ? 1 : 0);
            return method.invoke(member.leases(), arguments);
        });
        Services services = proxy(Services.class, (_, method, arguments) -> switch (method.getName()) {
            case "kv" -> kv;
            case "leases" -> leases;
            default -> method.invoke(member, arguments);
        });
        Quorate store = keep(Quorate.builder(services)
                .timeLimit(Duration.ofDays(1))
                .ttl(Duration.ofSeconds(6))
                .open());
        BlockingQueue<Long> echoes = new LinkedBlockingQueue<>();
        keep(store.watch("ping", _ -> echoes.add(store.put("echo", ""))));
        Hold hold = store.lock("lock");

        Future<Map<String, Integer>> failures = start(2000, i -> store.put("crowd/" + i, ""));
        Conditions.await("a full client", () -> stalled.get() >= 1024);
        int before = renewals.get();
        Conditions.await("renewals for longer than the TTL", () -> renewals.get() >= before + 4 || !hold.isHeld());
        assertThat(hold.isHeld()).isTrue();
        assertThat(direct.holder("lock")).isPresent();
        hold.close();
        assertThat(direct.holder("lock")).isEmpty();
        get(store.services().kv().put(Txn.put("ping", "")));
        assertThat(take(echoes)).isPositive();
        assertThat(stalled).hasValue(1024);

        resumed.complete(true);
        assertThat(get(failures)).isEmpty();
    }

    private static <T> T proxy(Class<T> port, InvocationHandler calls) {
        return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, calls));
    }
}
