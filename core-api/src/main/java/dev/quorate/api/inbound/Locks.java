/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.UnlockResponse;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Locks that are represented by keys with a lease. Cancelling the future of a pending lock removes it from the queue.
 *
 * <p>These are etcd's RPCs. <b>Applications should use {@code Quorate.lock} of {@code quorate-library}</b>, because:
 *
 * <ul>
 *   <li>Nothing renews the lease, and the holder is not notified when it expires. There is no fencing token.
 *   <li>Calls with the same lease share one key, so they do not exclude each other.
 * </ul>
 *
 * <p>Methods return at once and do not throw. The returned futures fail with
 * {@link dev.quorate.api.error.EtcdException} for expected outcomes. For an application, they complete on an executor.
 * For a transport, they complete on a thread of the member, where a callback must not block. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface Locks {
    /**
     * Acquires a lock. Waits until all earlier requests for it have released it.
     *
     * @param lease lease that bounds the ownership; 0 grants one with a TTL of 60 seconds, which is not renewed
     * @return the response, once the lock is held
     */
    CompletableFuture<LockResponse> lock(Bytes name, long lease);

    /**
     * Releases a lock.
     *
     * @param key ownership key from {@link LockResponse#key()}; an unknown key is ignored
     */
    CompletableFuture<UnlockResponse> unlock(Bytes key);
}
