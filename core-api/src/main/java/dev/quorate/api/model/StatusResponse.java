/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Status of a member.
 *
 * @param version etcd version of the server
 * @param dbSizeInUseBytes part of the storage that contains data
 * @param leader member id of the leader, unsigned; 0 if unknown
 * @param raftIndex commit index
 * @param errors descriptions of active alarms and other problems
 * @param learner whether the member is a learner
 * @param storageVersion version of the storage schema; empty if unknown
 * @param downgrade state of a cluster downgrade
 */
@API(status = API.Status.STABLE)
// More than seven components: fields of the etcd message
public record StatusResponse(
        ResponseHeader header,
        String version,
        long dbSizeBytes,
        long dbSizeInUseBytes,
        long dbSizeQuotaBytes,
        long leader,
        long raftIndex,
        long raftTerm,
        long raftAppliedIndex,
        List<String> errors,
        boolean learner,
        String storageVersion,
        DowngradeInfo downgrade) {
    /** Copies the list. */
    public StatusResponse {
        errors = List.copyOf(errors);
    }
}
