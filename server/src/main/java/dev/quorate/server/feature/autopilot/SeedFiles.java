/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.platform.Clock;
import dev.quorate.server.feature.autopilot.decision.BootstrapDecision.KnownData;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.backup.InitialSnapshots;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The snapshots and backups that an empty seed has to report. Only the starting thread reads them. */
final class SeedFiles {
    private static final KnownData NONE = new KnownData(List.of(), Optional.empty(), false, List.of());
    private static final KnownData UNREAD = new KnownData(List.of(), Optional.empty(), true, List.of());

    private final LocalInstance self;
    private final Autopilot.SnapshotFiles files;
    private final Clock clock;
    private volatile KnownData known = NONE;
    private long readNanos; // when the files were last read

    SeedFiles(LocalInstance self, Autopilot.SnapshotFiles files, Clock clock) {
        this.self = self;
        this.files = files;
        this.clock = clock;
    }

    boolean hasFormat() {
        return files.format() != null;
    }

    TimelineSelection selection() {
        InitialSnapshots initial = files.initial();
        return initial == null ? TimelineSelection.NONE : initial.selection();
    }

    /** Returns the result of the last {@link #read}. Thread-safe. */
    KnownData known() {
        return known;
    }

    /**
     * Reads the files. Verifying a snapshot takes long and a bucket may hang, so both wait until all seeds are empty.
     */
    void read(boolean allSeedsEmpty) {
        Instance own = self.stored();
        InitialSnapshots initial = files.initial();
        Duration pause = files.listingPause();
        if (own == null || own.stage() != Stage.EMPTY || !self.isSeed()) {
            known = NONE;
        } else if (!allSeedsEmpty && (initial != null || !pause.isZero())) {
            known = UNREAD;
        } else if (known.unread() || pause.isZero() || clock.monotonicNanos() - readNanos >= pause.toNanos()) {
            known = initial == null
                    ? new KnownData(List.of(), files.backup().get(), false, List.of())
                    : new KnownData(List.of(), Optional.empty(), false, initial.report());
            readNanos = clock.monotonicNanos();
        }
    }
}
