/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Grants, renews and revokes leases. When a lease expires or is revoked, the keys attached to it are deleted.
 *
 * <p>Methods return at once and do not throw. The returned futures fail with
 * {@link dev.quorate.api.error.EtcdException} for expected outcomes. For an application, they complete on an executor.
 * For a transport, they complete on a thread of the member, where a callback must not block. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface Leases {
    /** Grants a lease. */
    CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request);

    /** Revokes a lease and deletes its keys. */
    CompletableFuture<LeaseRevokeResponse> revoke(long id);

    /**
     * Renews a lease for its granted TTL.
     *
     * @return the response; its TTL is 0 if the lease does not exist
     */
    CompletableFuture<LeaseKeepAliveResponse> keepAlive(long id);

    /** Returns how many renewals of one stream a transport may have pending. */
    @API(status = API.Status.INTERNAL)
    default int renewalsAtOnce() {
        return 1;
    }

    /**
     * Returns the remaining TTL of a lease.
     *
     * @param keys whether to return the attached keys
     * @return the response; its TTL is -1 if the lease does not exist
     */
    CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id, boolean keys);

    /** Lists the leases known to this member. */
    CompletableFuture<LeaseLeasesResponse> leases();
}
