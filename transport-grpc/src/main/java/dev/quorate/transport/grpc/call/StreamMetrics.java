/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.wire.rpc.RpcCounters;

/**
 * Measures how long watch responses take to be encoded and passed to the connection, and counts streams that fail
 * because of a malformed request. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/v3rpc/metrics.go} and {@code watch.go}.
 */
final class StreamMetrics {
    static final String WATCH = "watch";
    static final String KEEP_ALIVE = "lease-keepalive";

    private static final double NANOS_PER_SECOND = 1e9;

    private final Metrics metrics;
    private final Clock clock;
    private final Metrics.Histogram events;
    private final Metrics.Histogram perEvent;
    private final Metrics.Histogram control;
    private final Metrics.Histogram progress;

    StreamMetrics(Metrics metrics, Clock clock) {
        this.metrics = metrics;
        this.clock = clock;
        events = seconds(
                "watch_stream_duration",
                "The total duration in seconds of running through the send loop watch stream response all events.");
        perEvent = seconds(
                "watch_stream_duration_per_event",
                "The average duration in seconds of running through the send loop watch stream response, per event.");
        control = seconds(
                "control_stream_duration",
                "The total duration in seconds of running through the send loop control stream response.");
        progress = seconds(
                "progress_duration",
                "The total duration in seconds of running through the progress loop control stream response.");
    }

    private Metrics.Histogram seconds(String name, String help) {
        return metrics.histogram(
                "etcd_debugging_server_watch_send_loop_" + name + "_seconds",
                help,
                Metrics.exponentialBuckets(0.001, 2, 14));
    }

    Metrics.Counter sentBytes() {
        return RpcCounters.sentBytes(metrics);
    }

    long now() {
        return clock.monotonicNanos();
    }

    /** Records a sent response. Returns the current time, at which the next response starts. */
    long sent(WatchResponse response, long startNanos) {
        long now = clock.monotonicNanos();
        double seconds = (now - startNanos) / NANOS_PER_SECOND;
        int count = response.events().size();
        if (count > 0) {
            events.observe(seconds);
            perEvent.observe(seconds / count);
        } else {
            (response.created() || response.canceled() ? control : progress).observe(seconds);
        }
        return now;
    }

    /** Counts a stream whose client has sent a malformed request. */
    void receiveFailed(String api) {
        metrics.counter(
                        "etcd_network_server_stream_failures_total",
                        "The total number of stream failures from the local server.",
                        "Type",
                        "receive",
                        "API",
                        api)
                .add(1);
    }
}
