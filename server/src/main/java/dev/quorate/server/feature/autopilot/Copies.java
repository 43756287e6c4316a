/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.logging.Logs;
import dev.quorate.server.config.Flags;
import dev.quorate.server.feature.autopilot.decision.IntactCopy;
import dev.quorate.server.feature.autopilot.decision.OldDataDecision;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.timeline.Position;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Inspects the data that no member uses: copies that were set aside, and data in place whose member id was given up. It
 * leaves all changes to {@link Steps}. Thread-safe.
 */
final class Copies {
    private static final Logger LOG = Logs.of(Copies.class);

    private final LocalInstance self;
    private final Steps steps;
    private final Notices notices;
    private final InstanceStore store;
    private volatile @Nullable IntactCopy best;
    private volatile Bytes verdicts = Bytes.EMPTY;

    Copies(LocalInstance self, Steps steps, Notices notices, InstanceStore store) {
        this.self = self;
        this.steps = steps;
        this.notices = notices;
        this.store = store;
    }

    /**
     * Finds the intact data with the latest log. Data that is marked as corrupt is read in full. Blocks.
     *
     * @param forRecovery whether to verify unmarked copies in full too, since a recovery may use one of them
     */
    void check(boolean forRecovery) {
        Instance own = self.stored();
        SortedMap<String, Bytes> aside = store.readAside();
        if (own == null || !own.hasData() || (own.stage() == Stage.MEMBER && aside.isEmpty())) {
            best = null;
            verdicts = store.readVerdicts(null);
            return;
        }
        Position latest =
                store.holdsData() && (!own.isMarkedCorrupt() || isIntact(null)) ? endOf(null) : Position.START;
        IntactCopy found = own.stage() == Stage.REJOINING && latest.index() > 0
                ? new IntactCopy(null, own.lineage(), latest)
                : null;
        boolean hasOwnLog = latest.index() > 0;
        for (Map.Entry<String, Bytes> entry : aside.entrySet()) {
            Instance record = Instance.tryDecode(entry.getValue());
            if (record != null && record.hasData()) {
                IntactCopy copy = new IntactCopy(entry.getKey(), record.lineage(), endOf(entry.getKey()));
                Position lead = copy.leadOver(own.lineage(), latest).orElse(null);
                if (lead != null && hasOwnLog && RecoveryDecision.outranksAllCopies(store.readLog())) {
                    break;
                } else if (lead != null && (!(forRecovery || record.isMarkedCorrupt()) || isIntact(entry.getKey()))) {
                    found = copy;
                    latest = lead;
                }
            }
        }
        best = found;
        verdicts = store.readVerdicts(found == null ? null : found.place());
    }

    /** Returns the verdicts that are stored with the latest data, as of the last check. */
    Bytes verdicts() {
        return verdicts;
    }

    private boolean isIntact(@Nullable String place) {
        String path = pathOf(place);
        LOG.atInfo().addKeyValue("path", path).log("checking all data");
        try {
            store.verify(place);
            LOG.atInfo().addKeyValue("path", path).log("the data is intact");
            return true;
        } catch (RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("path", path)
                    .addKeyValue("error", Sentences.damage(e))
                    .log("the data is damaged");
            return false;
        }
    }

    private String pathOf(@Nullable String place) {
        return place == null ? self.config().get(Flags.DATA_DIR).toString() : place;
    }

    /** Returns the last entry of a log. A log that cannot be read counts as empty. */
    private Position endOf(@Nullable String place) {
        try {
            return Objects.requireNonNullElse(store.readEnd(place), Position.START);
        } catch (RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("path", pathOf(place))
                    .addKeyValue("error", Sentences.damage(e))
                    .log("the log is damaged");
            return Position.START;
        }
    }

    /** Returns whether the last check has found the data in place to be intact, and to be the latest. */
    boolean isOwnDataIntact() {
        IntactCopy copy = best;
        return copy != null && copy.place() == null;
    }

    /** Returns the data that the last check has found, if its log goes further than this instance's own. */
    Optional<IntactCopy> laterThan(Position ownEnd) {
        return Optional.ofNullable(best)
                .filter(copy -> copy.leadOver(self.now().lineage(), ownEnd).isPresent());
    }

    /**
     * Returns the last entry that the data of {@link #laterThan} shares with the current lineage; null if there is no
     * such data.
     */
    @Nullable
    Position endLaterThan(Position ownEnd) {
        IntactCopy copy = best;
        return copy == null ? null : copy.leadOver(self.now().lineage(), ownEnd).orElse(null);
    }

    /**
     * Decides on each copy that was set aside, and returns the decisions by place.
     *
     * @param isRemoved see {@link OldDataDecision#of}
     */
    SortedMap<String, OldDataDecision> decide(@Nullable LongPredicate isRemoved) {
        SortedMap<String, OldDataDecision> decisions = new TreeMap<>();
        store.readAside()
                .forEach((place, record) -> decisions.put(
                        place,
                        OldDataDecision.of(
                                Instance.tryDecode(record), self.now().lineage(), isRemoved)));
        return decisions;
    }

    /**
     * Deletes, retains and reports the copies that were set aside. Returns whether there were any.
     *
     * @param isStuck whether the instance has had no leader for a while. All copies are reported then, since an
     *     operator may need one for a recovery
     */
    synchronized boolean settle(@Nullable LongPredicate isRemoved, boolean isStuck) {
        if (isRemoved != null) {
            best = null; // the member has caught up, so its log outranks all copies
        }
        SortedMap<String, OldDataDecision> kept = new TreeMap<>();
        SortedMap<String, OldDataDecision> decisions = decide(isRemoved);
        decisions.forEach((place, decision) -> {
            try {
                steps.settleOldData(place, decision).ifPresent(now -> kept.put(now, decision));
            } catch (AutopilotException e) {
                notices.report(Sentences.unsettledData(place, e)); // a failure here must not stop the member
            }
        });
        kept.forEach((place, decision) -> {
            if (isStuck || decision != OldDataDecision.KEEP_UNTIL_CAUGHT_UP) {
                notices.report(Sentences.keptData(place, decision));
            }
        });
        return !decisions.isEmpty();
    }
}
