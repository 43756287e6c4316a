/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Elections.Observer;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.FaultHandler;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports the leaders of one election to an observer. Reads the current leader, watches its key until it is deleted or
 * the watch is compacted, and starts again. Without a leader, it watches the prefix for the first put. An exception
 * from the observer ends the observation.
 */
final class LeaderObservation {
    private final KeyQueue queue;
    private final Watches watches;
    private final Bytes name;
    private final Observer observer;
    private final FaultHandler faults;
    private final Steps restarts = new Steps(this::end);
    private @Nullable SingleWatch watching;
    private @Nullable CompletableFuture<RangeResponse> reading;
    private @Nullable KeyValue reported;
    private boolean ended;

    LeaderObservation(KeyQueue queue, Watches watches, Bytes name, Observer observer, FaultHandler faults) {
        this.queue = queue;
        this.watches = watches;
        this.name = name;
        this.observer = observer;
        this.faults = faults;
    }

    /** @param read a read of the first key */
    void start(CompletableFuture<RangeResponse> read) {
        read.whenComplete((found, failure) -> faults.guard(() -> {
                    if (failure != null) {
                        end(KeyQueue.toClientError(failure));
                    } else {
                        follow(found);
                    }
                })
                .run()); // the future would swallow an exception
    }

    private void restart(boolean pause) {
        stopWatching();
        CompletableFuture<RangeResponse> read = new CompletableFuture<>();
        synchronized (this) {
            if (ended) {
                return;
            }
            reading = read;
        }
        start(read);
        Runnable attempt = () -> queue.attempt(KeyQueue.first(name), read, 0);
        restarts.execute(pause ? () -> queue.afterPause(0, read, attempt) : attempt);
    }

    private void follow(RangeResponse found) {
        if (found.kvs().isEmpty()) {
            watch(
                    WatchCreateRequest.of(KeyRange.prefix(KeyQueue.prefix(name)))
                            .from(found.header().revision()),
                    this::onCandidate);
        } else {
            observeLeader(found.header(), found.kvs().get(0));
        }
    }

    private void notifyObserver(LeaderResponse leader) {
        synchronized (this) {
            if (ended || leader.kv().equals(reported)) {
                return;
            }
            reported = leader.kv();
        }
        faults.call(() -> observer.onLeader(leader), this::end);
    }

    private void observeLeader(ResponseHeader header, KeyValue leader) {
        notifyObserver(new LeaderResponse(header, leader));
        watch(WatchCreateRequest.of(KeyRange.single(leader.key())).from(header.revision() + 1), this::onLeaderChange);
    }

    private void onCandidate(WatchResponse response) {
        for (Event event : response.events()) {
            if (event.type() == EventType.PUT) {
                ResponseHeader seen = response.header();
                observeLeader(
                        new ResponseHeader(
                                seen.clusterId(), seen.memberId(), event.kv().modRevision(), seen.raftTerm()),
                        event.kv());
                return;
            }
        }
    }

    private void onLeaderChange(WatchResponse response) {
        for (Event event : response.events()) {
            if (event.type() == EventType.DELETE) {
                restart(false);
                return;
            }
            notifyObserver(new LeaderResponse(response.header(), event.kv()));
        }
    }

    private void watch(WatchCreateRequest request, Consumer<WatchResponse> consumer) {
        SingleWatch.open(
                watches,
                request,
                response -> {
                    if (response.compactRevision() != 0) {
                        restart(true);
                    } else if (response.canceled()) {
                        end(KeyQueue.toClientError(KeyQueue.watchFailure(response)));
                    } else {
                        consumer.accept(response);
                    }
                },
                this::replaceWatch);
    }

    private void replaceWatch(SingleWatch next) {
        SingleWatch before;
        boolean late;
        synchronized (this) {
            before = watching;
            watching = next;
            late = ended;
        }
        if (before != null) {
            before.close();
        }
        if (late) {
            next.close();
        }
    }

    private void stopWatching() {
        SingleWatch before;
        synchronized (this) {
            before = watching;
            watching = null;
        }
        if (before != null) {
            before.close();
        }
    }

    void end(Throwable cause) {
        CompletableFuture<RangeResponse> read;
        synchronized (this) {
            if (ended) {
                return;
            }
            ended = true;
            read = reading;
        }
        if (read != null) {
            read.cancel(false);
        }
        stopWatching();
        if (!(cause instanceof CancellationException)) {
            faults.call(() -> observer.onEnd(cause), failure -> {});
        }
    }
}
