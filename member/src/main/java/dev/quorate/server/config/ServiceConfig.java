/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/**
 * Limits and background work of the key-value service. Immutable.
 *
 * @param quotaBytes size limit of the storage: 0 for 2 GiB, or less with the engine {@code memory}; negative for no
 *     limit
 * @param requestBytesMax maximum size of a request in bytes
 * @param txnOpsMax maximum number of operations in a transaction
 * @param watchProgressInterval interval between progress notifications of idle watches
 * @param leases handling of leases
 * @param compaction automatic compaction and its pace
 * @param auth tokens, passwords and the audit log
 * @param memoryBytes part of the heap that the member divides into its memory budget, at least 32 MiB; 0 for all of the
 *     heap, or half of it for an embedded member
 * @param prefixQuotaFile rules that limit the keys and bytes under prefixes; reloaded when the file changes
 */
@API(status = API.Status.STABLE)
// More than seven components: one per limit or group of settings
public record ServiceConfig(
        long quotaBytes,
        int requestBytesMax,
        int txnOpsMax,
        Duration watchProgressInterval,
        LeaseConfig leases,
        CompactionConfig compaction,
        AuthConfig auth,
        long memoryBytes,
        Optional<Path> prefixQuotaFile) {
    /** Defaults of etcd. */
    public static final ServiceConfig DEFAULTS = new ServiceConfig(
            0,
            1_572_864,
            128,
            Duration.ofMinutes(10),
            LeaseConfig.DEFAULTS,
            CompactionConfig.DEFAULTS,
            AuthConfig.DEFAULTS);

    /** Creates settings with the default memory budget. */
    public ServiceConfig(
            long quotaBytes,
            int requestBytesMax,
            int txnOpsMax,
            Duration watchProgressInterval,
            LeaseConfig leases,
            CompactionConfig compaction,
            AuthConfig auth) {
        this(
                quotaBytes,
                requestBytesMax,
                txnOpsMax,
                watchProgressInterval,
                leases,
                compaction,
                auth,
                0,
                Optional.empty());
    }

    /**
     * Returns a copy with another value of {@link #prefixQuotaFile}.
     *
     * @param value file with the rules of the prefix quotas; empty for none
     */
    public ServiceConfig withPrefixQuotaFile(Optional<Path> value) {
        return new ServiceConfig(
                quotaBytes,
                requestBytesMax,
                txnOpsMax,
                watchProgressInterval,
                leases,
                compaction,
                auth,
                memoryBytes,
                value);
    }

    /**
     * Returns a copy with another value of {@link #memoryBytes}.
     *
     * @param value part of the heap for the memory budget, at least 32 MiB; 0 for the default
     */
    public ServiceConfig withMemoryBytes(long value) {
        return new ServiceConfig(
                quotaBytes,
                requestBytesMax,
                txnOpsMax,
                watchProgressInterval,
                leases,
                compaction,
                auth,
                value,
                prefixQuotaFile);
    }

    /**
     * Returns a copy with another value of {@link #quotaBytes}.
     *
     * @param value size limit of the storage: 0 for 2 GiB, or less with the engine {@code memory}; negative for no
     *     limit
     */
    public ServiceConfig withQuotaBytes(long value) {
        return new ServiceConfig(
                value,
                requestBytesMax,
                txnOpsMax,
                watchProgressInterval,
                leases,
                compaction,
                auth,
                memoryBytes,
                prefixQuotaFile);
    }

    /**
     * Returns a copy with another value of {@link #requestBytesMax}.
     *
     * @param value maximum size of a request in bytes
     */
    public ServiceConfig withRequestBytesMax(int value) {
        return new ServiceConfig(
                quotaBytes,
                value,
                txnOpsMax,
                watchProgressInterval,
                leases,
                compaction,
                auth,
                memoryBytes,
                prefixQuotaFile);
    }

    /**
     * Returns a copy with another value of {@link #txnOpsMax}.
     *
     * @param value maximum number of operations in a transaction
     */
    public ServiceConfig withTxnOpsMax(int value) {
        return new ServiceConfig(
                quotaBytes,
                requestBytesMax,
                value,
                watchProgressInterval,
                leases,
                compaction,
                auth,
                memoryBytes,
                prefixQuotaFile);
    }

    /**
     * Returns a copy with another value of {@link #watchProgressInterval}.
     *
     * @param value interval between progress notifications of idle watches
     */
    public ServiceConfig withWatchProgressInterval(Duration value) {
        return new ServiceConfig(
                quotaBytes, requestBytesMax, txnOpsMax, value, leases, compaction, auth, memoryBytes, prefixQuotaFile);
    }

    /**
     * Returns a copy with other settings of {@link #leases}.
     *
     * @param change returns the new group for the current one
     */
    public ServiceConfig withLeases(UnaryOperator<LeaseConfig> change) {
        return new ServiceConfig(
                quotaBytes,
                requestBytesMax,
                txnOpsMax,
                watchProgressInterval,
                change.apply(leases),
                compaction,
                auth,
                memoryBytes,
                prefixQuotaFile);
    }

    /**
     * Returns a copy with another value of {@link #compaction}.
     *
     * @param value automatic compaction and its pace
     */
    public ServiceConfig withCompaction(CompactionConfig value) {
        return new ServiceConfig(
                quotaBytes,
                requestBytesMax,
                txnOpsMax,
                watchProgressInterval,
                leases,
                value,
                auth,
                memoryBytes,
                prefixQuotaFile);
    }

    /**
     * Returns a copy with other settings of {@link #auth}.
     *
     * @param change returns the new group for the current one
     */
    public ServiceConfig withAuth(UnaryOperator<AuthConfig> change) {
        return new ServiceConfig(
                quotaBytes,
                requestBytesMax,
                txnOpsMax,
                watchProgressInterval,
                leases,
                compaction,
                change.apply(auth),
                memoryBytes,
                prefixQuotaFile);
    }
}
