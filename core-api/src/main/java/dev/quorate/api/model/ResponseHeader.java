/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Header of all responses.
 *
 * @param clusterId cluster id, unsigned
 * @param memberId id of the member that sent the response, unsigned
 * @param revision revision of the store when the response was created; 0 for services that do not use the store
 * @param raftTerm Raft term of the member, unsigned
 */
@API(status = API.Status.STABLE)
public record ResponseHeader(long clusterId, long memberId, long revision, long raftTerm) {

    /** Returns a header that has only a revision, as in the nested responses of a transaction. */
    public static ResponseHeader ofRevision(long revision) {
        return new ResponseHeader(0, 0, revision, 0);
    }
}
