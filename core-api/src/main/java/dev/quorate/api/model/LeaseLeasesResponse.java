/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * List of leases.
 *
 * @param ids ids of the leases known to the member, in order of expiry
 */
@API(status = API.Status.STABLE)
public record LeaseLeasesResponse(ResponseHeader header, List<Long> ids) {
    /** Copies the list. */
    public LeaseLeasesResponse {
        ids = List.copyOf(ids);
    }
}
