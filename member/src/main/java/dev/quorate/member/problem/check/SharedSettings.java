/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.Environment;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.Setting;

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
        for (Setting<?> setting : Flags.declared().all()) {
            if (setting.equals(Flags.PREFIX_QUOTA_FILE)) {
                if (config.get(Flags.PREFIX_QUOTA_FILE).isEmpty()) {
                    showQuotaRules("", "");
                }
            } else if (setting.isShared(config)) {
                show(setting.name(), textOf(setting, config, environment));
            }
        }
        for (FeatureGate gate : FeatureGate.values()) {
            if (gate.isShared()) {
                show("feature-gates=" + gate.text(), config.isEnabled(gate));
            }
        }
    }

    /** Returns a value without secrets, and without the parts that may differ between members. */
    private static String textOf(Setting<?> setting, MemberConfig config, Environment environment) {
        if (setting.equals(Flags.AUTO_COMPACTION_RETENTION)) {
            MemberConfig.Retention retention = config.retention();
            return retention.byTime() && retention.amount() > 0
                    ? DurationText.format(retention.amount())
                    : String.valueOf(retention.amount());
        } else if (setting.equals(Flags.AUTH_TOKEN)) {
            TokenSigner signer = environment.credentials() == null
                    ? null
                    : environment.credentials().signer();
            return config.tokenType() + (signer == null ? "" : signer.describe());
        } else if (setting.equals(Flags.BACKUP_URL)) {
            return config.get(Flags.BACKUP_URL)
                    .map(url -> "checksum "
                            + Integer.toHexString(
                                    url.replaceFirst("/*([?].*)?$", "").hashCode()))
                    .orElse("none");
        }
        return config.text(setting);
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
