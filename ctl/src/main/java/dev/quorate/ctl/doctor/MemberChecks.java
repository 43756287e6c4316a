/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.problem.StoreSpace;
import dev.quorate.ctl.doctor.Source.Expiry;
import dev.quorate.security.CertificateExpiry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the problems of one member. A current release lists them at {@code /problems}. For etcd and older releases,
 * they are derived from the status and the metrics.
 */
final class MemberChecks {
    static final String EXPIRY = "quorate_certificate_expiry_timestamp_seconds";

    private static final double SLOW_SYNCS = 5;

    private MemberChecks() {}

    static List<Problem> of(Source source, Instant now) {
        Samples metrics = source.metrics();
        List<Expiry> inUse = new ArrayList<>();
        for (Samples.Sample one : metrics.named("quorate_certificate_renew_by_timestamp_seconds")) {
            String name = one.label("subject") + " in " + one.label("file");
            metrics.named(EXPIRY).stream()
                    .filter(end -> end.labels().equals(one.labels()))
                    .forEach(end ->
                            inUse.add(new Expiry(name, new CertificateExpiry(time(end.value()), time(one.value())))));
        }
        List<Problem> found = new ArrayList<>();
        List<Problem> list = source.list();
        if (list == null) {
            space(source.status(), metrics, found);
            disk(metrics, found);
            gauges(metrics, found);
            inUse.stream().flatMap(one -> one.problem(now)).forEach(found::add);
        } else {
            list.stream().filter(Problem::isCurrent).forEach(found::add);
        }
        // Also check the certificates from the TLS handshake, since a proxy in front of the member has its own.
        source.handshake().stream()
                .filter(seen ->
                        inUse.stream().noneMatch(known -> known.notAfter().equals(seen.notAfter())))
                .flatMap(one -> one.problem(now))
                .forEach(found::add);
        if (!source.stall().isEmpty() && found.stream().noneMatch(ProblemCode.STALL_WORKERS::is)) {
            found.add(ProblemCode.STALL_WORKERS.of("/livez fails: " + source.stall()));
        }
        return found;
    }

    private static Instant time(double seconds) {
        return Instant.ofEpochSecond((long) Math.clamp(seconds, -1e12, 1e12));
    }

    /**
     * Returns the quota from the status, or from the metrics for etcd 3.5, whose status lacks it. Returns NaN if both
     * lack it, so that no comparison with the quota finds a problem.
     */
    static double quota(@Nullable StatusResponse status, Samples metrics) {
        return status != null && status.dbSizeQuotaBytes() != 0
                ? (double) status.dbSizeQuotaBytes()
                : metrics.value("etcd_server_quota_backend_bytes");
    }

    private static void space(@Nullable StatusResponse status, Samples metrics, List<Problem> found) {
        for (String error : status == null ? List.<String>of() : status.errors()) {
            String[] refusal = error.split("; ", 2); // older releases send "cause; remedy" as one text
            if (error.contains("share of the memory")) {
                found.add(ProblemCode.MEMORY_KEYS.of(refusal[0] + ", so new keys are refused"));
            } else if (refusal[0].equals("the disk is nearly full")) {
                found.add(ProblemCode.DISK_FULL.of(refusal[0]));
            }
        }
        double quota = quota(status, metrics) > 0 ? quota(status, metrics) : Double.NaN;
        double revision = metrics.value("etcd_debugging_mvcc_current_revision");
        double counted = metrics.value("quorate_history_revisions"); // without skipped revisions
        double span = revision - Math.max(1, metrics.value("etcd_debugging_mvcc_compact_revision"));
        StoreSpace space = new StoreSpace(
                (status != null ? (double) status.dbSizeBytes() : metrics.value("etcd_mvcc_db_total_size_in_bytes"))
                        / quota,
                (status != null
                                ? (double) status.dbSizeInUseBytes()
                                : metrics.value("etcd_mvcc_db_total_size_in_use_in_bytes"))
                        / quota,
                metrics.value("quorate_memory_used_bytes", "keys")
                        / metrics.value("quorate_memory_limit_bytes", "keys"),
                Double.NaN,
                Double.NaN,
                (long) revision,
                (long) (Double.isNaN(counted) ? span : counted),
                (long) metrics.value("etcd_debugging_mvcc_keys_total"));
        space.problems().stream()
                .filter(one -> found.stream().noneMatch(known -> known.code().equals(one.code())))
                .forEach(found::add);
    }

    /** Reports a slow disk from the histogram of WAL fsyncs, which covers the whole time since the member started. */
    private static void disk(Samples metrics, List<Problem> found) {
        double all = metrics.value("etcd_disk_wal_fsync_duration_seconds_count");
        // Each pair is a duration in seconds, and the share of the fsyncs that may take longer.
        for (double[] limit : new double[][] {{0.512, 0.01}, {0.128, 0.5}}) {
            double slow = all - metrics.value("etcd_disk_wal_fsync_duration_seconds_bucket", String.valueOf(limit[0]));
            if (slow >= SLOW_SYNCS && slow > limit[1] * all) {
                found.add(ProblemCode.DISK_SLOW.of(
                        Math.round(100 * slow / all) + " % of its syncs took over " + limit[0] + " s"));
                return;
            }
        }
    }

    private static void gauges(Samples metrics, List<Problem> found) {
        if (metrics.value("quorate_disk_replacement_missing_bytes") > 0) {
            found.add(ProblemCode.DISK_REPLACEMENT.of(
                    "its volume cannot hold the two further copies of the store that a replacement needs"));
        }
        if (metrics.value("quorate_backup_directory_unusable") == 1) {
            found.add(ProblemCode.BACKUP_DIRECTORY.of("it cannot write to its backup directory"));
        } else if (metrics.value("quorate_backup_overdue") == 1) {
            double last = metrics.value("quorate_backup_last_success_timestamp_seconds");
            found.add(ProblemCode.BACKUP_OVERDUE.of(
                    "a backup is overdue, and " + (last > 0 ? "the last is of " + time(last) : "none exists")));
        }
        metrics.named("quorate_certificate_problem")
                .forEach(one -> found.add(ProblemCode.CERTIFICATES_INVALID
                        .of(one.label("problem"))
                        .withRemedy(one.label("remedy"))));
        metrics.named("quorate_autopilot_problem")
                .forEach(one -> found.add(ProblemCode.AUTOPILOT_RETAINED_DATA
                        .of(one.label("problem"))
                        .withRemedy(one.label("remedy"))));
    }
}
