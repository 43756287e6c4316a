/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.time.Duration;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/**
 * Settings of monitoring, corruption checks, backups and defragmentation. Immutable.
 *
 * @param monitoring measurements and log lines of requests
 * @param corruption checks that compare the keys of the members
 * @param backup scheduled backups
 * @param downgradeInterval interval at which the leader checks whether a downgrade of the cluster is complete; zero for
 *     never
 * @param defragmentationBytes storage is defragmented at the start if that frees at least this many bytes; 0 for never
 * @param stopServingOnDefragmentation whether the gRPC health service reports {@code NOT_SERVING} while a client
 *     defragments the storage
 */
@API(status = API.Status.STABLE)
public record MaintenanceConfig(
        MonitoringConfig monitoring,
        CorruptionConfig corruption,
        BackupConfig backup,
        Duration downgradeInterval,
        long defragmentationBytes,
        boolean stopServingOnDefragmentation) {
    /** Defaults of etcd. */
    public static final MaintenanceConfig DEFAULTS = new MaintenanceConfig(
            MonitoringConfig.DEFAULTS,
            CorruptionConfig.DEFAULTS,
            BackupConfig.DEFAULTS,
            Duration.ofSeconds(5),
            0,
            false);

    /**
     * Returns a copy with other settings of {@link #monitoring}.
     *
     * @param change returns the new group for the current one
     */
    public MaintenanceConfig withMonitoring(UnaryOperator<MonitoringConfig> change) {
        return new MaintenanceConfig(
                change.apply(monitoring),
                corruption,
                backup,
                downgradeInterval,
                defragmentationBytes,
                stopServingOnDefragmentation);
    }

    /**
     * Returns a copy with other settings of {@link #corruption}.
     *
     * @param change returns the new group for the current one
     */
    public MaintenanceConfig withCorruption(UnaryOperator<CorruptionConfig> change) {
        return new MaintenanceConfig(
                monitoring,
                change.apply(corruption),
                backup,
                downgradeInterval,
                defragmentationBytes,
                stopServingOnDefragmentation);
    }

    /**
     * Returns a copy with other settings of {@link #backup}.
     *
     * @param change returns the new group for the current one
     */
    public MaintenanceConfig withBackup(UnaryOperator<BackupConfig> change) {
        return new MaintenanceConfig(
                monitoring,
                corruption,
                change.apply(backup),
                downgradeInterval,
                defragmentationBytes,
                stopServingOnDefragmentation);
    }

    /**
     * Returns a copy with another value of {@link #downgradeInterval}.
     *
     * @param value interval at which the leader checks whether a downgrade of the cluster is complete; zero for never
     */
    public MaintenanceConfig withDowngradeInterval(Duration value) {
        return new MaintenanceConfig(
                monitoring, corruption, backup, value, defragmentationBytes, stopServingOnDefragmentation);
    }

    /**
     * Returns a copy with another value of {@link #defragmentationBytes}.
     *
     * @param value storage is defragmented at the start if that frees at least this many bytes; 0 for never
     */
    public MaintenanceConfig withDefragmentationBytes(long value) {
        return new MaintenanceConfig(
                monitoring, corruption, backup, downgradeInterval, value, stopServingOnDefragmentation);
    }

    /**
     * Returns a copy with another value of {@link #stopServingOnDefragmentation}.
     *
     * @param value whether the gRPC health service reports {@code NOT_SERVING} while a client defragments the storage
     */
    public MaintenanceConfig withStopServingOnDefragmentation(boolean value) {
        return new MaintenanceConfig(monitoring, corruption, backup, downgradeInterval, defragmentationBytes, value);
    }
}
