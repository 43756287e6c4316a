/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.problem.check;

import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.server.app.Member;
import dev.quorate.server.config.AuthConfig;
import dev.quorate.server.config.BackupConfig;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.runtime.Environment;
import dev.quorate.server.runtime.MemberSettings;

/** Exports the settings that must be equal on all members, so that {@code doctor} can compare them. */
final class SharedSettings {
    private static final String GAUGE = "quorate_setting_info";
    private static final String HELP = "1 for the value of each setting that must be equal on all members.";

    private final Metrics metrics;

    SharedSettings(Metrics metrics) {
        this.metrics = metrics;
    }

    void show(Member member, Environment environment) {
        MemberConfig config = member.settings().config();
        MemberSettings.Retention retention = member.settings().retention();
        show("heartbeat-interval", config.consensus().heartbeatMillis());
        show("election-timeout", config.consensus().electionMillis());
        show("pre-vote", config.consensus().preVote());
        show("peer-transport", config.peers().transport());
        show("autopilot", config.cluster().autopilot().enabled());
        show("strict-reconfig-check", config.cluster().strictReconfigCheck());
        show("max-learners", config.cluster().learnersMax());
        show("max-request-bytes", config.service().requestBytesMax());
        show("max-txn-ops", config.service().txnOpsMax());
        show(
                "auto-compaction-retention",
                retention.byTime() && retention.amount() > 0
                        ? DurationText.format(retention.amount())
                        : retention.amount());
        show("feature-gates=LeaseCheckpoint", config.service().leases().checkpoint());
        show(
                "feature-gates=CompactHashCheck",
                !config.maintenance().corruption().compactionInterval().isZero());
        if (config.service().prefixQuotaFile().isEmpty()) {
            showQuotaRules("", "");
        }
        if (!config.clients().listenUrls().isEmpty()) {
            AuthConfig auth = config.service().auth();
            TokenSigner signer = environment.credentials() == null
                    ? null
                    : environment.credentials().signer();
            show("auth-token", auth.tokenType() + (signer == null ? "" : signer.describe()));
            show("auth-token-ttl", auth.simpleTokenTtl().toSeconds());
            show("client-cert-auth", member.settings().certificatesAreUsers());
            show("enable-v2", config.clients().httpSettings().v2());
        }
        BackupConfig backup = config.maintenance().backup();
        if (backup.folder().isPresent() || backup.url().isPresent()) {
            show(
                    "backup-url",
                    backup.url()
                            .map(url -> "checksum "
                                    + Integer.toHexString(
                                            url.replaceFirst("/*([?].*)?$", "").hashCode()))
                            .orElse("none"));
            show("backup-interval", DurationText.format(backup.interval()));
            show("backup-retention", backup.retention());
            show("backup-log-interval", DurationText.format(backup.logInterval()));
        }
    }

    /** Replaces the fingerprint of the prefix quotas, which is empty without rules. */
    void showQuotaRules(String before, String now) {
        metrics.removeGauge(GAUGE, HELP, "flag", "prefix-quota-file", "value", "rules(" + before + ")");
        show("prefix-quota-file", "rules(" + now + ")");
    }

    private void show(String flag, Object value) {
        metrics.gauge(GAUGE, HELP, () -> 1, "flag", flag, "value", String.valueOf(value));
    }
}
