/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * List of members. Also the response to a removal, an update and a promotion.
 *
 * @param members all members, by id
 */
@API(status = API.Status.STABLE)
public record MemberListResponse(ResponseHeader header, List<Member> members) {
    /** Copies the list. */
    public MemberListResponse {
        members = List.copyOf(members);
    }
}
