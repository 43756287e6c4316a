/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.log.Logs;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apiguardian.api.API;

/**
 * Settings of a member as the server takes them: by the names of its flags, or from its configuration file.
 *
 * <pre>{@code
 * MemberConfig config = TextSettings.of(Map.of("name", "a", "election-timeout", "2000")).applyTo(MemberConfig.DEFAULTS);
 * }</pre>
 *
 * <p>Settings of the server process, such as those of its log, do not apply to a member. Immutable.
 */
@API(status = API.Status.STABLE)
public final class TextSettings {
    private final Map<String, String> values;
    private final List<String> warnings;

    private TextSettings(Map<String, String> values, List<String> warnings) {
        this.values = Map.copyOf(values);
        this.warnings = List.copyOf(warnings);
    }

    /**
     * Takes settings by name.
     *
     * @param values by the name of the flag, without dashes; each as it is written on the command line
     * @throws InvalidSettingException if a name is not that of a member's setting, or a value is malformed
     */
    public static TextSettings of(Map<String, String> values) {
        Declarations declared = declared();
        new TreeMap<>(values).forEach((name, value) -> {
            Setting setting = declared.find(name);
            if (setting == null) {
                throw new InvalidSettingException(
                        name + " is not a setting of a member; see docs/operators/configuration.md");
            }
            setting.check(value, name);
        });
        return new TextSettings(values, List.of());
    }

    /**
     * Reads a configuration file of the server. This requires {@code org.snakeyaml:snakeyaml-engine} on the class path.
     * As in etcd, unknown keys are ignored with a warning, unless that could weaken TLS.
     *
     * @throws InvalidSettingException if the file cannot be read, or a value is malformed
     */
    public static TextSettings read(Path file) {
        List<String> warnings = new ArrayList<>();
        return new TextSettings(FileSettings.read(declared(), file, warnings), warnings);
    }

    /** Returns whether a member has a setting with this name. */
    @API(status = API.Status.INTERNAL)
    public static boolean isSetting(String name) {
        return declared().find(name) != null;
    }

    static Declarations declared() {
        Declarations declared = new Declarations();
        MemberFlags.read(declared, MemberConfig.DEFAULTS);
        return declared;
    }

    /** Returns the names of the settings that have a value. */
    public Set<String> names() {
        return values.keySet();
    }

    /**
     * Returns a configuration with these settings, and logs a warning for each one that is deprecated or ignored. The
     * rules that concern the whole configuration are checked when the member starts.
     *
     * @param base provides all other settings
     * @throws InvalidSettingException if a value is not allowed
     */
    public MemberConfig applyTo(MemberConfig base) {
        MemberFlags.Result result = resultFor(base);
        ConfigRules.refuseIf(
                result.database().isGiven(),
                "a MemberConfig cannot hold the database-* settings: pass them to EmbeddedMember.Builder");
        return result.config();
    }

    /** Like {@link #applyTo}, but also returns the settings that are not part of the configuration. */
    @API(status = API.Status.INTERNAL)
    public MemberFlags.Result resultFor(MemberConfig base) {
        return resultFor(LaunchSettings.of(base));
    }

    /** Like {@link #resultFor(MemberConfig)}, but the base also provides the settings outside the configuration. */
    @API(status = API.Status.INTERNAL)
    public MemberFlags.Result resultFor(LaunchSettings base) {
        Declarations in = new Declarations(values);
        MemberFlags.Result result = MemberFlags.read(in, base);
        List<String> all = new ArrayList<>(warnings);
        all.addAll(in.warnings());
        all.forEach(Logs.of(TextSettings.class)::warn);
        return result;
    }
}
