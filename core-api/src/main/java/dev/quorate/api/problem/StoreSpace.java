/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Decides why a store is filling up. A member judges its own figures with it, and {@code doctor} those of etcd. An
 * unknown figure is NaN, which exceeds no limit.
 *
 * @param size the size of the store, as a share of its quota
 * @param used the part of the store that is in use, as a share of the quota
 * @param memory the share of the key index memory that is in use
 * @param live the share of the rows' bytes that current keys take
 * @param deleted the share of the rows' bytes that the last values of deleted keys take
 * @param revision the current revision
 * @param revisions the number of revisions that are not compacted
 */
@API(status = API.Status.INTERNAL)
// More than seven components: independent measurements
public record StoreSpace(
        double size,
        double used,
        double memory,
        double live,
        double deleted,
        long revision,
        long revisions,
        long keys) {
    /** Share of a limit from which the history counts. */
    public static final double HISTORY_SHARE = 0.5;

    /** Command that defragments all members that can do it now. */
    public static final String DEFRAG = "quoratectl defrag --running-voters --command-timeout=10m";

    private static final double QUOTA_SHARE = 0.8;

    /** Share of the key index memory from which it is a problem. */
    public static final double MEMORY_SHARE = 0.7;

    /** Returns at most one problem of the quota and one of the memory. A deletion is the last remedy. */
    public List<Problem> problems() {
        List<Problem> found = new ArrayList<>();
        boolean rewritten = revisions > 2 * keys;
        String store = "the store takes " + percent(size) + " of its quota";
        String index = "keys and leases take " + percent(memory) + " of their memory";
        if (used > HISTORY_SHARE && (Double.isNaN(live) ? rewritten : live < HISTORY_SHARE)) {
            found.add(history(store));
        } else if (size > QUOTA_SHARE) {
            found.add(
                    used > QUOTA_SHARE
                            ? ProblemCode.QUOTA_KEYS.of(
                                    store + (Double.isNaN(live) ? "" : ", mostly with current keys"))
                            : ProblemCode.QUOTA_FRAGMENTED.of(store + ", but only " + percent(used) + " is in use"));
        }
        if (memory > HISTORY_SHARE && rewritten && found.stream().noneMatch(ProblemCode.HISTORY_LARGE::is)) {
            found.add(history(index));
        } else if (memory > MEMORY_SHARE && !rewritten) {
            found.add(ProblemCode.MEMORY_KEYS.of(index));
        }
        return found;
    }

    /** Returns the commands that save the history to a file, and only then discard it up to a revision. */
    public static String compaction(long revision) {
        return "quoratectl snapshot save history-" + revision + ".db --latest --no-clobber && quoratectl compact "
                + revision + " --physical --command-timeout=10m && " + DEFRAG;
    }

    private Problem history(String symptom) {
        boolean removed = keys == 0 || deleted > (1 - live) / 2;
        return ProblemCode.HISTORY_LARGE
                .of(symptom + ", mostly with history: " + revisions + " revisions for " + keys + " keys"
                        + (removed ? ", and most of that history is recently deleted keys" : ""))
                .withRemedy((removed ? "if they were deleted" : "if keys were deleted or overwritten")
                        + " by mistake, first restore them with \"quoratectl rollback\" (docs/operators/undo.md). Otherwise "
                        + ProblemCode.HISTORY_LARGE.remedy() + ". To move all history to a file now, run `"
                        + compaction(revision) + "`");
    }

    private static String percent(double share) {
        return Math.round(100 * share) + " %";
    }
}
