/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.model.LeaderResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** An observation that calls its observer on an executor, and ends when the services stop. Thread-safe. */
final class GuestObservation implements Elections.Observer, Elections.Observation, OpenCalls.Call {
    /** Number of leaders that may wait for a slow observer. One more ends the observation. */
    private static final int WAITING_MAX = 10_000;

    private final Elections.Observer observer;
    private final OpenCalls calls;
    private final SerialCallbacks callbacks;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean silent;

    GuestObservation(Elections.Observer observer, Executor executor, OpenCalls calls) {
        this.observer = observer;
        this.calls = calls;
        callbacks = new SerialCallbacks(executor, failure -> {
            detach();
            reportEnd(failure);
        });
    }

    GuestObservation start(Elections elections, Bytes name) {
        calls.add(this);
        if (!ended.isDone()) {
            Elections.Observation source = elections.observe(name, this);
            ended.thenRun(source::cancel);
        }
        return this;
    }

    @Override
    public void onLeader(LeaderResponse response) {
        if (callbacks.waiting() >= WAITING_MAX) {
            onEnd(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception());
        } else if (!ended.isDone()) {
            callbacks.execute(() -> {
                if (!silent) {
                    observer.onLeader(response);
                }
            });
        }
    }

    @Override
    public void onEnd(Throwable cause) {
        if (detach()) {
            Throwable reason = calls.isStopped() ? calls.failure() : cause;
            callbacks.execute(() -> reportEnd(reason));
        }
    }

    private void reportEnd(Throwable cause) {
        if (!silent) {
            silent = true;
            callbacks.execute(() -> observer.onEnd(cause));
        }
    }

    private boolean detach() {
        calls.remove(this);
        return ended.complete(null);
    }

    @Override
    public void cancel() {
        silent = true;
        detach();
    }

    @Override
    public void stop() {
        onEnd(calls.failure());
    }
}
