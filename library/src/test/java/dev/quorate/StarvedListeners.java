/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.guest.ReplaceableServices;
import dev.quorate.recipe.FullHeap;
import dev.quorate.recipe.ManualRecovery;
import dev.quorate.spi.Store;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Program that runs one step of a subscription in a heap with only a few free bytes, and prints each case after which
 * the subscription neither works nor reports its end. It has one thread, and needs the serial collector without TLABs.
 */
final class StarvedListeners {
    private static final Logger LOG = Logger.getLogger("dev.quorate");
    private static Object @Nullable [] ballast;

    @SuppressWarnings("UnusedVariable") // holds its memory while the heap is filled
    private static byte @Nullable [] room;

    private enum Kind {
        WATCH,
        VIEW,
        CONNECTION
    }

    private enum Step {
        /** The member signals a change. */
        SIGNAL,
        /** The executor calls the listener. */
        DELIVERY,
        /** The executor announces that the listener has failed. */
        END,
        /** The member signals that it has compacted a change. */
        COMPACTION,
        /** The client recovers from a signal that had no memory at all. */
        RECOVERY,
        /** The member answers the read with which a recovery checks the history. */
        CHECK,
        /** The member is replaced. */
        RESTART
    }

    private final ManualRecovery scheduler = new ManualRecovery();
    private final ReplaceableServices services = new ReplaceableServices();
    private final List<Runnable> answers = new ArrayList<>();
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final List<Stream> streams = new ArrayList<>();
    private final Quorate store;
    private long revision = 1;
    private long compacted;
    private long heard;
    private boolean answering = true;
    private boolean listenerFails;

    private StarvedListeners() {
        services.attach(fake(Services.class));
        Store member = new Store(services.services(), null, () -> {}, () -> "");
        Duration time = Duration.ofSeconds(10);
        store = new DefaultQuorate(new Context(new Client(member, tasks::add, scheduler, time.toNanos(), time)));
    }

    /** Takes the numbers of free bytes. The first should be large, so that all classes are initialized. */
    public static void main(String[] arguments) {
        LOG.setUseParentHandlers(false);
        for (String bytes : arguments) {
            for (Kind kind : Kind.values()) {
                for (Step step : kind == Kind.CONNECTION ? List.of(Step.DELIVERY) : List.of(Step.values())) {
                    if (!new StarvedListeners().worksOrEnds(kind, step, Integer.parseInt(bytes))) {
                        System.out.println(kind + " is silent after " + step + " with " + bytes + " free bytes");
                    }
                }
            }
        }
    }

    private boolean worksOrEnds(Kind kind, Step step, int freeBytes) {
        Subscription subscription = switch (kind) {
            case WATCH -> store.watch("a", _ -> listen());
            case VIEW -> store.view("a", _ -> listen());
            case CONNECTION -> store.followConnection(_ -> heard = Long.MAX_VALUE);
        };
        CompletableFuture<Void> ended = subscription.ended().toCompletableFuture();
        signal();
        revision++;
        listenerFails = step == Step.END;
        compacted = step == Step.COMPACTION || step == Step.RECOVERY ? revision + 1 : 0;
        starve(prepare(step), freeBytes);
        if (step == Step.RESTART) {
            detach();
            services.attach(fake(Services.class));
        }
        revision++;
        for (int round = 0; round < 5; round++) {
            scheduler.recoverIfNoted();
            scheduler.pass(Duration.ofSeconds(1)).forEach(Runnable::run);
            signal();
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                runIgnoringErrors(task);
            }
        }
        return heard >= revision || ended.isCompletedExceptionally();
    }

    /** Runs the steps before one, and returns that. */
    private Runnable prepare(Step step) {
        return switch (step) {
            case SIGNAL, COMPACTION -> streams.getLast().onAvailable;
            case DELIVERY -> {
                signal();
                yield tasks.remove();
            }
            case END -> {
                prepare(Step.DELIVERY).run();
                yield tasks.remove();
            }
            case RECOVERY -> {
                starve(prepare(Step.SIGNAL), 0);
                yield scheduler::recoverIfNoted;
            }
            case CHECK -> {
                FullHeap.note(new OutOfMemoryError());
                answering = false;
                scheduler.recoverIfNoted();
                scheduler.pass(Duration.ZERO).forEach(Runnable::run);
                answering = true;
                List.copyOf(answers).subList(1, answers.size()).forEach(Runnable::run);
                yield answers.getFirst();
            }
            case RESTART -> this::detach;
        };
    }

    private void detach() {
        services.detach(new EtcdException(StatusCode.UNAVAILABLE, "the member is restarting"), "");
    }

    private void listen() {
        if (listenerFails) {
            throw new AssertionError("the listener fails");
        }
        heard = revision;
    }

    private void signal() {
        List.copyOf(streams).forEach(stream -> stream.onAvailable.run());
    }

    static void starve(Runnable task, int freeBytes) {
        room = new byte[freeBytes];
        for (int bytes = 1 << 16; bytes > 0; bytes >>= 8) {
            try {
                while (true) {
                    ballast = new Object[] {ballast, new byte[bytes]};
                }
            } catch (OutOfMemoryError _) {
                // smaller arrays may still fit
            }
        }
        room = null;
        runIgnoringErrors(task);
        ballast = null;
    }

    private static void runIgnoringErrors(Runnable task) {
        try {
            task.run();
        } catch (OutOfMemoryError _) {
            // it would end the thread
        }
    }

    private ResponseHeader header() {
        return new ResponseHeader(1, 1, revision, 1);
    }

    private static KeyValue pairAt(long revision) {
        return new KeyValue(Bytes.utf8("a"), 1, revision, 1, Bytes.EMPTY, 0);
    }

    private CompletableFuture<RangeResponse> read(RangeRequest request) {
        KeyValue pair = pairAt(request.revision() == 0 ? revision : request.revision());
        RangeResponse response = new RangeResponse(header(), KeyValues.of(List.of(pair)), false, 1);
        CompletableFuture<RangeResponse> call = new CompletableFuture<>();
        if (answering) {
            call.complete(response);
        } else {
            answers.add(() -> call.complete(response));
        }
        return call;
    }

    private <T> T fake(Class<T> port) {
        return port.cast(Proxy.newProxyInstance(
                port.getClassLoader(), new Class<?>[] {port}, (_, method, arguments) -> switch (method.getName()) {
                    case "open" -> new Stream((Runnable) arguments[0]);
                    case "range" -> read((RangeRequest) arguments[0]);
                    default -> fake(method.getReturnType());
                }));
    }

    /** A watcher of one key, which each revision changes. */
    private final class Stream implements WatchStream {
        final Runnable onAvailable;
        private boolean created;
        private long next;

        Stream(Runnable onAvailable) {
            this.onAvailable = onAvailable;
        }

        @Override
        public void create(WatchCreateRequest request) {
            next = request.startRevision() == 0 ? revision + 1 : request.startRevision();
            streams.add(this);
        }

        @Override
        public @Nullable WatchResponse poll() {
            if (!streams.contains(this) || (created && next > revision)) {
                return null;
            }
            boolean lost = created && next < compacted;
            Events events = created && !lost
                    ? Events.ofEncoded(
                            List.of(Events.encode(EventType.PUT, pairAt(next).encode(), null)))
                    : Events.EMPTY;
            WatchResponse response =
                    new WatchResponse(header(), 0, !created, lost, lost ? compacted : 0, "", false, events);
            next += created ? 1 : 0;
            created = true;
            return response;
        }

        @Override
        public void requestProgress() {}

        @Override
        public void cancel(long watchId) {}

        @Override
        public void close() {
            streams.remove(this);
        }
    }
}
