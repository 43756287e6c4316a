/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import java.io.File;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;

/** Keeps a server whose name has changed from serving an empty store beside its data. */
final class ForgottenStores {
    private ForgottenStores() {}

    /** Rejects a new member that would serve alone, if a stopped one lies beside its default data directory. */
    static void reject(MemberConfig config) {
        Path own = config.get(Flags.DATA_DIR);
        if (DataDir.holdsMember(own)
                || config.get(Flags.INITIAL_CLUSTER_STATE) != Flags.ClusterState.NEW
                || ConfigRules.sources(config.discovery()) > 0
                || !config.seeds().members().keySet().equals(Set.of(config.name()))) {
            return;
        }
        File[] beside = own.toAbsolutePath().resolveSibling(".").toFile().listFiles();
        for (File file : Objects.requireNonNullElse(beside, new File[0])) {
            Path other = own.resolveSibling(file.getName());
            ConfigRules.refuseIf(
                    file.getName().endsWith(".etcd") && isStoppedStore(other),
                    "this server would start empty in " + own + ", although " + other + " holds a store. To serve that"
                            + " store, set --data-dir=" + other + " (or ETCD_DATA_DIR, or data-dir in a configuration"
                            + " file). To start a new one, set --data-dir=" + own);
        }
    }

    private static boolean isStoppedStore(Path data) {
        try (DataDir _ = DataDir.openReadOnly(data, null)) {
            return DataDir.holdsStore(data);
        } catch (BootException _) {
            return false; // it is in use, or belongs to another user
        }
    }
}
