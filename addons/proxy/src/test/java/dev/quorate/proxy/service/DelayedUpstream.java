/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.server.embed.EmbeddedMember;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;

/**
 * Member behind a simulated network that delays, reorders and loses messages. Time is simulated, also that of leases.
 * Everything runs on the thread of the test.
 */
final class DelayedUpstream implements Timer, AutoCloseable {
    static final Bytes PREFIX = Bytes.utf8("claims/");

    private record Task(long atMillis, long order, Runnable work) {}

    final EmbeddedMember member = EmbeddedMember.inMemory().start();

    private final Queue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::atMillis).thenComparingLong(Task::order));
    private final Map<Long, Long> expiryMillis = new HashMap<>();
    private final List<WatchResponse> history = new ArrayList<>();
    private final Random random;
    private List<KeyValue> claims = List.of();
    private long millis;
    private long scheduled;

    DelayedUpstream(Random random) {
        this.random = random;
    }

    @Override
    public void schedule(Runnable task, long delayMillis) {
        tasks.add(new Task(millis + delayMillis, scheduled++, task));
    }

    long nanos() {
        return TimeUnit.MILLISECONDS.toNanos(millis);
    }

    void advance(long byMillis) {
        long end = millis + byMillis;
        while (!tasks.isEmpty() && tasks.element().atMillis <= end) {
            Task next = tasks.remove();
            millis = next.atMillis;
            next.work.run();
        }
        millis = end;
    }

    List<KeyValue> claims() {
        return claims;
    }

    /** Records the changes of the claims since the last call as watch events. */
    private void recordEvents() {
        RangeResponse now =
                member.kv().range(RangeRequest.of(KeyRange.prefix(PREFIX))).join();
        List<Bytes> events = new ArrayList<>();
        for (KeyValue old : claims) {
            if (now.kvs().stream().noneMatch(claim -> claim.key().equals(old.key()))) {
                KeyValue tombstone = new KeyValue(old.key(), 0, now.header().revision(), 0, Bytes.EMPTY, 0);
                events.add(Events.encode(EventType.DELETE, tombstone.encode(), null));
            }
        }
        now.kvs().stream()
                .filter(claim -> !claims.contains(claim))
                .forEach(claim -> events.add(Events.encode(EventType.PUT, claim.encode(), null)));
        claims = now.kvs();
        if (!events.isEmpty()) {
            history.add(new WatchResponse(now.header(), 0, false, false, 0, "", false, Events.ofEncoded(events)));
        }
    }

    private void renewed(long lease, long ttlSeconds) {
        expiryMillis.put(lease, millis + ttlSeconds * 1000);
        schedule(
                () -> {
                    if (expiryMillis.remove(lease, millis)) {
                        member.leases()
                                .revoke(lease)
                                .handle((response, failure) -> true)
                                .join();
                        recordEvents();
                    }
                },
                ttlSeconds * 1000);
    }

    private Object execute(Object service, Method method, Object[] arguments) {
        try {
            Object response = ((CompletableFuture<?>) method.invoke(service, arguments)).join();
            if (response instanceof LeaseGrantResponse lease) {
                renewed(lease.id(), lease.ttlSeconds());
            } else if (response instanceof LeaseKeepAliveResponse lease) {
                renewed(lease.id(), lease.ttlSeconds());
            }
            recordEvents();
            return response;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static <T> T implement(Class<T> type, BiFunction<Method, Object[], Object> calls) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (self, method, arguments) -> calls.apply(method, arguments)));
    }

    /** Connection of one proxy. */
    final class Link {
        boolean connected = true;

        /** Whether some messages take seconds, and some calls time out though the member executes them later. */
        boolean faulty;

        /** Whether the next watcher finds its revision compacted. */
        boolean compacted;

        /** Reservation of the latest call of the key-value service. */
        ResponseMemory lastReservation = ResponseMemory.UNLIMITED;

        Kv kv() {
            return kv(ResponseMemory.UNLIMITED);
        }

        private Kv kv(ResponseMemory reservation) {
            return implement(Kv.class, (rpc, request) -> {
                if (rpc.getName().equals("within")) {
                    return kv((ResponseMemory) request[0]);
                }
                lastReservation = reservation;
                return call(member.kv(), rpc, request);
            });
        }

        Upstream upstream() {
            return implement(Upstream.class, (method, arguments) -> switch (method.getName()) {
                case "kv" -> kv();
                case "leases" -> implement(Leases.class, (rpc, request) -> call(member.leases(), rpc, request));
                default -> watch((WatchCreateRequest) arguments[1], (Upstream.Responses) arguments[2]);
            });
        }

        private long delay() {
            return 1L + random.nextInt(faulty && random.nextInt(6) == 0 ? 5000 : 20);
        }

        private CompletableFuture<Object> call(Object service, Method method, Object[] arguments) {
            CompletableFuture<Object> response = new CompletableFuture<>();
            if (!connected || (faulty && random.nextInt(15) == 0)) {
                schedule(() -> response.completeExceptionally(EtcdError.TIMEOUT.exception()), 1);
            }
            if (connected) {
                schedule(
                        () -> {
                            try {
                                Object result = execute(service, method, arguments);
                                schedule(() -> response.complete(result), delay());
                            } catch (CompletionException e) {
                                response.completeExceptionally(e);
                            }
                        },
                        delay());
            }
            return response;
        }

        private Upstream.Handle watch(WatchCreateRequest request, Upstream.Responses responses) {
            AtomicBoolean canceled = new AtomicBoolean();
            int first = (int) history.stream()
                    .filter(each -> each.header().revision() < request.startRevision())
                    .count();
            schedule(() -> deliver(first, responses, canceled), delay());
            return new Upstream.Handle() {
                @Override
                public void run() {
                    canceled.set(true);
                }

                @Override
                public void requestProgress() {
                    throw new UnsupportedOperationException();
                }
            };
        }

        private void deliver(int first, Upstream.Responses responses, AtomicBoolean canceled) {
            if (canceled.get()) {
                return;
            }
            if (!connected) {
                responses.onEnd(EtcdError.TIMEOUT.exception());
            } else if (compacted) {
                compacted = false;
                responses.onResponse(
                        new WatchResponse(ResponseHeader.ofRevision(1), 0, false, true, 1, "", false, Events.EMPTY));
            } else {
                int end = history.size();
                history.subList(first, end).forEach(responses::onResponse);
                schedule(() -> deliver(end, responses, canceled), delay());
            }
        }
    }

    @Override
    public void close() {
        member.close();
    }
}
