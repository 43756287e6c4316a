/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.member.problem.check.SlowSyncs;
import dev.quorate.raft.log.Wal;
import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;

/**
 * Metrics of the Raft log and its {@code .snap} files, with the names of etcd. Thread-safe.
 *
 * <p>The log makes each write durable in the same system call, so the durations of write and fsync are equal.
 *
 * <p>Source: etcd v3.7.1, {@code server/storage/wal/metrics.go}, {@code server/etcdserver/api/snap/metrics.go}.
 */
@API(status = API.Status.INTERNAL)
public final class LogMetrics implements Wal.Observer {
    private static final double NANOS_PER_SECOND = 1e9;

    private final Clock clock;
    private final AtomicLong writtenBytes = new AtomicLong();
    private final SlowSyncs slowSyncs;
    private final Metrics.Histogram syncs;
    private final Metrics.Histogram writes;
    private final Metrics.Histogram snapshotEncodings;
    private final Metrics.Histogram snapshotSyncs;
    private final Metrics.Histogram snapshots;

    public LogMetrics(Clock clock, Metrics metrics, SlowSyncs slowSyncs) {
        this.slowSyncs = slowSyncs;
        this.clock = clock;
        metrics.gauge("etcd_disk_wal_write_bytes_total", "Total number of bytes written in WAL.", () ->
                (double) writtenBytes.get());
        syncs = seconds(
                metrics, "etcd_disk_wal_fsync_duration_seconds", "The latency distributions of fsync called by WAL.");
        writes = seconds(
                metrics, "etcd_disk_wal_write_duration_seconds", "The latency distributions of write called by WAL.");
        snapshotEncodings = seconds(
                metrics,
                "etcd_debugging_snap_save_marshalling_duration_seconds",
                "The marshalling cost distributions of save called by snapshot.");
        snapshotSyncs = seconds(
                metrics, "etcd_snap_fsync_duration_seconds", "The latency distributions of fsync called by snap.");
        snapshots = seconds(
                metrics,
                "etcd_debugging_snap_save_total_duration_seconds",
                "The total latency distributions of save called by snapshot.");
    }

    private static Metrics.Histogram seconds(Metrics metrics, String name, String help) {
        return metrics.histogram(name, help, Metrics.exponentialBuckets(0.001, 2, 14));
    }

    @Override
    public long nowNanos() {
        return clock.monotonicNanos();
    }

    @Override
    public void written(int bytes, long nanos) {
        writtenBytes.addAndGet(bytes);
        slowSyncs.add(nanos);
        syncs.observe(nanos / NANOS_PER_SECOND);
        writes.observe(nanos / NANOS_PER_SECOND);
    }

    @Override
    public void snapshotWritten(long encodeNanos, long writeNanos) {
        snapshotEncodings.observe(encodeNanos / NANOS_PER_SECOND);
        snapshotSyncs.observe(writeNanos / NANOS_PER_SECOND);
        snapshots.observe((encodeNanos + writeNanos) / NANOS_PER_SECOND);
    }
}
