/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Counts the faults and outcomes of a run. They show that the rules had something to check. */
final class Tally {
    enum Kind {
        PARTITION,
        MEMBER_PAUSE,
        MEMBER_CRASH,
        CLIENT_PAUSE,
        CLIENT_CRASH,
        CONNECTION_STALL,
        CONNECTION_RESET,
        LATE_WRITE,
        EMBEDDED_RESTART,
        EVICTION,
        REMOTE_HOLD,
        EMBEDDED_HOLD,
        HOLD_AFTER_WAIT,
        HOLD_WITH_SPARE_LEASE,
        SPARE_LEASE_REVOKED,
        WAIT_ABANDONED,
        HOLD_RELEASED,
        HOLD_LOST,
        GUARDED_WRITE,
        GUARDED_WRITE_REFUSED,
        TERM,
        TERM_LOST,
        REGISTRATION_RETURNED,
        OWN_RECEIPT_FOUND,
        EARLIER_RECEIPT_FOUND,
        RECEIPT_EXPIRED,
        OUTCOME_UNKNOWN,
        WATCH_CHANGE,
        WATCH_COMPACTED,
        VIEW_CHANGE,
        VIEW_LISTED_AGAIN,
        VIEW_AWAITED
    }

    private final Map<Kind, Integer> counts = new EnumMap<>(Kind.class);

    void count(Kind kind) {
        counts.merge(kind, 1, Integer::sum);
    }

    Set<Kind> occurred() {
        return counts.keySet();
    }

    @Override
    public String toString() {
        return counts.entrySet().stream()
                .map(count -> count.getKey().name().toLowerCase(Locale.ROOT).replace('_', '-') + " " + count.getValue())
                .collect(Collectors.joining(", "));
    }
}
