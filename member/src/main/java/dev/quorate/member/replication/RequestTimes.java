/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.schema.CommandKind;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;

/**
 * Measures the time from the arrival of a request until its response is known, by type of request, and logs slow reads.
 * A read that fails before it may start, because no leader confirms it, is counted elsewhere
 * ({@link LinearizableReads}).
 *
 * <p>Thread-safe, except {@link #applied}. Source: etcd v3.7.1, {@code server/etcdserver/v3_server.go}.
 */
@API(status = API.Status.INTERNAL)
public final class RequestTimes {
    private static final double NANOS_PER_SECOND = 1e9;

    private final Clock clock;
    private final Metrics metrics;
    private final SlowRequests slow;
    private final Metrics.Histogram ranges;
    private final Metrics.Histogram readOnlyTxns;
    private final Metrics.Histogram storeReads;
    private final Map<CommandKind, Metrics.Histogram> commands = new EnumMap<>(CommandKind.class);

    public RequestTimes(Clock clock, Metrics metrics, SlowRequests slow) {
        this.clock = clock;
        this.metrics = metrics;
        this.slow = slow;
        ranges = requests("Range", true);
        readOnlyTxns = requests("ReadonlyTxn", true);
        storeReads = storeReads(true);
    }

    private Metrics.Histogram requests(String type, boolean success) {
        return metrics.histogram(
                "etcd_server_request_duration_seconds",
                "Response latency distribution in seconds for each type.",
                Metrics.exponentialBuckets(0.001, 2, 14),
                "type",
                type,
                "success",
                String.valueOf(success));
    }

    private Metrics.Histogram storeReads(boolean success) {
        return metrics.histogram(
                "etcd_server_range_duration_seconds",
                "The latency distributions of txn.Range",
                Metrics.exponentialBuckets(0.0001, 2, 20),
                "success",
                String.valueOf(success));
    }

    public SlowRequests slow() {
        return slow;
    }

    public long now() {
        return clock.monotonicNanos();
    }

    /**
     * Records a finished range.
     *
     * @param startNanos time at which it arrived
     * @param readNanos time at which the read of the store started
     */
    public void finished(RangeRequest request, long startNanos, long readNanos, RangeResponse response) {
        long now = clock.monotonicNanos();
        storeReads.observe((now - readNanos) / NANOS_PER_SECOND);
        ranges.observe((now - startNanos) / NANOS_PER_SECOND);
        slow.logIfSlow(now - startNanos, request, response);
    }

    public void failed(RangeRequest request, long startNanos, long readNanos, EtcdException failure) {
        long now = clock.monotonicNanos();
        storeReads(false).observe((now - readNanos) / NANOS_PER_SECOND);
        requests("Range", false).observe((now - startNanos) / NANOS_PER_SECOND);
        slow.logIfSlow(now - startNanos, request, failure);
    }

    public void finished(TxnRequest request, long startNanos, TxnResponse response) {
        long nanos = clock.monotonicNanos() - startNanos;
        readOnlyTxns.observe(nanos / NANOS_PER_SECOND);
        slow.logIfSlow(nanos, request, response);
    }

    public void failed(TxnRequest request, long startNanos, EtcdException failure) {
        long nanos = clock.monotonicNanos() - startNanos;
        requests("ReadonlyTxn", false).observe(nanos / NANOS_PER_SECOND);
        slow.logIfSlow(nanos, request, failure);
    }

    /** Records the commands of a batch whose proposals were completed. Only called by the apply thread. */
    public void applied(List<Proposal<?>> proposals) {
        if (proposals.isEmpty()) {
            return;
        }
        long now = clock.monotonicNanos();
        for (Proposal<?> proposal : proposals) {
            if (proposal instanceof CommandProposal<?> command) {
                (command.hasFailed() ? requests(command.kind().label(), false) : of(command.kind()))
                        .observe((now - proposal.startNanos) / NANOS_PER_SECOND);
            }
        }
    }

    private Metrics.Histogram of(CommandKind kind) {
        Metrics.Histogram known = commands.get(kind);
        if (known == null) {
            known = requests(kind.label(), true);
            commands.put(kind, known);
        }
        return known;
    }

    /** Records a command that was dropped or has expired. */
    void dropped(CommandProposal<?> proposal) {
        requests(proposal.kind().label(), false)
                .observe((clock.monotonicNanos() - proposal.startNanos) / NANOS_PER_SECOND);
    }
}
