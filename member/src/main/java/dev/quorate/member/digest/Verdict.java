/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import org.apiguardian.api.API;

/**
 * The finding that a member has or writes other rows than a majority. Its data may have been wrong long before. Other
 * packages see only this part of a {@code VerdictState}.
 *
 * @param member the outvoted member
 * @param after the entry before the range in which the difference showed; 0 if a hash check has found it
 * @param last the last entry of that range
 * @param until an entry by which the member was removed or its data replaced; {@link Long#MAX_VALUE} before that
 */
@API(status = API.Status.INTERNAL)
public record Verdict(long member, long after, long last, long until) {
    /** Returns whether the member still has the data. */
    public boolean stands() {
        return until == Long.MAX_VALUE;
    }
}
