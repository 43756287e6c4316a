/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.alarm.AlarmStore;
import dev.quorate.alarm.Quota;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandTarget;
import dev.quorate.server.replication.AppliedWithFailureException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Enforces alarms and the storage quota.
 *
 * <p>While an alarm is active, the commands that it covers fail. A command that exceeds the quota of this member is
 * applied nevertheless: other members may have room for it, and all members must keep the same state. Only the client
 * that sent the request to this member receives an error, after the alarm {@code NOSPACE} is active.
 *
 * <p>Confined to the apply thread. Source: etcd v3.7.1, {@code server/etcdserver/apply/corrupt.go}, {@code capped.go},
 * {@code quota.go}.
 */
final class PolicyApplier implements CommandTarget {
    private final CommandTarget next;
    private final AlarmStore alarms;
    private final Quota quota;
    private final Supplier<CompletableFuture<?>> activateNoSpace;

    PolicyApplier(CommandTarget next, AlarmStore alarms, Quota quota, Supplier<CompletableFuture<?>> activateNoSpace) {
        this.next = next;
        this.alarms = alarms;
        this.quota = quota;
        this.activateNoSpace = activateNoSpace;
    }

    private void requireIntactData() {
        if (alarms.isActive(AlarmType.CORRUPT)) {
            throw EtcdError.CORRUPT.exception();
        }
    }

    /** Applies a command that consumes storage. */
    private <R> R applySized(long costBytes, Supplier<R> command) {
        requireIntactData();
        if (costBytes > 0 && alarms.isActive(AlarmType.NOSPACE)) {
            throw EtcdError.NO_SPACE.exception();
        }
        boolean fits = quota.fits(costBytes);
        R response = command.get();
        if (!fits) {
            throw new AppliedWithFailureException(activateNoSpace.get(), EtcdError.NO_SPACE.exception());
        }
        return response;
    }

    @Override
    public RangeResponse range(RangeRequest request, CommandContext context) {
        requireIntactData();
        return next.range(request, context);
    }

    @Override
    public PutResponse put(PutRequest request, CommandContext context) {
        return applySized(Quota.costOf(request), () -> next.put(request, context));
    }

    @Override
    public DeleteRangeResponse deleteRange(DeleteRangeRequest request, CommandContext context) {
        requireIntactData();
        return next.deleteRange(request, context);
    }

    @Override
    public TxnResponse txn(TxnRequest request, CommandContext context) {
        return applySized(Quota.costOf(request), () -> next.txn(request, context));
    }

    @Override
    public CompactionResponse compact(CompactionRequest request, CommandContext context) {
        requireIntactData();
        return next.compact(request, context);
    }

    @Override
    public LeaseGrantResponse grantLease(LeaseGrantRequest request, CommandContext context) {
        return applySized(Quota.costOfLease(), () -> next.grantLease(request, context));
    }

    @Override
    public LeaseRevokeResponse revokeLease(long leaseId, CommandContext context) {
        requireIntactData();
        return next.revokeLease(leaseId, context);
    }

    @Override
    public void checkpointLeases(Command.LeaseCheckpoint command, CommandContext context) {
        next.checkpointLeases(command, context);
    }

    @Override
    public AlarmResponse alarm(AlarmRequest request, CommandContext context) {
        return next.alarm(request, context);
    }

    @Override
    public void setClusterVersion(Command.ClusterVersionSet command, CommandContext context) {
        next.setClusterVersion(command, context);
    }

    @Override
    public void setMemberAttributes(Command.ClusterMemberAttrSet command, CommandContext context) {
        next.setMemberAttributes(command, context);
    }

    @Override
    public void setDowngrade(Command.DowngradeInfoSet command, CommandContext context) {
        next.setDowngrade(command, context);
    }

    @Override
    public AuthenticateResponse authenticate(Command.Authenticate command, CommandContext context) {
        return next.authenticate(command, context);
    }

    @Override
    public ResponseHeader changeAuth(AuthCommand command, CommandContext context) {
        return next.changeAuth(command, context);
    }

    @Override
    public void unknown(Command.Unknown command, CommandContext context) {
        next.unknown(command, context);
    }
}
