/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Detects whether the cluster has a leader: a member ends the connection of a watcher when it has none. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/leader.go}.
 */
final class LeaderWatch implements Upstream.Responses {
    /** A revision that is never reached, so that the watcher gets no events. */
    private static final WatchCreateRequest REQUEST =
            WatchCreateRequest.of(KeyRange.single(Bytes.utf8("__lostleader"))).from(Long.MAX_VALUE - 2);

    private static final long RETRY_MILLIS = 200;

    private final Upstream upstream;
    private final Timer timer;
    private final List<Runnable> callbacks = new CopyOnWriteArrayList<>();
    private int failures; // since the last response; confined to the connection
    private volatile boolean lost;

    LeaderWatch(Upstream upstream, Timer timer) {
        this.upstream = upstream;
        this.timer = timer;
    }

    void connect() {
        upstream.watch(Caller.client("", "", ""), REQUEST, this);
    }

    boolean hasLeader() {
        return !lost;
    }

    Runnable whenLost(Runnable callback) {
        callbacks.add(callback);
        return () -> callbacks.remove(callback);
    }

    /** Any response proves that the member had a leader, even if it refuses the watcher. */
    @Override
    public void onResponse(WatchResponse response) {
        failures = 0;
        lost = false;
    }

    /** One failed connection may only mean that one member is down. */
    @Override
    public void onEnd(Throwable cause) {
        failures++;
        if (failures > 1 || (cause instanceof EtcdException known && known.is(EtcdError.NO_LEADER))) {
            lost = true;
            callbacks.forEach(Runnable::run);
        }
        timer.schedule(this::connect, RETRY_MILLIS);
    }
}
