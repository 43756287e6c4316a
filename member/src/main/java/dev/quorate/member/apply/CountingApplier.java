/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.member.replication.SlowRequests;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandKind;
import dev.quorate.schema.CommandStage;
import java.util.EnumMap;
import java.util.Map;

/**
 * Counts the operations of commands on keys, and measures the duration of each command. Confined to the apply thread.
 *
 * <p>Source: etcd v3.7.1, {@code server/storage/mvcc/metrics_txn.go} and {@code server/etcdserver/txn/metrics.go}.
 */
final class CountingApplier implements CommandStage {
    private static final double NANOS_PER_SECOND = 1e9;

    private final CommandStage next;
    private final Clock clock;
    private final Metrics metrics;
    private final OperationCounts counts;
    private final SlowRequests slow;
    private final Map<CommandKind, Metrics.Histogram> successes = new EnumMap<>(CommandKind.class);
    private final Map<CommandKind, Metrics.Histogram> failures = new EnumMap<>(CommandKind.class);

    CountingApplier(CommandStage next, OperationCounts counts, Clock clock, Metrics metrics, SlowRequests slow) {
        this.next = next;
        this.counts = counts;
        this.clock = clock;
        this.metrics = metrics;
        this.slow = slow;
    }

    @Override
    public <R> R apply(Command<R> command, CommandContext context) {
        CommandKind kind = command.kind();
        long start = clock.monotonicNanos();
        R response;
        try {
            response = next.apply(command, context);
        } catch (EtcdException e) {
            // Etcd reports the compaction of a compacted revision as a success.
            boolean success = e.is(EtcdError.COMPACTED);
            slow.logIfSlow(observe(success ? successes : failures, kind, success, start), command, context, e);
            if (command instanceof Command.Put put
                    && OperationCounts.readsPreviousValue(put.request())
                    && e.is(EtcdError.KEY_NOT_FOUND)) {
                counts.range();
            }
            throw e;
        }
        slow.logIfSlow(observe(successes, kind, true, start), command, context, response);
        count(command, response);
        return response;
    }

    private <R> void count(Command<R> command, R response) {
        if (command instanceof Command.Put put) {
            counts.put(put.request());
        } else if (command instanceof Command.Txn txn) {
            counts.txn(txn.request(), (TxnResponse) response, false);
        } else if (command instanceof Command.DeleteRange deletion) {
            counts.deleteRange(deletion.request());
        } else if (command instanceof Command.Range || command instanceof Command.Compaction) {
            counts.range(); // for a compaction, etcd reads the current revision with a range
        }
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
}
