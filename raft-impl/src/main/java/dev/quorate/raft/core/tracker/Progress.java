/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core.tracker;

import org.apiguardian.api.API;

/**
 * Replication state of one member, as the leader sees it.
 *
 * <pre>
 *              acknowledged            entries were dropped
 *   PROBE ───────────────────► REPLICATE
 *     ▲ ◄─────────────────────    │          │
 *     │   rejected, unreachable   ▼          ▼
 *     └────────────────────────── SNAPSHOT ◄─┘
 *        arrived, lost, or the log reaches back to the member again
 * </pre>
 *
 * <p>Invariants: match &lt; next, and all entries between them are in flight. In SNAPSHOT, next = pendingSnapshot + 1.
 * Not thread-safe.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code tracker/progress.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Progress {
    /** A probe up to this size is sent again whole, because that costs less than another round trip. */
    private static final long SMALL_PROBE_BYTES = 1024;

    private final Inflights inflights;
    private ProgressState state = ProgressState.PROBE;
    private long match; // last entry up to which the logs are known to match
    private long next; // next entry to send
    private long sentCommit; // highest commit index in flight; decreases if messages may have been lost
    private long pendingSnapshot; // in SNAPSHOT: index of the snapshot that was sent
    private boolean recentActive; // has responded since the last check of the quorum
    private boolean paused; // until the next heartbeat response
    private boolean largeProbe; // in PROBE: it is unanswered, and may still be on its way
    private boolean learner;

    Progress(long match, long next, Inflights inflights, boolean learner) {
        this.match = match;
        this.next = next;
        this.inflights = inflights;
        this.learner = learner;
    }

    /**
     * Returns a copy that may get another role. The copy shares the inflights, since only one of the two remains in
     * use.
     */
    Progress copy() {
        Progress copy = new Progress(match, next, inflights, learner);
        copy.state = state;
        copy.sentCommit = sentCommit;
        copy.pendingSnapshot = pendingSnapshot;
        copy.recentActive = recentActive;
        copy.paused = paused;
        copy.largeProbe = largeProbe;
        return copy;
    }

    private void become(ProgressState target) {
        paused = false;
        largeProbe = false;
        pendingSnapshot = 0;
        state = target;
        inflights.reset();
    }

    /** Starts probing after the last matching entry, or after the snapshot that was sent. */
    public void becomeProbe() {
        long from = Math.max(match, state == ProgressState.SNAPSHOT ? pendingSnapshot : 0);
        become(ProgressState.PROBE);
        next = from + 1;
        sentCommit = Math.min(sentCommit, next - 1);
    }

    /** Starts to stream appends after the last matching entry. */
    public void becomeReplicate() {
        become(ProgressState.REPLICATE);
        next = match + 1;
    }

    /** Stops sending appends, since a snapshot is sent. */
    public void becomeSnapshot(long snapshotIndex) {
        become(ProgressState.SNAPSHOT);
        pendingSnapshot = snapshotIndex;
        next = snapshotIndex + 1;
        sentCommit = snapshotIndex;
    }

    /**
     * Records that an append was sent that begins at {@link #next}.
     *
     * @param payloadBytes size of their data
     */
    public void sentEntries(int entries, long payloadBytes) {
        switch (state) {
            case REPLICATE -> {
                if (entries > 0) {
                    next += entries;
                    inflights.add(next - 1, payloadBytes);
                }
                // The append that fills the window acts as a probe: sending resumes after a heartbeat response.
                paused = inflights.isFull();
            }
            case PROBE -> {
                largeProbe |= payloadBytes > SMALL_PROBE_BYTES;
                paused |= entries > 0 || largeProbe;
            }
            case SNAPSHOT -> throw new IllegalStateException("an append is sent while a snapshot is in flight");
        }
    }

    /**
     * Returns whether an append may have entries. Otherwise an empty one finds out whether the earlier ones were lost.
     */
    public boolean hasRoom() {
        return state == ProgressState.REPLICATE ? !inflights.isFull() : !largeProbe;
    }

    /** Records a response to an append, with the index that it accepts or rejects. */
    public void answered(long index) {
        largeProbe &= index != next - 1;
    }

    /**
     * Returns whether a commit index would advance the follower further than those sent before.
     *
     * @return true if it is worth sending
     */
    public boolean canBumpCommit(long commit) {
        return commit > sentCommit && sentCommit < next - 1;
    }

    /** Records that a commit index was sent. */
    public void sentCommit(long commit) {
        sentCommit = commit;
    }

    /**
     * Handles an acknowledgement.
     *
     * @param acknowledged the acknowledged index
     * @return false if it is outdated
     */
    public boolean maybeUpdate(long acknowledged) {
        if (acknowledged <= match) {
            return false;
        }
        match = acknowledged;
        next = Math.max(next, acknowledged + 1);
        paused = false;
        return true;
    }

    /**
     * Handles the rejection of an append.
     *
     * @param rejected index of the entry before the rejected append
     * @param matchHint index at which the logs may match
     * @return false if the rejection is outdated
     */
    public boolean maybeDecreaseTo(long rejected, long matchHint) {
        if (state == ProgressState.REPLICATE) {
            if (rejected <= match) {
                return false;
            }
            next = match + 1;
        } else {
            if (next - 1 != rejected) { // only one probe is in flight, so this rejection is outdated
                return false;
            }
            next = Math.max(Math.min(rejected, matchHint + 1), match + 1);
            paused = false;
        }
        sentCommit = Math.min(sentCommit, next - 1);
        return true;
    }

    /**
     * Returns whether nothing may be sent now.
     *
     * @return true until a response arrives or the snapshot is installed
     */
    public boolean isPaused() {
        return state == ProgressState.SNAPSHOT || paused;
    }

    /** Pauses sending until the next heartbeat response. */
    public void pause() {
        paused = true;
    }

    /** Resumes sending after a heartbeat response. */
    public void resume() {
        paused = false;
    }

    /** Drops the pending snapshot, which did not arrive. */
    public void dropPendingSnapshot() {
        pendingSnapshot = 0;
    }

    /** Sets whether the member has responded since the last check of the quorum. */
    public void recentActive(boolean active) {
        recentActive = active;
    }

    /** Returns whether the member has responded since the last check of the quorum. */
    public boolean isRecentActive() {
        return recentActive;
    }

    void learner(boolean isLearner) {
        learner = isLearner;
    }

    /**
     * Returns whether the member is a learner.
     *
     * @return true if it does not vote
     */
    public boolean isLearner() {
        return learner;
    }

    /** Returns the mode of replication. */
    public ProgressState state() {
        return state;
    }

    /** Returns the last index up to which the logs are known to match. */
    public long match() {
        return match;
    }

    /** Returns the index of the next entry to send. */
    public long next() {
        return next;
    }

    /** Returns the appends in flight. */
    public Inflights inflights() {
        return inflights;
    }

    /** Formats the progress as etcd does. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder()
                .append(state)
                .append(" match=")
                .append(match)
                .append(" next=")
                .append(next)
                .append(learner ? " learner" : "")
                .append(isPaused() ? " paused" : "");
        if (pendingSnapshot > 0) {
            text.append(" pendingSnap=").append(pendingSnapshot);
        }
        text.append(recentActive ? "" : " inactive");
        if (inflights.count() > 0) {
            text.append(" inflight=").append(inflights.count()).append(inflights.isFull() ? "[full]" : "");
        }
        return text.toString();
    }
}
