/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import static dev.quorate.schema.ClockRevisions.STEP_WITHOUT_CLOCK;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.log.shared.log.Fields;
import dev.quorate.log.shared.log.Replica.Fate;
import dev.quorate.member.apply.MemberState;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.MvccWriter;
import dev.quorate.schema.ClockRevisions;
import dev.quorate.schema.CommandContext;

/**
 * Moves the revision past those of a history that the database may have lost. A jump only skips revisions, and a raise
 * also compacts. Both pass a used revision by at least two, because its client resumes its watch at the next one.
 */
final class Jumps {
    private static final long REVISIONS_PER_MINUTE = 6_000_000;

    private final MemberState state;
    private final LeaseTimers leases;

    // Replicated. Both are 0 in format 1, whose snapshots lack them.
    private long lastJump;
    private long lastRaise;

    Jumps(MemberState state, LeaseTimers leases) {
        this.state = state;
        this.leases = leases;
    }

    /** Applies a jump or a raise of format 2. */
    void jump(long byClock, long floor, boolean compacts, boolean newIdentity, boolean cold, CommandContext context) {
        MvccWriter keys = state.store().writer();
        boolean raises = compacts && lastRaise <= floor + 1;
        if (!raises && !newIdentity && !cold && keys.view().revision() > floor + 1) {
            return;
        }
        long used = Math.max(floor, keys.view().revision());
        boolean clockIsWrong = newIdentity && byClock + REVISIONS_PER_MINUTE < used;
        lastJump = clockIsWrong ? used + STEP_WITHOUT_CLOCK : Math.max(byClock, used + 2);
        state.auth().skipTo(lastJump);
        if (raises) {
            lastRaise = lastJump;
            raiseTo(lastRaise, context);
            state.auth().revokeBelow(lastRaise);
        } else {
            keys.jump(lastJump);
        }
        if (newIdentity || cold) {
            leases.interrupted(newIdentity, context.index());
        }
    }

    /** Applies a raise of format 1. */
    void raise(long byClock, long floor, boolean newIdentity, CommandContext context) {
        MvccWriter keys = state.store().writer();
        if (newIdentity || keys.view().compactRevision() <= floor + 1) {
            long used = Math.max(floor, keys.view().revision());
            raiseTo(ClockRevisions.above(used, byClock), context);
            leases.outage(context.index());
        }
    }

    private void raiseTo(long revision, CommandContext context) {
        state.store().writer().raise(revision);
        state.compactor().schedule();
        state.auth().raiseRevision(revision, context.batch());
    }

    /** Returns whether a served revision has survived. A state without a jump predates the upgrade, which jumps. */
    Fate fateOf(long revision) {
        MvccStore store = state.store();
        if (revision > store.revision() || store.gaps().endOf(revision) != 0) {
            return Fate.LOST;
        }
        boolean jumpedSince = lastJump == 0 || lastJump > revision;
        return jumpedSince && revision + 1 < store.compactRevision() ? Fate.UNKNOWN : Fate.KEPT;
    }

    /** Writes nothing in format 1. */
    void writeTo(ProtoWriter out) {
        if (lastJump != 0) {
            out.bytesAlways(2, Fields.of(lastJump, lastRaise).toBytes());
        }
    }

    void restore(Fields in) {
        Fields extension = in.extension();
        lastJump = extension.hasMore() ? extension.number() : 0;
        lastRaise = extension.hasMore() ? extension.number() : 0;
        state.auth().skipTo(lastJump);
        state.auth().revokeBelow(lastRaise);
    }
}
