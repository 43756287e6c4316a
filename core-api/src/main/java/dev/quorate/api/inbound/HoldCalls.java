/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.model.GrantsRequest;
import dev.quorate.api.model.GrantsResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ReleaseRequest;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Calls that save round trips for a client's locks and elections. The client owns a lock or a leadership (a
 * {@code Hold}) through a key with a lease. Each call only combines calls of {@link Kv} and {@link Leases}.
 *
 * <p>The lease service of a remote cluster implements this interface too. A wrapper of that service does not, and so
 * receives the separate calls. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public interface HoldCalls {
    /** Largest number of leases in one request. */
    int GRANTS_MAX = 16;

    /** Returns the server's side. The given services check, limit and audit each of the separate calls. */
    static HoldCalls servedBy(Services services) {
        return new ServedHoldCalls(services);
    }

    /**
     * Releases a lock: reads its key from the member's own store, and revokes the lease if the key still has the given
     * create revision.
     *
     * @return the read, without the value; a later one if the key has outlasted its lease. Fails as the read or the
     *     revocation does
     */
    CompletableFuture<RangeResponse> release(ReleaseRequest request);

    /** Grants leases for future locks concurrently. Fails only if all grants do, with the error of the first. */
    CompletableFuture<GrantsResponse> grants(GrantsRequest request);
}
