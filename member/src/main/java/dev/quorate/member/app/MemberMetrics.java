/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.alarm.Quota;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.logging.Logs;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.MemberSettings;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;

/** Gauges of one member, under the names that etcd uses, and the log of its alarms. */
final class MemberMetrics {
    private static final Logger LOG = Logs.of(MemberMetrics.class);

    private final MemberState state;
    private final Replication replication;
    private final Quota quota;
    private final MemberSettings settings;
    private final BooleanSupplier installing;

    MemberMetrics(MemberState state, Replication replication, MemberSettings settings, BooleanSupplier installing) {
        this.state = state;
        this.replication = replication;
        this.quota = state.quota();
        this.settings = settings;
        this.installing = installing;
    }

    void register(Metrics metrics) {
        // Only an engine that commits small batches, as etcd does, adds samples.
        var _ = metrics.histogram(
                "etcd_disk_backend_commit_duration_seconds",
                "The latency distributions of commit called by backend.",
                Metrics.exponentialBuckets(0.001, 2, 14));
        raft(metrics);
        storage(metrics);
        metrics.gauge(
                "etcd_server_version",
                "Which version is running. 1 for 'server_version' label with current version.",
                () -> 1,
                "server_version",
                EtcdVersion.SERVER);
        metrics.gauge(
                "etcd_server_go_version",
                "Which runtime server is running with. 1 for 'server_go_version' label with current version.",
                () -> 1,
                "server_go_version",
                "java" + Runtime.version().feature());
        metrics.gauge(
                "etcd_server_id",
                "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.",
                () -> 1,
                "server_id",
                Long.toHexString(settings.memberId()));
        state.alarms().observe(alarm -> {
            registerAlarm(metrics, alarm);
            logAlarm(alarm);
        });
        metrics.gauge(
                "etcd_mvcc_db_open_read_transactions",
                "The number of currently open read transactions",
                state.openSnapshots()::count);
    }

    private void registerAlarm(Metrics metrics, AlarmMember alarm) {
        metrics.gauge(
                "etcd_debugging_server_alarms",
                "Alarms for every member in cluster. 1 for 'server_id' label with current ID. "
                        + "2 for 'alarm_type' label with type of this alarm",
                () -> state.alarms().isActive(alarm) ? 1 : 0,
                "server_id",
                Long.toHexString(alarm.memberId()),
                "alarm_type",
                alarm.alarm().name());
    }

    private void logAlarm(AlarmMember alarm) {
        String remedy = alarm.alarm() != AlarmType.NOSPACE
                ? ProblemCode.ALARMS_CORRUPT.remedy()
                : settings.reclaimsSpace()
                        ? "save a snapshot and delete keys, unless the automatic compaction frees enough"
                        : "save a snapshot, compact and defragment, then disarm the alarm";
        LOG.atWarn()
                .addKeyValue("alarm", alarm.alarm())
                .addKeyValue("from", Long.toHexString(alarm.memberId()))
                .addKeyValue("remedy", remedy)
                .log("alarm raised");
    }

    private void raft(Metrics metrics) {
        metrics.gauge(
                "etcd_server_has_leader",
                "Whether or not a leader exists. 1 is existence, 0 is not.",
                () -> replication.consensus().status().leaderId() == 0 ? 0 : 1);
        metrics.gauge(
                "etcd_server_is_leader",
                "Whether or not this member is a leader. 1 if is, 0 otherwise.",
                () -> replication.consensus().status().isLeader() ? 1 : 0);
        metrics.gauge(
                "etcd_server_is_learner",
                "Whether or not this member is a learner. 1 if is, 0 otherwise.",
                () -> state.membership().isLearner(settings.memberId()) ? 1 : 0);
        metrics.gauge(
                "etcd_server_snapshot_apply_in_progress_total",
                "1 if the server is applying the incoming snapshot. 0 if none.",
                () -> installing.getAsBoolean() ? 1 : 0);
        metrics.gauge("etcd_server_proposals_applied_total", "The total number of consensus proposals applied.", () ->
                (double) replication.consensus().status().appliedIndex());
        metrics.gauge(
                "etcd_server_proposals_committed_total", "The total number of consensus proposals committed.", () ->
                        (double) replication.consensus().status().commitIndex());
        metrics.gauge(
                "etcd_server_proposals_pending",
                "The current number of pending proposals to commit.",
                () -> replication.proposals().size());
    }

    private void storage(Metrics metrics) {
        metrics.gauge("etcd_server_quota_backend_bytes", "Current backend storage quota size in bytes.", () ->
                (double) quota.limitBytes());
        metrics.gauge(
                "etcd_mvcc_db_total_size_in_bytes",
                "Total size of the underlying database physically allocated in bytes.",
                () -> (double) state.engine().sizeOnDisk());
        metrics.gauge(
                "etcd_mvcc_db_total_size_in_use_in_bytes",
                "Total size of the underlying database logically in use in bytes.",
                () -> (double) state.engine().sizeInUse());
        metrics.gauge("etcd_debugging_auth_revision", "The current revision of auth store.", () ->
                (double) state.auth().state().revision());
        metrics.gauge("etcd_debugging_mvcc_keys_total", "Total number of keys.", () ->
                (double) state.store().count(new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY)));
        metrics.gauge("etcd_debugging_mvcc_current_revision", "The current revision of store.", () ->
                (double) state.store().revision());
        metrics.gauge("etcd_debugging_mvcc_compact_revision", "The revision of the last compaction in store.", () ->
                (double) state.store().compactRevision());
        metrics.gauge("quorate_history_revisions", "The number of revisions since the last compaction.", () ->
                (double) state.store().historyLength());
    }
}
