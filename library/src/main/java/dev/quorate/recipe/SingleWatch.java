/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Watcher with its own watch stream. Passes the responses to a consumer, one at a time and in order. Thread-safe. */
final class SingleWatch implements AutoCloseable {
    private final Consumer<WatchResponse> consumer;
    private @Nullable WatchStream stream;
    private boolean draining;
    private boolean pollAgain;
    private boolean closed;

    private SingleWatch(Consumer<WatchResponse> consumer) {
        this.consumer = consumer;
    }

    /**
     * Creates a watcher.
     *
     * @param watches watch service
     * @param request keys and start revision
     * @param consumer receives each response, on a thread of the member
     * @param opened receives the watch before the first response
     */
    static void open(
            Watches watches,
            WatchCreateRequest request,
            Consumer<WatchResponse> consumer,
            Consumer<SingleWatch> opened) {
        SingleWatch watch = new SingleWatch(consumer);
        WatchStream stream = watches.open(watch::drain);
        synchronized (watch) {
            watch.stream = stream;
        }
        opened.accept(watch);
        stream.create(request);
        watch.drain();
    }

    private void drain() {
        WatchStream source;
        synchronized (this) {
            if (draining || stream == null || closed) {
                pollAgain = true;
                return;
            }
            draining = true;
            source = stream;
        }
        while (true) {
            WatchResponse response = source.poll();
            synchronized (this) {
                if (closed || (response == null && !pollAgain)) {
                    draining = false;
                    return;
                }
                pollAgain = false;
            }
            if (response != null) {
                consumer.accept(response);
            }
        }
    }

    @Override
    public void close() {
        WatchStream ended;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            ended = stream;
        }
        if (ended != null) {
            ended.close();
        }
    }
}
