/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.log.shared.loop.Loop;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the leader knows of corrupt data in the database, and when it looks again. A fault counts only if it occurs
 * twice in a row, because a restore or another instance's pruning can cause a single one.
 *
 * <p>A scrub rereads both snapshots and the later rows, at most once a minute and at an average of 64 KiB/s or less.
 */
final class Corruption {
    private static final long PAUSE_NANOS_MIN = 60 * Loop.SECOND;
    private static final long BYTES_PER_SECOND = 64 << 10;

    private final Loop loop;
    private long scrubDueNanos;
    private boolean suspected;
    private String server = ""; // the identity in the last catalog
    private @Nullable String cause; // lasts until a full scrub has passed
    private int owedSnapshots;
    private int attempts;
    private boolean pruningFailed;
    private @Nullable String undeletable;

    Corruption(Loop loop) {
        this.loop = loop;
        scrubDueNanos = loop.now() + PAUSE_NANOS_MIN;
    }

    void requestScrub() {
        scrubDueNanos = loop.now();
    }

    boolean isScrubDue() {
        return !needsSnapshot() && loop.now() - scrubDueNanos >= 0;
    }

    boolean needsSnapshot() {
        return owedSnapshots > 0;
    }

    /** Drops a suspicion if another server answers, since the scrub may have looked there for this one's parts. */
    void surveyed(String identity) {
        suspected &= server.equals(identity);
        server = identity;
    }

    /** @param full whether the scrub has covered both snapshots and the later rows */
    void scrubbed(Scrub scrub, boolean full) {
        if (scrub.fault == null && full) {
            cause = null;
            attempts = 0;
            scrubDueNanos = loop.now() + Math.max(PAUSE_NANOS_MIN, scrub.readBytes / BYTES_PER_SECOND * Loop.SECOND);
        } else if (scrub.fault != null && suspected) {
            found(scrub.fault);
        }
        suspected = scrub.fault != null && !suspected;
    }

    void found(String fault) {
        if (!needsSnapshot()) {
            cause = fault;
            owedSnapshots = SnapshotKeeper.KEPT;
            requestScrub();
        }
    }

    /** Counts a new snapshot. Returns a factor for the pause after it, since failing repairs may fill the database. */
    int backOff() {
        return cause == null ? 1 : 1 << Math.min(10, attempts++ / SnapshotKeeper.KEPT);
    }

    void published() {
        owedSnapshots = Math.max(0, owedSnapshots - 1);
    }

    /** @param failure null if nothing is left to delete */
    void pruned(@Nullable String failure) {
        if (failure != null && !pruningFailed) {
            requestScrub();
        }
        undeletable = pruningFailed ? failure : null;
        pruningFailed = failure != null;
    }

    /** Drops all findings, since another instance leads or another server answers. The next scrub may renew them. */
    void forget() {
        cause = null;
        suspected = false;
        owedSnapshots = 0;
        pruned(null);
    }

    void addProblem(List<Problem> found) {
        if (cause != null) {
            found.add(ProblemCode.DATABASE_CORRUPT.of("the database has corrupt data: " + cause));
        } else if (undeletable != null) {
            found.add(
                    ProblemCode.DATABASE_CORRUPT
                            .of(
                                    "obsolete",
                                    "obsolete rows cannot be deleted, so the tables may keep growing: " + undeletable)
                            .withRemedy(
                                    "the store still works. Check the database's disk, and move the store to new tables: see \"Corrupt tables\" in docs/operators/postgresql.md"));
        }
    }
}
