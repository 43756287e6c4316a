/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.log.shared.loop.Loop;
import dev.quorate.logging.Logs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/** When each other instance has last written, and whether its checksum differs. No safety rests on its timeouts. */
final class Presence {
    private static final Logger LOG = Logs.of(Presence.class);
    private static final long TAKEOVER_NANOS = 5 * Loop.SECOND;
    private static final long DROP_NANOS = 30 * Loop.SECOND;

    private final long self;
    private final Fold fold;
    private final Map<Long, Long> seenNanos = new HashMap<>();
    private final Map<Long, Long> differing = new TreeMap<>(); // first index with another checksum, by instance
    private boolean wantsLead;
    private long loweredQuota; // as it was last logged; 0 if the stored quota applies

    Presence(long self, Fold fold) {
        this.self = self;
        this.fold = fold;
    }

    void seen(long id, long now) {
        seenNanos.put(id, now);
    }

    /** Restarts all timeouts, since no other instance could write either. */
    void excuseAll(long now) {
        fold.instances.keySet().forEach(id -> seen(id, now));
    }

    /** Backdates the timeouts by the database's clock, so that short-lived instances detect silent peers too. */
    void inherit(long clockMicros, long now) {
        fold.instances.forEach((id, one) -> seen(
                id,
                now
                        - Math.max(
                                0,
                                Math.min(
                                        2 * DROP_NANOS,
                                        TimeUnit.MICROSECONDS.toNanos(clockMicros - one.clockMicros())))));
    }

    /** Takes the chores over once, even if the leader keeps writing. */
    void claimLead() {
        wantsLead = true;
    }

    /** Logs when an instance with less memory has lowered the quota, and when that has ended. */
    void logQuota() {
        long lowered = fold.quota() < fold.storedQuota() ? fold.quota() : 0;
        if (lowered != loweredQuota) {
            (lowered == 0 ? LOG.atInfo() : LOG.atWarn())
                    .addKeyValue("quota-bytes", fold.quota())
                    .addKeyValue("stored-quota-bytes", fold.storedQuota())
                    .log(
                            lowered == 0
                                    ? "the stored quota applies again"
                                    : "the quota is lower while an instance runs that cannot hold the stored one; a larger heap avoids that");
        }
        loweredQuota = lowered;
    }

    /** Returns the items that claim leadership or drop silent instances. All rows up to the time are applied. */
    List<Batch.Item> dueItems(long nanos) {
        if (fold.leader != self) {
            return wantsLead || isLeaderSilent(nanos)
                    ? List.of(new Batch.Item(Batch.Type.CLAIM, fold.term, Bytes.EMPTY))
                    : List.of();
        }
        wantsLead = false;
        List<Batch.Item> drops = new ArrayList<>(0);
        for (long id : fold.instances.keySet()) {
            if (id != self && silence(id, nanos) > DROP_NANOS) {
                drops.add(Batch.Item.drop(id, fold.term));
            }
        }
        return drops;
    }

    boolean isLeaderSilent(long nanos) {
        return silence(fold.leader, nanos) > TAKEOVER_NANOS;
    }

    private long silence(long id, long nanos) {
        return nanos - seenNanos.computeIfAbsent(id, first -> nanos);
    }

    void compare(Batch batch, OptionalLong ownSum) {
        if (ownSum.isEmpty() || batch.writer() == self) {
            return;
        }
        if (ownSum.getAsLong() == batch.progress().sum()) {
            differing.computeIfPresent(
                    batch.writer(), (id, first) -> batch.progress().index() < first ? first : null);
        } else {
            differing.putIfAbsent(batch.writer(), batch.progress().index());
        }
    }

    void forgetAbsent() {
        seenNanos.keySet().retainAll(fold.instances.keySet());
        differing.keySet().retainAll(fold.instances.keySet());
    }

    boolean differs() {
        return !differing.isEmpty();
    }

    void addProblems(List<Problem> found) {
        differing.forEach((id, index) -> found.add(ProblemCode.DATABASE_DIFFERS.of(
                Long.toHexString(id),
                "the instances " + Long.toHexString(self) + " and " + Long.toHexString(id)
                        + " have written different data for the entries up to " + index
                        + ", so the log is not truncated")));
    }
}
