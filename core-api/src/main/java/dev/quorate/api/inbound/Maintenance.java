/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.DowngradeResponse;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.HashResponse;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.QuotaReport;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Maintenance of a member.
 *
 * <p>Methods return at once and do not throw. The returned futures fail with
 * {@link dev.quorate.api.error.EtcdException} for expected outcomes. For an application, they complete on an executor.
 * For a transport, they complete on a thread of the member, where a callback must not block. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface Maintenance {
    /** Lists, raises or clears alarms. */
    CompletableFuture<AlarmResponse> alarm(AlarmRequest request);

    /** Returns the status of this member. */
    CompletableFuture<StatusResponse> status();

    /** Computes the hash of the whole storage of this member. */
    CompletableFuture<HashResponse> hash();

    /**
     * Computes the hash of the key-value records of this member.
     *
     * @param revision last revision to include; 0 for the current one
     */
    CompletableFuture<HashKvResponse> hashKv(long revision);

    /**
     * Releases the disk space of deleted records on this member.
     *
     * @return completes when the storage is defragmented
     */
    CompletableFuture<Void> defragment();

    /**
     * Starts a snapshot of the current state of this member. Writes continue meanwhile.
     *
     * @return the chunks; the caller must close them. Fails with {@link UnsupportedOperationException} if no
     *     {@link dev.quorate.api.snapshot.SnapshotFormat} is on the class path
     */
    CompletableFuture<SnapshotStream> snapshot();

    /**
     * Transfers leadership to another member.
     *
     * @param targetId member id of the new leader, unsigned
     * @return completes when the target is the leader. Fails with {@code NOT_LEADER} if this member is not the leader,
     *     {@code BAD_LEADER_TRANSFEREE} if the target is unknown or a learner, {@code TIMEOUT_LEADER_TRANSFER}
     */
    CompletableFuture<Void> moveLeader(long targetId);

    /**
     * Validates, starts or cancels a downgrade of the cluster.
     *
     * @param action requested action
     * @param version target version, such as {@code 3.6}; ignored by {@link DowngradeAction#CANCEL}
     * @return the response. Fails with {@code WRONG_DOWNGRADE_VERSION_FORMAT},
     *     {@code INVALID_DOWNGRADE_TARGET_VERSION}, {@code DOWNGRADE_IN_PROCESS}, {@code CLUSTER_VERSION_UNAVAILABLE},
     *     {@code UNKNOWN_METHOD}
     */
    CompletableFuture<DowngradeResponse> downgrade(DowngradeAction action, String version);

    /**
     * Raises the revision of a store whose log is in a database, and compacts there. This ends all watches as
     * compacted, and outdates all JWTs. Keys, leases and locks stay. Call it after a restore of the database. Needs the
     * role {@code root}.
     *
     * @return the response, with the new revision. Fails with {@code FAILED_PRECONDITION} on Raft, and by default with
     *     {@code UNIMPLEMENTED}
     */
    CompletableFuture<CompactionResponse> discardHistory();

    /**
     * Returns the prefix quotas of this member; by default, none. Needs the role {@code root}, but no quorum.
     *
     * @param keys selects the prefixes that these keys count towards; empty for the fullest prefixes of each rule
     */
    @API(status = API.Status.INTERNAL)
    default CompletableFuture<QuotaReport> prefixQuotas(List<Bytes> keys) {
        return CompletableFuture.completedFuture(new QuotaReport("", List.of(), List.of()));
    }
}
