/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.namespace;

import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Watchers of a namespace.
 *
 * @param all a stream for all keys
 */
record NamespacedWatchStream(WatchStream all, Namespace namespace) implements WatchStream {
    @Override
    public void create(WatchCreateRequest request) {
        all.create(namespace.add(request));
    }

    @Override
    public void cancel(long watchId) {
        all.cancel(watchId);
    }

    @Override
    public void requestProgress() {
        all.requestProgress();
    }

    @Override
    public @Nullable WatchResponse poll() {
        WatchResponse response = all.poll();
        return response == null ? null : namespace.remove(response);
    }

    @Override
    public long nextBytes() {
        return all.nextBytes();
    }

    @Override
    public boolean reportResumptions() {
        return all.reportResumptions();
    }

    @Override
    public boolean isResuming() {
        return all.isResuming();
    }

    @Override
    public void close() {
        all.close();
    }
}
