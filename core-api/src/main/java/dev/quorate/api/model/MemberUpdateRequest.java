/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Request to replace the peer URLs of a member.
 *
 * @param id member id, unsigned
 */
@API(status = API.Status.STABLE)
public record MemberUpdateRequest(long id, List<String> peerUrls) {
    /** Copies the list. */
    public MemberUpdateRequest {
        peerUrls = List.copyOf(peerUrls);
    }
}
