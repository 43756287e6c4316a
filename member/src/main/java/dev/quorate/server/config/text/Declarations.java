/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * One pass through the code that declares settings. A declaration is an expression that returns the setting's value:
 *
 * <pre>{@code
 * now.withPreVote(in.flag("pre-vote", "Ask for pre-votes before an election.").bool(now.preVote()))
 * }</pre>
 *
 * <p>A pass without values collects the names, types, defaults and descriptions, for parsers and help. A pass with
 * values builds the configuration. Neither needs reflection or a lambda for each setting, which would delay the start.
 * Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Declarations {
    private final Map<String, String> given;
    private final Map<String, Setting> settings = new LinkedHashMap<>();
    private final List<String> warnings = new ArrayList<>();
    private String group = "";

    /** Creates a pass without values. */
    public Declarations() {
        this(Map.of());
    }

    /** Creates a pass with values by name, which have passed {@link Setting#check}. */
    public Declarations(Map<String, String> given) {
        this.given = given;
    }

    /** Sets the heading of the settings that follow. */
    public void group(String title) {
        group = title;
    }

    /** Adds a setting. A method such as {@link Setting#bool} completes its declaration. */
    public Setting flag(String name, String description) {
        Setting setting = new Setting(name, group, description, given.get(name));
        if (settings.put(name, setting) != null) {
            throw new IllegalStateException(name + " is declared twice");
        }
        return setting;
    }

    /** Returns the settings in the order of their declaration. */
    public Collection<Setting> all() {
        return settings.values();
    }

    /** Returns the setting with a name; null if there is none. */
    public @Nullable Setting find(String name) {
        return settings.get(name);
    }

    /**
     * Returns the end of a message about an unknown flag. It names the successor of an experimental flag of etcd 3.5 or
     * 3.6, and is empty for other flags.
     */
    public String adviceFor(String unknown) {
        if (!unknown.startsWith("experimental-")) {
            return "";
        }
        String name = unknown.substring("experimental-".length()).replace("catch-up", "catchup");
        for (FeatureGate gate : FeatureGate.values()) {
            if (gate.text().equalsIgnoreCase(name.replaceAll("^enable-|-enabled$|-", ""))) {
                return "; use --feature-gates=" + gate.text() + "=true";
            }
        }
        return settings.containsKey(name) ? "; use --" + name : "";
    }

    /** Returns a setting that is known to exist. */
    public Setting get(String name) {
        return Objects.requireNonNull(settings.get(name), name);
    }

    void warn(String message) {
        warnings.add(message);
    }

    /** Returns warnings about values that are deprecated or have no effect. */
    public List<String> warnings() {
        List<String> all = new ArrayList<>();
        for (Setting setting : settings.values()) {
            String warning = setting.effect().warning();
            if (!warning.isEmpty() && setting.differsFromDefault()) {
                all.add("--" + setting.name() + warning);
            }
        }
        all.addAll(warnings);
        return all;
    }
}
