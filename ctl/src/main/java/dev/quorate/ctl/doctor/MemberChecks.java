/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.StatusResponse;
import dev.quorate.ctl.doctor.Source.Expiry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The checks that need the answers of only one member. The console has the same limits in {@code problems.js}. */
record MemberChecks(String name, Findings findings) {
    static final double QUOTA_SHARE = 0.8;
    static final double MEMORY_SHARE = 0.7;
    static final double HISTORY_SHARE = 0.5;
    static final double REVISIONS_PER_KEY = 2;
    static final double LAG_ENTRIES = 5000;
    static final double SLOW_SYNCS = 5;
    static final double SLOW_SECONDS = 0.128;
    static final double SLOW_SHARE = 0.5;
    static final double VERY_SLOW_SECONDS = 0.512;
    static final double VERY_SLOW_SHARE = 0.01;
    static final String EXPIRY = "quorate_certificate_expiry_timestamp_seconds";

    /** A missing metric is NaN, which exceeds no limit. */
    void run(Source source, long nowSeconds) {
        StatusResponse status = source.status();
        Samples metrics = source.metrics();
        if (status == null ? metrics.value("etcd_server_has_leader") == 0 : status.leader() == 0) {
            findings.problem(Check.QUORUM, name, "no leader is known");
        } else if (Source.LATE.equals(source.gaps().get(Check.QUORUM))) {
            findings.problem(Check.QUORUM, name, "a linearizable read does not finish");
        }
        if (!source.stall().isEmpty()) {
            findings.problem(Check.STALL, name, "/livez fails: " + source.stall());
        }
        lag((double) source.lag());
        space(status, metrics);
        disk(metrics);
        List<Expiry> inUse = new ArrayList<>();
        for (Samples.Sample one : metrics.named("quorate_certificate_renew_by_timestamp_seconds")) {
            String what = one.label("subject") + " in " + one.label("file");
            metrics.named(EXPIRY).stream()
                    .filter(end -> end.labels().equals(one.labels()))
                    .forEach(end -> inUse.add(new Expiry(what, (long) end.value(), (long) one.value())));
        }
        List<Expiry> others = new ArrayList<>(source.handshake()); // a proxy has certificates of its own
        others.removeIf(seen -> inUse.stream().anyMatch(known -> known.notAfter() == seen.notAfter()));
        expiry(inUse, nowSeconds);
        expiry(others, nowSeconds);
        metrics.named("quorate_certificate_problem")
                .forEach(one -> findings.problem(Check.CERTIFICATES, name, one.label("problem"), one.label("remedy")));
        metrics.named("quorate_autopilot_problem")
                .forEach(one -> findings.problem(Check.AUTOPILOT, name, one.label("problem"), one.label("remedy")));
    }

    void lag(double entries) {
        if (entries > LAG_ENTRIES) {
            findings.problem(Check.LAG, name, (long) entries + " entries behind the leader");
        }
    }

    private void space(@Nullable StatusResponse status, Samples metrics) {
        // etcd 3.5 has its quota only in the metrics.
        double quota = status != null && status.dbSizeQuotaBytes() != 0
                ? (double) status.dbSizeQuotaBytes()
                : metrics.value("etcd_server_quota_backend_bytes");
        double size =
                status != null ? (double) status.dbSizeBytes() : metrics.value("etcd_mvcc_db_total_size_in_bytes");
        if (Double.isNaN(quota)) {
            findings.unchecked(Check.QUOTA, name, "it does not report its quota");
        } else if (quota > 0 && size > QUOTA_SHARE * quota) {
            findings.problem(Check.QUOTA, name, "the store takes " + percent(size / quota) + " of its quota");
        }
        double memory = metrics.value("quorate_memory_used_bytes", "keys")
                / metrics.value("quorate_memory_limit_bytes", "keys");
        String full = memory > MEMORY_SHARE ? "keys and leases take " + percent(memory) + " of their memory" : "";
        for (String error : status == null ? List.<String>of() : status.errors()) {
            String[] refusal = error.split("; ", 2); // Quorate gives cause and remedy
            if (error.contains("share of the memory")) {
                full = refusal[0] + ", so new keys are refused";
            } else if (refusal.length == 2) {
                findings.problem(Check.QUOTA, name, refusal[0], refusal[1]);
            }
        }
        if (!full.isEmpty()) {
            findings.problem(Check.MEMORY, name, full);
        } else if (Double.isNaN(memory) && !metrics.all().isEmpty()) {
            findings.unchecked(Check.MEMORY, name, "etcd has no limit of the memory for keys");
        }
        double compacted = Math.max(1, metrics.value("etcd_debugging_mvcc_compact_revision"));
        long revisions = (long) (metrics.value("etcd_debugging_mvcc_current_revision") - compacted);
        long keys = (long) metrics.value("etcd_debugging_mvcc_keys_total");
        double used = quota > 0 ? metrics.value("etcd_mvcc_db_total_size_in_use_in_bytes") / quota : 0;
        if ((memory > HISTORY_SHARE || used > HISTORY_SHARE) && revisions > REVISIONS_PER_KEY * keys) {
            findings.problem(Check.HISTORY, name, revisions + " revisions for " + keys + " keys are filling the store");
        }
    }

    private void disk(Samples metrics) {
        double missing = metrics.value("quorate_disk_replacement_missing_bytes");
        if (missing > 0) {
            findings.problem(
                    Check.DISK,
                    name,
                    "its volume lacks " + (long) Math.ceil(missing / (1 << 20))
                            + " MiB for the two copies of the store that a replacement needs",
                    "enlarge the volume, or delete keys or other files");
        }
        double all = metrics.value("etcd_disk_wal_fsync_duration_seconds_count");
        for (double[] limit : new double[][] {{VERY_SLOW_SECONDS, VERY_SLOW_SHARE}, {SLOW_SECONDS, SLOW_SHARE}}) {
            double slow = all - metrics.value("etcd_disk_wal_fsync_duration_seconds_bucket", String.valueOf(limit[0]));
            if (slow >= SLOW_SYNCS && slow > limit[1] * all) {
                findings.problem(Check.DISK, name, percent(slow / all) + " of its syncs took over " + limit[0] + " s");
                return;
            }
        }
    }

    void expiry(List<Expiry> certificates, long nowSeconds) {
        for (Expiry one : certificates) {
            String end = (nowSeconds > one.notAfter() ? " has expired at " : " expires at ")
                    + Instant.ofEpochSecond(one.notAfter());
            if (nowSeconds > one.renewBy()) {
                findings.problem(Check.CERTIFICATES, name, "the certificate " + one.name() + end);
            }
        }
    }

    private static String percent(double share) {
        return Math.round(100 * share) + " %";
    }
}
