/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a program by name, for its parsers and its help. A class fills it while it initializes its constants:
 *
 * <pre>{@code
 * static final Setting<Boolean> PRE_VOTE = RAFT.flag("pre-vote", "Ask for pre-votes before an election.").bool(true);
 * }</pre>
 *
 * <p>Thread-safe once it is filled.
 */
@API(status = API.Status.INTERNAL)
public final class Declarations {
    private final Map<String, Setting<?>> settings;
    private final String group;
    private final String whyRaftOnly;

    /** Starts with the settings of other declarations. */
    public Declarations(Declarations... parts) {
        this(new LinkedHashMap<>(), "", "");
        for (Declarations part : parts) {
            part.all().forEach(this::add);
        }
    }

    private Declarations(Map<String, Setting<?>> settings, String group, String whyRaftOnly) {
        this.settings = settings;
        this.group = group;
        this.whyRaftOnly = whyRaftOnly;
    }

    /** Returns a view whose new settings are listed under a heading. */
    public Declarations group(String title) {
        return new Declarations(settings, title, "");
    }

    /** Returns a view whose new settings are {@linkplain Setting.Builder#raftOnly only for Raft}. */
    public Declarations raftOnly(String reason) {
        return new Declarations(settings, group, reason);
    }

    /** Begins the declaration of a setting. */
    public Setting.Builder flag(String name, String description) {
        return new Setting.Builder(this, name, group, description, whyRaftOnly);
    }

    /** Adds settings that are declared elsewhere. */
    public Declarations add(Setting<?>... more) {
        for (Setting<?> setting : more) {
            if (settings.put(setting.name(), setting) != null) {
                throw new IllegalStateException(setting + " is declared twice");
            }
        }
        return this;
    }

    /** Returns a copy, for the help of a program that has other defaults. */
    public Declarations withDefaults(MemberConfig defaults) {
        Declarations copy = new Declarations();
        for (Setting<?> setting : all()) {
            copy.add(defaults.isSet(setting) ? setting.withDefaultOf(defaults) : setting);
        }
        return copy;
    }

    /** Returns the settings in the order of their declaration. */
    public Collection<Setting<?>> all() {
        return Collections.unmodifiableCollection(settings.values());
    }

    /** Returns the setting with a name; null if there is none. */
    public @Nullable Setting<?> find(String name) {
        return settings.get(name);
    }

    /** Returns a setting that is known to exist. */
    public Setting<?> get(String name) {
        return Objects.requireNonNull(settings.get(name), name);
    }

    /**
     * Returns the end of a message about an unknown flag. It names the successor of an experimental flag of etcd 3.5 or
     * 3.6, and is empty for other flags.
     *
     * @param inFile whether to name a key, since a configuration file excludes flags
     */
    public String adviceFor(String unknown, boolean inFile) {
        if (!unknown.startsWith("experimental-")) {
            return "";
        }
        String name = unknown.substring("experimental-".length()).replace("catch-up", "catchup");
        for (FeatureGate gate : FeatureGate.values()) {
            if (gate.text().equalsIgnoreCase(name.replaceAll("^enable-|-enabled$|-", ""))) {
                String on = gate.text() + "=true";
                return inFile ? "; add " + on + " to the key feature-gates" : "; use --feature-gates=" + on;
            }
        }
        Setting<?> successor = settings.get(name);
        return successor == null ? "" : inFile ? "; use the key " + successor.key() : "; use --" + name;
    }

    /** Returns warnings about the given values, by name, that are deprecated or have no effect. */
    public List<String> warnings(Map<String, String> given) {
        List<String> warnings = new ArrayList<>();
        for (Setting<?> setting : all()) {
            String text = given.get(setting.name());
            String warning = text == null ? "" : setting.warningFor(text);
            if (!warning.isEmpty()) {
                warnings.add(warning);
            }
        }
        return warnings;
    }
}
