/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** A store with a history, in virtual time. The test decides when a page is answered and a watcher is served. */
final class FakeHistory implements Scheduler, Watches {
    final List<Runnable> recoveries = new ArrayList<>();
    final List<Event> events = new ArrayList<>();
    final List<Watcher> watchers = new ArrayList<>();
    final Queue<Page> pages = new ArrayDeque<>();
    final Queue<String> refusals = new ArrayDeque<>();
    final Turns turns = new Turns(this);
    long revision = 1;
    long compactRevision;
    long clusterId = 1;
    boolean remote;
    boolean resuming;
    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueNanos));
    private long nanos;

    private record Timer(long dueNanos, FutureTask<?> task) {}

    record Page(RangeRequest request, CompletableFuture<RangeResponse> response) {}

    Services services() {
        Kv kv = fake(Kv.class, (method, arguments) -> {
            Page page = new Page((RangeRequest) arguments[0], new CompletableFuture<>());
            pages.add(page);
            return page.response;
        });
        return fake(Services.class, (method, arguments) -> method.equals("kv") ? kv : this);
    }

    private static <T> T fake(Class<T> type, BiFunction<String, Object[], Object> methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> methods.apply(method.getName(), arguments)));
    }

    /** Writes one revision. A key with a leading minus is deleted. */
    long write(String... keys) {
        revision++;
        for (String key : keys) {
            boolean delete = key.startsWith("-");
            KeyValue pair = new KeyValue(Bytes.utf8(key.substring(delete ? 1 : 0)), 0, revision, 0, Bytes.EMPTY, 0);
            events.add(new Event(delete ? EventType.DELETE : EventType.PUT, pair, null));
        }
        return revision;
    }

    List<KeyValue> content(KeyRange range, long at) {
        Map<Bytes, KeyValue> content = new TreeMap<>();
        events.stream()
                .filter(event -> event.kv().modRevision() <= at
                        && range.contains(event.kv().key()))
                .forEach(event -> apply(content, event));
        return List.copyOf(content.values());
    }

    static void apply(Map<Bytes, KeyValue> content, Event event) {
        if (event.type() == EventType.DELETE) {
            content.remove(event.kv().key());
        } else {
            content.put(event.kv().key(), event.kv());
        }
    }

    void answerPage() {
        Page page = pages.remove();
        long at = page.request.revision() == 0 ? revision : page.request.revision();
        if (at < compactRevision || at > revision) {
            page.response.completeExceptionally(
                    (at > revision ? EtcdError.FUTURE_REV : EtcdError.COMPACTED).exception());
            return;
        }
        List<KeyValue> all = content(page.request.range(), at);
        List<KeyValue> first = all.stream()
                .limit(page.request.limit() == 0 ? all.size() : page.request.limit())
                .toList();
        page.response.complete(
                new RangeResponse(header(revision), KeyValues.of(first), first.size() < all.size(), all.size()));
    }

    private ResponseHeader header(long at) {
        return new ResponseHeader(clusterId, 1, at, 1);
    }

    /** Discards the revisions after one. The watchers keep their positions. */
    void restore(long last) {
        revision = last;
        events.removeIf(event -> event.kv().modRevision() > last);
    }

    /** Reports that each watcher has resumed on a member that is at a revision. */
    void resumeAt(long memberRevision) {
        for (Watcher watcher : List.copyOf(watchers)) {
            watcher.responses.add(
                    new WatchResponse(header(memberRevision), 0, true, false, 0, "", false, Events.EMPTY));
            watcher.onAvailable.run();
        }
    }

    /** Serves all pages and watchers for some seconds. */
    void settle() {
        for (int round = 0; round < 30; round++) {
            while (!pages.isEmpty()) {
                answerPage();
            }
            List.copyOf(watchers).forEach(watcher -> watcher.serve(Long.MAX_VALUE));
            pass(100);
        }
    }

    void pass(long millis) {
        nanos += millis * 1_000_000;
        while (!timers.isEmpty() && timers.element().dueNanos <= nanos) {
            timers.remove().task.run();
        }
    }

    boolean isIdle() {
        return watchers.isEmpty()
                && timers.stream().allMatch(timer -> timer.task.isDone())
                && pages.stream().allMatch(page -> page.response.isDone());
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        Timer timer = new Timer(nanos + delayNanos, new FutureTask<>(task, true));
        timers.add(timer);
        return timer.task;
    }

    @Override
    public void afterFullHeap(Runnable task, CompletionStage<?> until) {
        recoveries.add(task);
        var _ = until.whenComplete((_, _) -> recoveries.remove(task));
    }

    @Override
    public WatchStream open(Runnable onAvailable) {
        Watcher watcher = new Watcher(onAvailable);
        watchers.add(watcher);
        return watcher;
    }

    /** A stream with one watcher. As in etcd, it drops a progress request while it lags. */
    final class Watcher implements WatchStream {
        final Queue<WatchResponse> responses = new ArrayDeque<>();
        private final Runnable onAvailable;
        private KeyRange range = KeyRange.single(Bytes.EMPTY);
        private long next;
        private boolean created;
        private boolean canceled;
        int progressRequests;
        boolean progressNotify;

        Watcher(Runnable onAvailable) {
            this.onAvailable = onAvailable;
        }

        @Override
        public void create(WatchCreateRequest request) {
            range = request.range();
            next = request.startRevision();
            progressNotify = request.progressNotify();
        }

        @Override
        public boolean reportResumptions() {
            return remote;
        }

        @Override
        public boolean isResuming() {
            return resuming;
        }

        /** Answers the creation, and sends the events of some revisions in one response. */
        void serve(long revisionsMax) {
            if (!created && !refusals.isEmpty()) {
                end(refusals.remove());
            } else if (!created) {
                next = next == 0 ? revision + 1 : next;
                send(0, "", List.of());
            }
            if (next < compactRevision) {
                send(compactRevision, "", List.of());
            } else if (next <= revision) {
                long first = next;
                next += Math.min(revisionsMax, revision - next + 1);
                List<Event> due = events.stream()
                        .filter(event ->
                                event.kv().modRevision() >= first && event.kv().modRevision() < next)
                        .filter(event -> range.contains(event.kv().key()))
                        .toList();
                if (!due.isEmpty()) {
                    send(0, "", due);
                }
            }
        }

        void end(String reason) {
            send(0, reason, List.of());
        }

        private void send(long compacted, String reason, List<Event> due) {
            if (!canceled) {
                canceled = compacted != 0 || !reason.isEmpty();
                Events encoded = Events.ofEncoded(due.stream()
                        .map(event -> Events.encode(event.type(), event.kv().encode(), null))
                        .toList());
                responses.add(
                        new WatchResponse(header(revision), 0, !created, canceled, compacted, reason, false, encoded));
                created = true;
                onAvailable.run();
            }
        }

        @Override
        public void requestProgress() {
            progressRequests++;
            if (created && !resuming && next == revision + 1) {
                send(0, "", List.of());
            }
        }

        @Override
        public void cancel(long watchId) {
            end("canceled");
        }

        @Override
        public @Nullable WatchResponse poll() {
            return responses.poll();
        }

        @Override
        public void close() {
            watchers.remove(this);
        }
    }
}
