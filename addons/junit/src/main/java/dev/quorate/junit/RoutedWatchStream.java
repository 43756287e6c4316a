/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A watch stream on one member. When its connection is cut, its watchers are canceled with a reason to try again. */
final class RoutedWatchStream implements WatchStream {
    private static final long NO_ID = -1;

    private final Runnable onAvailable;
    private Router.@Nullable Connection connection;
    private volatile @Nullable WatchStream source;

    // Guarded by this. The source is never called with that lock, because it may run callbacks.
    private final Set<Long> watchers = new HashSet<>();
    private final Queue<WatchResponse> cancellations = new ArrayDeque<>();
    private int unanswered;
    private @Nullable EtcdError end;

    RoutedWatchStream(
            Supplier<Router.Connection> connector, Function<Services, Watches> watches, Runnable onAvailable) {
        this.onAvailable = onAvailable;
        try {
            Router.Connection opened = connector.get();
            connection = opened;
            source = watches.apply(opened.services).open(onAvailable);
            opened.cut.thenAccept(this::cut);
        } catch (EtcdException e) {
            end = e.is(EtcdError.STOPPED) ? EtcdError.STOPPED : EtcdError.NO_LEADER;
        }
    }

    private void cut(EtcdError error) {
        boolean any;
        synchronized (this) {
            end = error;
            watchers.forEach(id -> addCancellation(id, false, error));
            for (; unanswered > 0; unanswered--) {
                addCancellation(NO_ID, true, error);
            }
            any = !cancellations.isEmpty();
        }
        close();
        if (any) {
            onAvailable.run();
        }
    }

    private void addCancellation(long id, boolean created, EtcdError error) {
        cancellations.add(new WatchResponse(
                ResponseHeader.ofRevision(0), id, created, true, 0, error.text(), false, Events.EMPTY));
    }

    @Override
    public void create(WatchCreateRequest request) {
        if (admitWatcher()) {
            ifOpen(stream -> stream.create(request));
        } else {
            onAvailable.run();
        }
    }

    private synchronized boolean admitWatcher() {
        if (end == null) {
            unanswered++;
        } else {
            addCancellation(NO_ID, true, end);
        }
        return end == null;
    }

    @Override
    public void cancel(long watchId) {
        ifOpen(stream -> stream.cancel(watchId));
    }

    @Override
    public void requestProgress() {
        ifOpen(WatchStream::requestProgress);
    }

    @Override
    public @Nullable WatchResponse poll() {
        WatchStream stream = source;
        WatchResponse response = stream == null ? null : stream.poll();
        synchronized (this) {
            if (end != null) {
                return cancellations.poll();
            } else if (response == null) {
                return null;
            }
            if (response.created()) {
                unanswered--;
                watchers.add(response.watchId());
            }
            if (response.canceled()) {
                watchers.remove(response.watchId());
            }
            return response;
        }
    }

    @Override
    public void close() {
        ifOpen(WatchStream::close);
        source = null;
        if (connection != null) {
            connection.close();
        }
    }

    private void ifOpen(Consumer<WatchStream> action) {
        WatchStream stream = source;
        if (stream != null) {
            action.accept(stream);
        }
    }
}
