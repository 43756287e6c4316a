/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.Logs;
import dev.quorate.server.autopilot.decision.IntactCopy;
import dev.quorate.server.autopilot.decision.OldDataDecision;
import dev.quorate.server.autopilot.state.Instance;
import dev.quorate.server.autopilot.state.Instance.Stage;
import dev.quorate.server.node.Position;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Looks at the data on which no member runs: copies that were set aside, and data whose id was given up. Changes none
 * of it, except through {@link Steps}. Thread-safe.
 */
final class Copies {
    private static final Logger LOG = Logs.of(Copies.class);

    private final LocalInstance self;
    private final Steps steps;
    private final Notices notices;
    private final InstanceStore store;
    private volatile @Nullable IntactCopy best;

    Copies(LocalInstance self, Steps steps, Notices notices, InstanceStore store) {
        this.self = self;
        this.steps = steps;
        this.notices = notices;
        this.store = store;
    }

    /** Finds the intact data with the latest log. Data that is marked as corrupt is read in full. Blocks. */
    void check() {
        Instance own = self.stored();
        SortedMap<String, Bytes> aside = store.readAside();
        if (own == null || !own.hasData() || (own.stage() == Stage.MEMBER && aside.isEmpty())) {
            best = null;
            return;
        }
        Position latest =
                store.holdsData() && (!own.isMarkedCorrupt() || isIntact(null)) ? endOf(null) : Position.START;
        IntactCopy found = own.stage() == Stage.REJOINING && latest.index() > 0
                ? new IntactCopy(null, own.history(), latest)
                : null;
        for (Map.Entry<String, Bytes> entry : aside.entrySet()) {
            Instance record = Instance.tryDecode(entry.getValue());
            if (record != null && record.hasData()) {
                IntactCopy copy = new IntactCopy(entry.getKey(), record.history(), endOf(entry.getKey()));
                Position lead = copy.leadOver(own.history(), latest).orElse(null);
                if (lead != null && (!record.isMarkedCorrupt() || isIntact(entry.getKey()))) {
                    found = copy;
                    latest = lead;
                }
            }
        }
        best = found;
    }

    private boolean isIntact(@Nullable String place) {
        String path = place == null ? self.config().storage().dataDir().toString() : place;
        LOG.atInfo().addKeyValue("path", path).log("checking the data that has failed a checksum");
        try {
            store.verify(place);
            LOG.atWarn()
                    .addKeyValue("path", path)
                    .log("the data that has failed a checksum is intact now; check the disk");
            return true;
        } catch (RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("path", path)
                    .addKeyValue("error", Sentences.damage(e))
                    .log("the data is still damaged");
            return false;
        }
    }

    /** A log that cannot be read counts as empty here. Whoever opens it to use it reports the damage. */
    private Position endOf(@Nullable String place) {
        try {
            return Objects.requireNonNullElse(store.readEnd(place), Position.START);
        } catch (RuntimeException e) {
            return Position.START;
        }
    }

    /** Returns whether the last check has found the data in place to be intact, and to be the latest. */
    boolean isOwnDataIntact() {
        IntactCopy copy = best;
        return copy != null && copy.place() == null;
    }

    /** Returns the result of the last check, if that data is later than a log. */
    Optional<IntactCopy> laterThan(Position ownEnd) {
        return Optional.ofNullable(best)
                .filter(copy -> copy.leadOver(self.now().history(), ownEnd).isPresent());
    }

    /** Returns the end of that data, as the other instances should compare it; null if there is none. */
    @Nullable
    Position endLaterThan(Position ownEnd) {
        IntactCopy copy = best;
        return copy == null ? null : copy.leadOver(self.now().history(), ownEnd).orElse(null);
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
                                Instance.tryDecode(record), self.now().history(), isRemoved)));
        return decisions;
    }

    /**
     * Deletes, retains and reports the copies that were set aside. Returns whether there were any.
     *
     * @param isStuck whether the instance has had no leader for a while, so that each copy matters to an operator
     */
    synchronized boolean settle(@Nullable LongPredicate isRemoved, boolean isStuck) {
        SortedMap<String, OldDataDecision> kept = new TreeMap<>();
        SortedMap<String, OldDataDecision> decisions = decide(isRemoved);
        decisions.forEach((place, decision) -> {
            try {
                steps.settleOldData(place, decision).ifPresent(now -> kept.put(now, decision));
            } catch (AutopilotException e) {
                notices.report(Sentences.unsettledData(place, e)); // the member works without that step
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
