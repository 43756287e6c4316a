/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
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
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandKind;
import dev.quorate.schema.CommandTarget;
import dev.quorate.server.replication.SlowRequests;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Counts the operations of commands on keys, and measures the duration of each command. Confined to the apply thread.
 *
 * <p>Source: etcd v3.7.1, {@code server/storage/mvcc/metrics_txn.go} and {@code server/etcdserver/txn/metrics.go}.
 */
final class CountingApplier implements CommandTarget {
    private static final double NANOS_PER_SECOND = 1e9;

    private final CommandTarget next;
    private final Clock clock;
    private final Metrics metrics;
    private final OperationCounts counts;
    private final SlowRequests slow;
    private final Map<CommandKind, Metrics.Histogram> successes = new EnumMap<>(CommandKind.class);
    private final Map<CommandKind, Metrics.Histogram> failures = new EnumMap<>(CommandKind.class);

    CountingApplier(CommandTarget next, OperationCounts counts, Clock clock, Metrics metrics, SlowRequests slow) {
        this.next = next;
        this.counts = counts;
        this.clock = clock;
        this.metrics = metrics;
        this.slow = slow;
    }

    private <R> R time(CommandKind kind, Object request, CommandContext context, Supplier<R> command) {
        long start = clock.monotonicNanos();
        R response;
        try {
            response = command.get();
        } catch (EtcdException e) {
            // Etcd reports the compaction of a compacted revision as a success.
            boolean success = e.is(EtcdError.COMPACTED);
            long nanos = observe(success ? successes : failures, kind, success, start);
            if (slow.isSlow(nanos)) {
                slow.logCommand(nanos, kind, request, context, e);
            }
            throw e;
        }
        long nanos = observe(successes, kind, true, start);
        if (slow.isSlow(nanos)) {
            slow.logCommand(nanos, kind, request, context, response);
        }
        return response;
    }

    private void time(Command<?> command, CommandContext context, Runnable work) {
        time(command.kind(), command, context, () -> {
            work.run();
            return Command.NoResponse.APPLIED;
        });
    }

    private long observe(
            Map<CommandKind, Metrics.Histogram> histograms, CommandKind kind, boolean success, long startNanos) {
        Metrics.Histogram seconds = histograms.get(kind);
        if (seconds == null) {
            seconds = metrics.histogram(
                    "etcd_server_apply_duration_seconds",
                    "The latency distributions of v2 apply called by backend.",
                    Metrics.exponentialBuckets(0.0001, 2, 20),
                    "version",
                    "v3",
                    "op",
                    kind.label(),
                    "success",
                    String.valueOf(success));
            histograms.put(kind, seconds);
        }
        long nanos = clock.monotonicNanos() - startNanos;
        seconds.observe(nanos / NANOS_PER_SECOND);
        return nanos;
    }

    @Override
    public RangeResponse range(RangeRequest request, CommandContext context) {
        RangeResponse response = time(CommandKind.RANGE, request, context, () -> next.range(request, context));
        counts.range();
        return response;
    }

    @Override
    public PutResponse put(PutRequest request, CommandContext context) {
        PutResponse response;
        try {
            response = time(CommandKind.PUT, request, context, () -> next.put(request, context));
        } catch (EtcdException e) {
            if (OperationCounts.readsPreviousValue(request) && e.is(EtcdError.KEY_NOT_FOUND)) {
                counts.range();
            }
            throw e;
        }
        counts.put(request);
        return response;
    }

    @Override
    public DeleteRangeResponse deleteRange(DeleteRangeRequest request, CommandContext context) {
        DeleteRangeResponse response =
                time(CommandKind.DELETE_RANGE, request, context, () -> next.deleteRange(request, context));
        counts.deleteRange(request);
        return response;
    }

    @Override
    public TxnResponse txn(TxnRequest request, CommandContext context) {
        TxnResponse response = time(CommandKind.TXN, request, context, () -> next.txn(request, context));
        counts.txn(request, response, false);
        return response;
    }

    @Override
    public CompactionResponse compact(CompactionRequest request, CommandContext context) {
        CompactionResponse response =
                time(CommandKind.COMPACTION, request, context, () -> next.compact(request, context));
        counts.range(); // etcd reads the current revision with a range
        return response;
    }

    @Override
    public LeaseGrantResponse grantLease(LeaseGrantRequest request, CommandContext context) {
        return time(CommandKind.LEASE_GRANT, request, context, () -> next.grantLease(request, context));
    }

    @Override
    public LeaseRevokeResponse revokeLease(long leaseId, CommandContext context) {
        return time(CommandKind.LEASE_REVOKE, leaseId, context, () -> next.revokeLease(leaseId, context));
    }

    @Override
    public void checkpointLeases(Command.LeaseCheckpoint command, CommandContext context) {
        time(command, context, () -> next.checkpointLeases(command, context));
    }

    @Override
    public AlarmResponse alarm(AlarmRequest request, CommandContext context) {
        return time(CommandKind.ALARM, request, context, () -> next.alarm(request, context));
    }

    @Override
    public void setClusterVersion(Command.ClusterVersionSet command, CommandContext context) {
        time(command, context, () -> next.setClusterVersion(command, context));
    }

    @Override
    public void setMemberAttributes(Command.ClusterMemberAttrSet command, CommandContext context) {
        time(command, context, () -> next.setMemberAttributes(command, context));
    }

    @Override
    public void setDowngrade(Command.DowngradeInfoSet command, CommandContext context) {
        time(command, context, () -> next.setDowngrade(command, context));
    }

    @Override
    public AuthenticateResponse authenticate(Command.Authenticate command, CommandContext context) {
        return time(command.kind(), command, context, () -> next.authenticate(command, context));
    }

    @Override
    public ResponseHeader changeAuth(AuthCommand command, CommandContext context) {
        return time(command.kind(), command, context, () -> next.changeAuth(command, context));
    }

    @Override
    public void unknown(Command.Unknown command, CommandContext context) {
        next.unknown(command, context);
    }
}
