/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/** The leases that were granted, which may be fewer than requested. */
@API(status = API.Status.INTERNAL)
public record GrantsResponse(List<LeaseGrantResponse> leases) {
    /** Copies the list. */
    public GrantsResponse {
        leases = List.copyOf(leases);
    }
}
