/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Response to an added member.
 *
 * @param header header of the response; its revision is 0
 * @param member the new member, without name and client URLs
 * @param members all members including the new one, by id
 */
@API(status = API.Status.STABLE)
public record MemberAddResponse(ResponseHeader header, Member member, List<Member> members) {
    /** Copies the list. */
    public MemberAddResponse {
        members = List.copyOf(members);
    }
}
