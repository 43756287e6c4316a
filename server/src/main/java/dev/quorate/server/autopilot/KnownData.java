/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.backup.KnownSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The data that an empty seed knows of: in its files, and at the instances that call it. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class KnownData {
    private static final int CALLER_ELECTIONS = 10; // for which a caller counts as running
    private static final Files UNREAD = new Files("has not read its initial-snapshot yet", List.of());

    private final SeedCalls seeds;
    private final Supplier<String> backup;
    private final @Nullable Supplier<List<KnownSnapshot>> snapshots;
    private volatile Files files = new Files("", List.of());

    private record Files(String obstacle, List<KnownSnapshot> snapshots) {}

    /**
     * @param backup describes a backup of this cluster in the backup directory; empty if there is none
     * @param snapshots reads the files that matter with {@code initial-snapshot}; null without that setting
     */
    public KnownData(SeedCalls seeds, Supplier<String> backup, @Nullable Supplier<List<KnownSnapshot>> snapshots) {
        this.seeds = seeds;
        this.backup = backup;
        this.snapshots = snapshots;
    }

    /** Reads the files again. Snapshots take long and may be an error, so they are read only for a bootstrap. */
    void refresh(boolean allSeedsEmpty) {
        Instance own = seeds.self.stored();
        if (own == null || own.stage() != Stage.EMPTY || !seeds.self.isSeed()) {
            files = new Files("", List.of());
        } else if (snapshots == null) {
            files = new Files(backup.get(), List.of());
        } else {
            files = allSeedsEmpty ? new Files("", snapshots.get()) : UNREAD;
        }
    }

    /**
     * Returns a report of this seed as a response. It has an obstacle for all known data, so that a seed of an older
     * release waits. It lists snapshots only if nothing else is known.
     */
    Report addTo(Report own) {
        if (own.instance().stage() != Stage.EMPTY) {
            return own;
        }
        Files known = files;
        List<KnownSnapshot> all = new ArrayList<>(known.snapshots);
        List<String> phrases = all.stream().map(KnownSnapshot::describe).collect(Collectors.toList());
        List<Report> instances = new ArrayList<>(seeds.callers(CALLER_ELECTIONS));
        instances.add(own);
        for (Report report : instances) {
            Instance other = report.instance();
            if (other.hasData()) {
                return own.asResponse(false, "is called by " + other.self().name() + ", which has data");
            } else if (other.repair().step() == Repair.Step.EXPORTED) {
                all.add(other.repair().file());
                phrases.add("knows that " + other.self().name() + " "
                        + other.repair().file().describe());
            }
        }
        return known.obstacle.isEmpty()
                ? own.asResponse(false, String.join(" and ", phrases)).with(all)
                : own.asResponse(false, known.obstacle);
    }

    /** Returns whether a seed has still to read its files, which needs no operator. */
    static boolean isReading(Report seed) {
        return seed.obstacle().equals(UNREAD.obstacle);
    }
}
