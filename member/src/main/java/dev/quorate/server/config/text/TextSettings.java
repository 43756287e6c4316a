/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.logging.Logs;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.Setting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
 * <p>Settings of the server process, such as those of its log and {@code discovery-fallback}, do not apply to a member.
 * They are an error in a map, and cause a warning in a file.
 *
 * <p>If an embedded member gets a setting several times, the last value wins. Settings that conflict with each other
 * fail its startup. It needs no {@code advertise-client-urls}. The typed methods of its builder, including
 * {@code configure}, accept three things that the server rejects: a host name in a listen URL, port 0 for gRPC and HTTP
 * at once, and an election timeout above 50 seconds.
 *
 * <p>Immutable.
 */
@API(status = API.Status.STABLE)
public final class TextSettings {
    private final Map<String, String> values;
    private final List<String> warnings;
    private final NearMisses misses;

    private TextSettings(Map<String, String> values, List<String> warnings, NearMisses misses) {
        this.misses = misses;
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
        Declarations declared = Flags.declared();
        new TreeMap<>(values).forEach((name, value) -> {
            Setting<?> setting = declared.find(name);
            if (setting == null) {
                throw new InvalidSettingException(
                        name + " is not a setting of a member; see docs/operators/configuration.md");
            }
            setting.check(value, name);
        });
        return new TextSettings(values, List.of(), new NearMisses());
    }

    /**
     * Reads a configuration file of the server. This requires {@code org.snakeyaml:snakeyaml-engine} on the class path.
     * As in etcd, unknown keys are ignored with a warning, unless that could weaken TLS.
     *
     * @throws InvalidSettingException if the file cannot be read, or a value is malformed
     */
    public static TextSettings read(Path file) {
        List<String> warnings = new ArrayList<>();
        NearMisses misses = new NearMisses();
        return new TextSettings(FileSettings.read(Flags.declared(), file, warnings, misses), warnings, misses);
    }

    /** Applies {@link NearMisses#check} to the complete configuration of a member. */
    @API(status = API.Status.INTERNAL)
    public String checkNearMisses(MemberConfig config, boolean hasStore) {
        return misses.check(
                name -> isSetting(name) && !config.isSet(Flags.declared().get(name)), hasStore);
    }

    /** Returns whether a member has a setting with this name. */
    @API(status = API.Status.INTERNAL)
    public static boolean isSetting(String name) {
        return Flags.declared().find(name) != null;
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
        List<String> all = new ArrayList<>(warnings);
        MemberConfig config = apply(values, base, all);
        all.forEach(Logs.of(TextSettings.class)::warn);
        return config;
    }

    /**
     * Like {@link #applyTo}, but logs nothing.
     *
     * @param given by name; the texts have passed {@link Setting#check}, and other names are ignored
     * @param warnings receives each value that is deprecated or has no effect
     */
    @API(status = API.Status.INTERNAL)
    public static MemberConfig apply(Map<String, String> given, MemberConfig base, List<String> warnings) {
        MemberConfig config = base.withTexts(given);
        ConfigRules.checkTexts(given.keySet(), base, config);
        warnings.addAll(Flags.declared().warnings(given));
        if (given.containsKey(Flags.V2_DEPRECATION.name()) && !config.discardsV2Data()) {
            warnings.add("--v2-deprecation is deprecated and scheduled for removal in v3.8."
                    + " The default value is enforced, ignoring user input.");
            config = config.with(Flags.V2_DEPRECATION, base.get(Flags.V2_DEPRECATION));
        }
        String unserved = FeatureGate.TXN_MODE_WRITE_WITH_SHARED_BUFFER.text();
        Boolean enabled = Flags.FEATURE_GATES.valueIn(given).get(unserved);
        if (enabled != null) {
            warnings.add("--feature-gates " + unserved + "=" + enabled
                    + " has no effect: transactions copy no write buffer");
        }
        return withOwnCluster(config);
    }

    /** As in etcd, the server's default cluster follows the name. */
    private static MemberConfig withOwnCluster(MemberConfig config) {
        String usual = Flags.NAME.defaultValue();
        if (config.name().equals(usual)
                || !config.text(Flags.INITIAL_CLUSTER)
                        .equals(usual + "=" + Flags.INITIAL_ADVERTISE_PEER_URLS.defaultText())) {
            return config;
        }
        String own = (config.name().isEmpty() ? usual : config.name()) + "=";
        String members = own + String.join("," + own, config.get(Flags.INITIAL_ADVERTISE_PEER_URLS));
        return config.with(Flags.INITIAL_CLUSTER, Optional.of(InitialCluster.parse(members)));
    }
}
