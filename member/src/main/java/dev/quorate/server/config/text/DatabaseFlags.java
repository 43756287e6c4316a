/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Declares the database that holds the log in place of Raft. The URL may contain a password. Immutable. */
@API(status = API.Status.INTERNAL)
public final class DatabaseFlags {
    public static final String URL = "database-url";
    public static final DatabaseFlags NONE = new DatabaseFlags(new Declarations());

    private static final String NO_PEERS = "instances have no peers, and meet only in the database";
    private static final String COMPARED = "instances always compare their writes through the log";

    private final Map<String, String> given = new HashMap<>();
    private final String url;
    private final String passwordFile;
    private final String schema;
    private final boolean notifies;

    DatabaseFlags(Declarations in) {
        in.group("Database");
        url = flag(
                        in,
                        URL,
                        "Keep the log in this PostgreSQL database instead of using Raft: `postgres://USER@HOST/DATABASE` or a JDBC URL. The default engine is then `memory`. Settings for peers, Raft, the WAL, the autopilot and backups are rejected.")
                .text("");
        passwordFile = flag(
                        in,
                        "database-password-file",
                        "File with the database password. It is read for each new connection.")
                .text("");
        schema = flag(in, "database-schema", "Database schema of the store. Each schema holds a separate store.")
                .text("quorate");
        notifies = flag(
                        in,
                        "database-notify",
                        "Wake the other instances with `NOTIFY` after a write. If this is false, they only poll.")
                .bool(true);
    }

    /** Reads the values of these flags, by their names. */
    public static DatabaseFlags of(Map<String, String> values) {
        return new DatabaseFlags(new Declarations(values));
    }

    private Setting flag(Declarations in, String name, String description) {
        Setting setting = in.flag(name, description).own();
        if (setting.isGiven()) {
            given.put(name, setting.text(""));
        }
        return setting;
    }

    /** Returns whether any of these settings has a value. */
    public boolean isGiven() {
        return !given.isEmpty();
    }

    public DatabaseFlags overriddenBy(DatabaseFlags later) {
        Map<String, String> both = new HashMap<>(given);
        both.putAll(later.given);
        return of(both);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof DatabaseFlags flags && given.equals(flags.given);
    }

    @Override
    public int hashCode() {
        return given.keySet().hashCode();
    }

    /** Adds the {@link LogDatabase} of these settings, if they name one. Does not contact it. */
    public Adapters addTo(Adapters adapters) {
        return addTo(adapters, null);
    }

    /** Like {@link #addTo(Adapters)}, with a URL that may change between connections. */
    public Adapters addTo(Adapters adapters, @Nullable Supplier<String> currentUrl) {
        if (!isGiven()) {
            return adapters;
        }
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
                            schema,
                            notifies));
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException(FailureText.of(e));
        }
    }

    /** Throws an {@link InvalidSettingException} that names each changed setting that only a Raft member has. */
    public static void refuseRaftSettings(LaunchSettings settings) {
        MemberConfig config = settings.config();
        Declarations defaults = TextSettings.declared();
        Declarations actual = new Declarations();
        MemberFlags.read(actual, settings); // declares these values as defaults
        List<String> found = new ArrayList<>();
        for (Setting setting : actual.all()) {
            String reason = whyUnused(setting);
            if (!reason.isEmpty()
                    && !setting.defaultText()
                            .equals(defaults.get(setting.name()).defaultText())) {
                found.add("--" + setting.name() + " (" + reason + ")");
            }
        }
        if (config.service().leases().checkpoint()) {
            found.add("the feature gate LeaseCheckpoint (the log always has the remaining TTLs)");
        }
        if (config.maintenance().corruption().atStart()) {
            found.add("the feature gate InitialCorruptCheck (" + COMPARED + ")");
        }
        if (!config.maintenance().corruption().compactionInterval().isZero()) {
            found.add("the feature gate CompactHashCheck (" + COMPARED + ")");
        }
        ConfigRules.refuseIf(
                !found.isEmpty(),
                "the log is in a database, so remove the settings that do not apply: " + String.join("; ", found));
    }

    /** Returns an empty text for a setting that applies. */
    private static String whyUnused(Setting setting) {
        if (setting.name().startsWith("backup-")) {
            return "use the database's backups, or \"quoratectl snapshot save\" (in an application, with Snapshots.save)";
        }
        return switch (setting.name()) {
            case "socket-reuse-port" -> "";
            case "wal-dir", "max-wals", "max-snapshots", "unsafe-no-fsync" -> "an instance has no WAL";
            case "bootstrap-defrag-threshold-megabytes" -> "the local store is empty at each startup";
            case "initial-snapshot" -> "use \"quoratectl snapshot restore FILE --database-url URL\"";
            case "corrupt-check-time" -> COMPARED;
            case "downgrade-check-time" -> "there is no cluster to downgrade";
            default ->
                switch (setting.group()) {
                    case "Raft" -> "an instance does not run Raft";
                    case "Cluster", "Discovery", "Peers and sockets", "TLS for peers" -> NO_PEERS;
                    default -> "";
                };
        };
    }
}
