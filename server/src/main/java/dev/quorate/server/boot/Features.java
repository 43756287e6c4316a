/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.platform.Adapters;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.feature.MemberFeature;
import dev.quorate.server.feature.audit.AuditFeature;
import dev.quorate.server.feature.autopilot.AutopilotFeature;
import dev.quorate.server.feature.autopilot.InstanceFolder;
import dev.quorate.server.feature.backup.BackupFeature;
import dev.quorate.server.feature.backup.BackupLocations;
import dev.quorate.server.feature.space.HistoryLimit;
import dev.quorate.server.feature.space.SpaceFeature;
import dev.quorate.server.timeline.Lineage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The list of a member's features. No other class of the member names a feature. */
final class Features {
    private Features() {}

    /** Returns the features that the settings turn on, in the order in which they start. */
    static List<MemberFeature> of(LaunchSettings settings, Adapters adapters, Carryover carryover) {
        MemberConfig config = settings.config();
        List<MemberFeature> features = new ArrayList<>();
        String auditLog = config.get(Flags.AUDIT_LOG);
        boolean autopilotOn = config.get(Flags.AUTOPILOT);
        Supplier<String> keptData = () -> "";
        Supplier<Lineage> lineage = () -> Lineage.of(0);
        if (!auditLog.isEmpty()) {
            features.add(new AuditFeature(auditLog));
        }
        boolean backupsOn = config.writesBackups();
        // It holds no resources until its first request.
        BackupLocations locations = autopilotOn || backupsOn ? new BackupLocations(config, adapters) : null;
        if (locations != null && autopilotOn && StorageEngines.isDurable(config, adapters)) {
            AutopilotFeature autopilot = new AutopilotFeature(settings, adapters, locations, carryover.lock());
            features.add(autopilot);
            keptData = autopilot::describeCopies;
            lineage = autopilot::lineage;
        }
        var history = carryover.state(HistoryLimit.State.class, HistoryLimit.State::new);
        features.add(new SpaceFeature(autopilotOn, keptData, history));
        if (locations != null && backupsOn) {
            features.add(new BackupFeature(config, adapters, locations, lineage));
        }
        return List.copyOf(features);
    }

    /** Changes the lineage in the autopilot's record while the autopilot is off, since it may be turned on again. */
    static void updateLineage(Path data, UnaryOperator<Lineage> change) {
        InstanceFolder.updateLineage(data, change);
    }
}
