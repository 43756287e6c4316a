/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.shared.log.Replica.Urgency;
import dev.quorate.log.shared.loop.Loop;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Row;

/**
 * Decides when to notify other instances of a row that this one has appended. Each such hint makes every instance
 * query, so rows that are not urgent share one delayed hint. Confined to the loop.
 */
final class Announcer implements Replica.Observer {
    /** Leaves 10 of the promised 50 ms for the notification and the query. */
    private static final long LATE_NANOS = Loop.SECOND / 25;

    private static final int CROWD = 6;
    /** An instance that has missed a hint polls until the next one, so even renewals get one this often. */
    private static final long SILENCE_NANOS = 5 * Loop.SECOND;

    private final SharedLog log;
    private final Fold fold;
    private final Interests interests;
    private final Loop loop;
    private long row; // this instance's row that is being applied; 0 once it is announced
    private int bytes;
    private long lateRow; // the last one that waits for its hint; 0 for none
    private long waits;
    private boolean heard;
    private long hintedNanos; // when a hint was last heard or planned

    Announcer(SharedLog log, Fold fold, Interests interests, Loop loop) {
        this.log = log;
        this.fold = fold;
        this.interests = interests;
        this.loop = loop;
        hintedNanos = loop.now();
    }

    /** Returns whether renewals go without hints, whose cost would grow with the square of the instances. */
    boolean skipsRenewals() {
        return fold.instances.size() >= CROWD;
    }

    void begin(Row own, Batch batch) {
        row = own.position().row();
        bytes = own.data().length();
        for (Batch.Item item : batch.items()) {
            if (item.type() != Batch.Type.COMMAND) {
                needs(Urgency.IMMEDIATE);
            }
        }
    }

    @Override
    public void changed(Bytes key) {
        if (row != 0 && interests.isWatchedElsewhere(key)) {
            needs(Urgency.IMMEDIATE);
        }
    }

    @Override
    public void needs(Urgency urgency) {
        if (row == 0 || (urgency == Urgency.TIMERS && skipsRenewals() && loop.now() - hintedNanos < SILENCE_NANOS)) {
            return;
        } else if (urgency == Urgency.IMMEDIATE) {
            log.announce(row, bytes);
            row = 0;
        } else if (lateRow == 0) {
            long wait = ++waits;
            loop.submit(LATE_NANOS, () -> {
                if (wait == waits && lateRow != 0) {
                    log.announce(lateRow, 0);
                    lateRow = 0;
                }
            });
        }
        lateRow = row;
        hintedNanos = loop.now();
    }

    /** Any hint makes the instances read the earlier rows too. */
    void heard(long hintedRow) {
        heard = true;
        hintedNanos = loop.now();
        lateRow = hintedRow >= lateRow ? 0 : lateRow;
    }

    boolean hasHeard() {
        return heard;
    }
}
