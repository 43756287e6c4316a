/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import org.apiguardian.api.API;

/**
 * The configuration of a member, and the circumstances of its startup. Immutable.
 *
 * @param namedEngine the storage engine that a setting has named, as opposed to a default; empty for none. The startup
 *     converts a store only to this engine
 * @param embedded whether the member runs inside an application
 * @param skipsForce whether the startup has turned {@code force-new-cluster} off, because it has acted before
 * @param program the name that selects the {@linkplain dev.quorate.api.platform.OwnDefault defaults}
 * @param misspeltSchema describes a near miss of {@code database-schema}, with which no store may be created in a
 *     database; empty for none
 */
@API(status = API.Status.INTERNAL)
public record LaunchSettings(
        MemberConfig config,
        String namedEngine,
        boolean embedded,
        boolean skipsForce,
        String program,
        String misspeltSchema) {
    public static LaunchSettings of(MemberConfig config) {
        return new LaunchSettings(config, "", false, false, "quorated", "");
    }

    public LaunchSettings withConfig(MemberConfig config) {
        return new LaunchSettings(config, namedEngine, embedded, skipsForce, program, misspeltSchema);
    }

    public LaunchSettings withNamedEngine(String namedEngine) {
        return new LaunchSettings(config, namedEngine, embedded, skipsForce, program, misspeltSchema);
    }

    public LaunchSettings withEmbedded(boolean embedded) {
        return new LaunchSettings(config, namedEngine, embedded, skipsForce, program, misspeltSchema);
    }

    public LaunchSettings withProgram(String program) {
        return new LaunchSettings(config, namedEngine, embedded, skipsForce, program, misspeltSchema);
    }

    public LaunchSettings withSkippedForce() {
        return new LaunchSettings(
                config.with(Flags.FORCE_NEW_CLUSTER, false), namedEngine, embedded, true, program, misspeltSchema);
    }

    public LaunchSettings withMisspeltSchema(String misspeltSchema) {
        return new LaunchSettings(config, namedEngine, embedded, skipsForce, program, misspeltSchema);
    }

    /** Returns the settings for an automatic restart, which converts no store. */
    public LaunchSettings forRestart() {
        return withNamedEngine("");
    }
}
