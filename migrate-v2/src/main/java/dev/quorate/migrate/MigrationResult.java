/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import org.apiguardian.api.API;

/**
 * Report of a migration, with the outcome of the comparison of source and result.
 *
 * @param report the migrated and the omitted v2 data
 * @param counts content of the result
 * @param clusterId id of the cluster, unsigned; equal on all members that were migrated with the same settings
 * @param logIndex index of the last log entry that the result contains
 * @param hash HashKV of the result; equal on all members with the same log index
 * @param unconfirmedEntries number of entries in the result that the cluster may not have accepted
 */
@API(status = API.Status.STABLE)
public record MigrationResult(
        MigrationReport report, Counts counts, long clusterId, long logIndex, long hash, long unconfirmedEntries) {
    /**
     * Content of the result.
     *
     * @param keys all keys; a key that both stores had with the same value counts once
     * @param v2Keys keys from the v2 store
     * @param v3Keys keys from the v3 store
     */
    public record Counts(long keys, long v2Keys, long v3Keys, long leases, long users, long roles) {}
}
