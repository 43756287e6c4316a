/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.alarm.AlarmStore;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmMember;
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
import dev.quorate.api.platform.Clock;
import dev.quorate.auth.AuthStore;
import dev.quorate.lease.Lessor;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.Headers;
import dev.quorate.membership.Membership;
import dev.quorate.mvcc.MvccWriter;
import dev.quorate.schema.AlarmRecords;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandTarget;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.txn.TxnExecutor;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Last link of the chain of commands: applies commands to keys, leases, alarms, users and the membership. Confined to
 * the apply thread.
 */
final class StateApplier implements CommandTarget {
    private static final Logger LOG = Logs.of(StateApplier.class);
    private static final String LINE_BREAK_REMEDY = "set the password again. If auth status differs between members,"
            + " also replace those with the higher revision, as docs/operators/etcd-compatibility.md describes";

    private final MvccWriter keys;
    private final Lessor leases;
    private final AlarmStore alarms;
    private final AuthStore auth;
    private final Membership membership;
    private final Headers headers;
    private final Compactor compactor;
    private final Clock clock;

    StateApplier(MemberState state, Headers headers, Clock clock) {
        this.keys = state.store().writer();
        this.leases = state.lessor();
        this.alarms = state.alarms();
        this.auth = state.auth();
        this.membership = state.membership();
        this.headers = headers;
        this.compactor = state.compactor();
        this.clock = clock;
    }

    private ResponseHeader header() {
        return headers.at(keys.view().revision());
    }

    @Override
    public RangeResponse range(RangeRequest request, CommandContext context) {
        return headers.fill(keys.view().range(request, context.response()));
    }

    @Override
    public PutResponse put(PutRequest request, CommandContext context) {
        return headers.fill(keys.put(request, context.response()));
    }

    @Override
    public DeleteRangeResponse deleteRange(DeleteRangeRequest request, CommandContext context) {
        return headers.fill(keys.deleteRange(request, context.response()));
    }

    @Override
    public TxnResponse txn(TxnRequest request, CommandContext context) {
        return headers.fill(TxnExecutor.write(keys, request, context.response()));
    }

    @Override
    public CompactionResponse compact(CompactionRequest request, CommandContext context) {
        CompactionResponse response = keys.compact(request);
        compactor.schedule();
        return response;
    }

    @Override
    public LeaseGrantResponse grantLease(LeaseGrantRequest request, CommandContext context) {
        long ttlSeconds = leases.grant(request.id(), request.ttlSeconds(), clock.monotonicNanos());
        LeaseRecord row = new LeaseRecord(request.id(), ttlSeconds, 0);
        context.batch().put(Buckets.LEASE, LeaseRecord.key(row.id()), row.encode());
        return new LeaseGrantResponse(header(), request.id(), ttlSeconds);
    }

    @Override
    public LeaseRevokeResponse revokeLease(long leaseId, CommandContext context) {
        List<Bytes> attached = leases.revoke(leaseId);
        keys.deleteKeys(attached);
        context.batch().delete(Buckets.LEASE, LeaseRecord.key(leaseId));
        return new LeaseRevokeResponse(header());
    }

    @Override
    public void checkpointLeases(Command.LeaseCheckpoint command, CommandContext context) {
        for (Command.Checkpoint checkpoint : command.checkpoints()) {
            LeaseRecord row =
                    leases.checkpoint(checkpoint.leaseId(), checkpoint.remainingTtlSeconds(), clock.monotonicNanos());
            if (row != null) {
                context.batch().put(Buckets.LEASE, LeaseRecord.key(row.id()), row.encode());
            }
        }
    }

    @Override
    public AlarmResponse alarm(AlarmRequest request, CommandContext context) {
        List<AlarmMember> affected = List.of();
        if (request.action() == AlarmAction.GET) {
            affected = alarms.get(request.alarm());
        } else if (request.action() == AlarmAction.ACTIVATE && request.alarm() != AlarmType.NONE) {
            AlarmMember activated = alarms.activate(request.memberId(), request.alarm());
            context.batch().put(Buckets.ALARM, AlarmRecords.encode(activated), Bytes.EMPTY);
            affected = List.of(activated);
        } else if (request.action() == AlarmAction.DEACTIVATE) {
            AlarmMember deactivated = alarms.deactivate(request.memberId(), request.alarm());
            if (deactivated != null) {
                context.batch().delete(Buckets.ALARM, AlarmRecords.encode(deactivated));
                affected = List.of(deactivated);
            }
        }
        return new AlarmResponse(header(), affected);
    }

    @Override
    public void setClusterVersion(Command.ClusterVersionSet command, CommandContext context) {
        String before = membership.clusterVersion();
        membership.setClusterVersion(command.version(), context.batch());
        LoggingEventBuilder event = LOG.atInfo()
                .addKeyValue("cluster-id", Long.toHexString(headers.clusterId()))
                .addKeyValue("local-member-id", Long.toHexString(headers.memberId()));
        if (before.isEmpty()) {
            event.addKeyValue("cluster-version", command.version()).log("set initial cluster version");
        } else {
            event.addKeyValue("from", before)
                    .addKeyValue("to", command.version())
                    .log("updated cluster version");
        }
    }

    @Override
    public void setMemberAttributes(Command.ClusterMemberAttrSet command, CommandContext context) {
        if (membership.member(command.memberId()) == null && !membership.isRemoved(command.memberId())) {
            LOG.atError()
                    .addKeyValue("unknown-member-id", Long.toHexString(command.memberId()))
                    .addKeyValue("remedy", "give all members the same --max-learners, and replace this member")
                    .log("the members disagree on the membership: this one has rejected a learner that has started");
        }
        membership.setAttributes(command.memberId(), command.name(), command.clientUrls(), context.batch());
    }

    @Override
    public void setDowngrade(Command.DowngradeInfoSet command, CommandContext context) {
        membership.setDowngrade(command.enabled(), command.version(), context.batch());
    }

    @Override
    public AuthenticateResponse authenticate(Command.Authenticate command, CommandContext context) {
        return new AuthenticateResponse(header(), auth.authenticate(command, context.index(), clock.monotonicNanos()));
    }

    @Override
    public ResponseHeader changeAuth(AuthCommand command, CommandContext context) {
        try {
            command.applyTo(auth, context.batch());
        } catch (EtcdException e) {
            if (e.is(EtcdError.NO_PASSWORD_USER)
                    && command instanceof AuthCommand.UserChangePassword change
                    && change.hasLineBreak()) {
                LOG.atError()
                        .addKeyValue("user-name", change.name().toString())
                        .addKeyValue("remedy", LINE_BREAK_REMEDY)
                        .log("refused a password hash with a line break, which etcd members accept");
            }
            throw e;
        }
        return header();
    }

    /** Stops the member. If it skipped the command, its state would diverge from that of other members. */
    @Override
    public void unknown(Command.Unknown command, CommandContext context) {
        throw new IllegalStateException("the log contains a command of a later version: " + command);
    }
}
