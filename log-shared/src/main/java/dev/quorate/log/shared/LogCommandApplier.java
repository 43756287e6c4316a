/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Metrics;
import dev.quorate.log.shared.log.Fields;
import dev.quorate.log.shared.log.LogCommand;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.replication.AppliedWithFailureException;
import dev.quorate.membership.MembershipChange;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandStage;
import dev.quorate.schema.MemberRecords;

/** Applies the {@linkplain LogCommand commands of a shared log}, and passes all other commands on. */
record LogCommandApplier(
        CommandStage next,
        MemberState state,
        LeaseTimers leases,
        Jumps jumps,
        RowEffects effects,
        Metrics.Counter expiries)
        implements CommandStage {
    @Override
    @SuppressWarnings("unchecked") // an unknown command has no response
    public <R> R apply(Command<R> command, CommandContext context) {
        effects.applying(command);
        if (command instanceof Command.Unknown unknown) {
            LogCommand kind = LogCommand.ofField(unknown.field());
            if (kind != null) {
                applyOwn(kind, unknown.message(), context);
                return (R) Command.NoResponse.APPLIED;
            }
        }
        try {
            R response = next.apply(command, context);
            track(command, context.index());
            return response;
        } catch (AppliedWithFailureException e) {
            track(command, context.index());
            throw e;
        }
    }

    private void track(Command<?> applied, long index) {
        if (applied instanceof Command.LeaseGrant grant) {
            leases.ages().touch(grant.request().id(), index);
        } else if (applied instanceof Command.LeaseRevoke revoke) {
            leases.ages().remove(revoke.id());
        }
    }

    private void applyOwn(LogCommand kind, Bytes message, CommandContext context) {
        Fields in = new Fields(message);
        switch (kind) {
            case JOIN ->
                state.membership().apply(new MembershipChange.Add(MemberRecords.decode(message)), context.batch());
            case LEAVE -> state.membership().forget(in.number(), context.batch());
            case RAISE -> jumps.raise(in.number(), in.number(), in.number() != 0, context);
            case JUMP ->
                jumps.jump(in.number(), in.number(), in.number() != 0, in.number() != 0, in.number() != 0, context);
            case RENEW -> leases.renew(in.number(), context.index());
            case EXPIRE -> expire(in.number(), in.number(), context);
            case ELAPSE -> leases.elapse(in.number(), in.number(), context.index());
            case OUTAGE -> leases.outage(context.index());
            case STALL -> leases.stalled(in.number(), context.index());
        }
    }

    private void expire(long id, long seenIndex, CommandContext context) {
        if (!leases.ages().isTouchedAfter(id, seenIndex)) {
            apply(new Command.LeaseRevoke(id), context);
            expiries.add(1);
        }
    }
}
