/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.namespace;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.UnlockResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Locks of a namespace.
 *
 * @param all the locks of the cluster
 */
record NamespacedLocks(Locks all, Namespace namespace) implements Locks {
    @Override
    public CompletableFuture<LockResponse> lock(Bytes name, long lease) {
        return Namespace.map(
                all.lock(namespace.add(name), lease),
                response -> new LockResponse(response.header(), namespace.remove(response.key())));
    }

    @Override
    public CompletableFuture<UnlockResponse> unlock(Bytes key) {
        return all.unlock(key.isEmpty() ? key : namespace.add(key));
    }
}
