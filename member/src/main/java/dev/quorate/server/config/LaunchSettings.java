/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import org.apiguardian.api.API;

/**
 * All settings of a member. The records of {@link MemberConfig} are public API and cannot gain components, so a new
 * setting becomes a component of this record. Immutable.
 *
 * @param discardsV2Data whether to discard keys and users of etcd's v2 store, in the data directory or from a leader;
 *     otherwise they are refused
 * @param namedEngine the storage engine that a setting has named, as opposed to a default; empty for none. The startup
 *     converts a store only to this engine
 * @param embedded whether the member runs inside an application
 * @param allowsOldEtcd whether to switch from an etcd that applies some transactions differently
 * @param skipsForce whether the startup has turned {@code force-new-cluster} off, because it has acted before
 */
@API(status = API.Status.INTERNAL)
public record LaunchSettings(
        MemberConfig config,
        boolean discardsV2Data,
        String namedEngine,
        boolean embedded,
        boolean allowsOldEtcd,
        boolean skipsForce) {
    /** Returns a configuration with the defaults of the other settings. */
    public static LaunchSettings of(MemberConfig config) {
        return new LaunchSettings(config, false, "", false, false, false);
    }

    public LaunchSettings withConfig(MemberConfig config) {
        return new LaunchSettings(config, discardsV2Data, namedEngine, embedded, allowsOldEtcd, skipsForce);
    }

    public LaunchSettings withDiscardsV2Data(boolean discardsV2Data) {
        return new LaunchSettings(config, discardsV2Data, namedEngine, embedded, allowsOldEtcd, skipsForce);
    }

    public LaunchSettings withNamedEngine(String namedEngine) {
        return new LaunchSettings(config, discardsV2Data, namedEngine, embedded, allowsOldEtcd, skipsForce);
    }

    public LaunchSettings withEmbedded(boolean embedded) {
        return new LaunchSettings(config, discardsV2Data, namedEngine, embedded, allowsOldEtcd, skipsForce);
    }

    public LaunchSettings withAllowsOldEtcd(boolean allowsOldEtcd) {
        return new LaunchSettings(config, discardsV2Data, namedEngine, embedded, allowsOldEtcd, skipsForce);
    }

    public LaunchSettings withSkippedForce() {
        MemberConfig unforced = config.withCluster(cluster -> cluster.withForceNew(false));
        return new LaunchSettings(unforced, discardsV2Data, namedEngine, embedded, allowsOldEtcd, true);
    }

    /** Returns the settings for an automatic restart, which converts no store. */
    public LaunchSettings forRestart() {
        return withNamedEngine("");
    }
}
