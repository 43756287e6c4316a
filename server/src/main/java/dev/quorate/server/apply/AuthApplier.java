/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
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
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.Identity;
import dev.quorate.auth.RequestRules;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandTarget;

/**
 * Rejects commands whose user lacks the permission. Permissions may change between proposal and apply, so they are
 * checked when the command is applied. All members reject the same commands.
 *
 * <p>Confined to the apply thread. Source: etcd v3.7.1, {@code server/etcdserver/apply/auth.go}.
 */
final class AuthApplier implements CommandTarget {
    private final CommandTarget next;
    private final AuthStore auth;
    private final RequestRules rules;

    AuthApplier(CommandTarget next, AuthStore auth, RequestRules rules) {
        this.next = next;
        this.auth = auth;
        this.rules = rules;
    }

    private void check(RequestOp request, CommandContext context) {
        AuthState state = auth.state();
        if (state.enabled()) {
            rules.require(state, Identity.of(context.header()), request);
        }
    }

    @Override
    public RangeResponse range(RangeRequest request, CommandContext context) {
        check(request, context);
        return next.range(request, context);
    }

    @Override
    public PutResponse put(PutRequest request, CommandContext context) {
        check(request, context);
        return next.put(request, context);
    }

    @Override
    public DeleteRangeResponse deleteRange(DeleteRangeRequest request, CommandContext context) {
        check(request, context);
        return next.deleteRange(request, context);
    }

    @Override
    public TxnResponse txn(TxnRequest request, CommandContext context) {
        check(request, context);
        return next.txn(request, context);
    }

    @Override
    public CompactionResponse compact(CompactionRequest request, CommandContext context) {
        return next.compact(request, context);
    }

    @Override
    public LeaseGrantResponse grantLease(LeaseGrantRequest request, CommandContext context) {
        return next.grantLease(request, context);
    }

    @Override
    public LeaseRevokeResponse revokeLease(long leaseId, CommandContext context) {
        AuthState state = auth.state();
        if (state.enabled()) {
            rules.requireKeysOf(state, Identity.of(context.header()), leaseId);
        }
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
        if (!(command instanceof AuthCommand.Query)) {
            auth.state().requireAdmin(Identity.of(context.header()));
        }
        return next.changeAuth(command, context);
    }

    @Override
    public void unknown(Command.Unknown command, CommandContext context) {
        next.unknown(command, context);
    }
}
