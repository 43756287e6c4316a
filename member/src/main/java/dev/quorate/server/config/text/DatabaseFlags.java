/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.Setting;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Applies the settings of the database that holds the log in place of Raft. */
@API(status = API.Status.INTERNAL)
public final class DatabaseFlags {
    private DatabaseFlags() {}

    /** Returns whether any of these settings has a value. */
    public static boolean isGiven(MemberConfig config) {
        return !given(config).isEmpty();
    }

    /**
     * Adds the earlier settings of the database that a configuration lacks, so that it cannot select another store by
     * omission.
     */
    public static MemberConfig carryOver(MemberConfig earlier, MemberConfig config) {
        Map<String, String> texts = given(earlier);
        texts.putAll(given(config));
        return config.withTexts(texts);
    }

    private static Map<String, String> given(MemberConfig config) {
        Map<String, String> texts = new HashMap<>();
        for (Setting<?> setting : Flags.declared().all()) {
            if (setting.group().equals(Flags.DATABASE_URL.group()) && config.isSet(setting)) {
                texts.put(setting.name(), config.text(setting));
            }
        }
        return texts;
    }

    /**
     * Adds the {@link LogDatabase} of a configuration, if it names one. Does not contact it.
     *
     * @param currentUrl the URL if it may change between connections
     */
    public static Adapters addTo(Adapters adapters, MemberConfig config, @Nullable Supplier<String> currentUrl) {
        if (!isGiven(config)) {
            return adapters;
        }
        String url = config.get(Flags.DATABASE_URL);
        String passwordFile = config.get(Flags.DATABASE_PASSWORD_FILE);
        ConfigRules.refuseIf(
                adapters.passed(LogDatabase.class).isPresent(),
                "the database is given both as an object and by database-* settings: remove these settings");
        ConfigRules.refuseIf(
                url.isBlank(),
                "--database-url is missing or empty: set it, or remove all --database-* settings to use Raft");
        String kind = url.strip().toLowerCase(Locale.ROOT).replaceFirst("(?s)^(jdbc:\\w+:|\\w+://)?.*", "$1");
        ConfigRules.refuseIf(
                !Set.of("jdbc:postgresql:", "postgres://", "postgresql://").contains(kind),
                "only PostgreSQL can hold the log: the database URL must start with postgres://, postgresql:// or jdbc:postgresql:"
                        + (kind.isEmpty() ? "" : ", but starts with " + kind));
        LogDatabase.Provider provider = adapters.first(LogDatabase.Provider.class)
                .orElseThrow(
                        () -> new InvalidSettingException(
                                "a database URL needs the artifact dev.quorate:quorate-log-postgres; add it to the dependencies"));
        try {
            return adapters.with(
                    LogDatabase.class,
                    provider.of(
                            currentUrl == null ? url::strip : currentUrl,
                            passwordFile.isEmpty() ? null : passwordFile,
                            config.get(Flags.DATABASE_SCHEMA),
                            config.get(Flags.DATABASE_NOTIFY)));
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException(FailureText.of(e));
        }
    }

    /** Throws an {@link InvalidSettingException} that names each changed setting that only a Raft member has. */
    public static void refuseRaftSettings(MemberConfig config) {
        List<String> found = new ArrayList<>();
        for (Setting<?> setting : Flags.declared().all()) {
            if (!setting.whyRaftOnly().isEmpty() && !config.text(setting).equals(setting.defaultText())) {
                found.add("--" + setting.name() + " (" + setting.whyRaftOnly() + ")");
            }
        }
        for (FeatureGate gate : FeatureGate.values()) {
            if (!gate.whyRaftOnly().isEmpty() && config.isEnabled(gate)) {
                found.add("the feature gate " + gate.text() + " (" + gate.whyRaftOnly() + ")");
            }
        }
        ConfigRules.refuseIf(
                !found.isEmpty(),
                "the log is in a database, so remove the settings that do not apply: " + String.join("; ", found));
    }
}
