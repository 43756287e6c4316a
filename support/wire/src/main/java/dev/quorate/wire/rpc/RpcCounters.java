/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.error.StatusCode;
import dev.quorate.api.platform.Metrics;
import java.util.Arrays;
import java.util.Locale;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Counters for the calls of one RPC, with the names of go-grpc-prometheus. All objects for the same RPC and registry
 * share their values, so that transports can count in the same metrics. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class RpcCounters {
    private static final double NANOS_PER_SECOND = 1e9;

    /** Default buckets of the Prometheus libraries. */
    private static final double[] SECONDS = {.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10};

    private final Metrics.Counter started;
    private final Metrics.Counter withoutVersion;
    private final Metrics.Counter received;
    private final Metrics.Counter sent;
    private final Metrics.Counter receivedBytes;
    private final Metrics.Counter sentBytes;
    private final Metrics.Counter[] handled; // indexed by the number of the status code
    private final Metrics.@Nullable Histogram seconds;

    /**
     * Registers the counters.
     *
     * @param metrics the registry
     * @param durations whether to measure the duration of calls, too
     * @param type type of the RPC: {@code unary}, {@code client_stream}, {@code server_stream} or {@code bidi_stream}
     * @param service full name of the service
     * @param method name of the method
     */
    public RpcCounters(Metrics metrics, boolean durations, String type, String service, String method) {
        String[] labels = {"grpc_type", type, "grpc_service", service, "grpc_method", method};
        started = metrics.counter("grpc_server_started_total", "Total number of RPCs started on the server.", labels);
        withoutVersion = clientRequests(metrics, type.equals("unary") ? type : "stream", "unknown");
        received = metrics.counter(
                "grpc_server_msg_received_total",
                "Total number of RPC stream messages received on the server.",
                labels);
        sent = metrics.counter(
                "grpc_server_msg_sent_total", "Total number of gRPC stream messages sent by the server.", labels);
        receivedBytes = metrics.counter(
                "etcd_network_client_grpc_received_bytes_total",
                "The total number of bytes received from grpc clients.");
        sentBytes = sentBytes(metrics);
        handled = Arrays.stream(StatusCode.values())
                .map(code -> handled(metrics, labels, code))
                .toArray(Metrics.Counter[]::new);
        seconds = durations
                ? metrics.histogram(
                        "grpc_server_handling_seconds",
                        "Histogram of response latency (seconds) of gRPC that had been application-level handled by the"
                                + " server.",
                        SECONDS.clone(),
                        labels)
                : null;
    }

    /**
     * Registers the counters of an RPC.
     *
     * @param metrics the registry
     * @param durations whether to measure the duration of calls, too
     */
    public static RpcCounters of(Metrics metrics, Rpc rpc, boolean durations) {
        int slash = rpc.name().indexOf('/');
        String type = switch (rpc.method().kind()) {
            case UNARY -> "unary";
            case SERVER_STREAMING -> "server_stream";
            case BIDI_STREAMING -> "bidi_stream";
        };
        return new RpcCounters(
                metrics,
                durations,
                type,
                rpc.name().substring(0, slash),
                rpc.name().substring(slash + 1));
    }

    /** Returns the counter of the bytes that all RPCs have sent. */
    public static Metrics.Counter sentBytes(Metrics metrics) {
        return metrics.counter(
                "etcd_network_client_grpc_sent_bytes_total", "The total number of bytes sent to grpc clients.");
    }

    /** Returns the counter of the calls of a type, {@code unary} or {@code stream}, from clients of an API version. */
    public static Metrics.Counter clientRequests(Metrics metrics, String type, String version) {
        return metrics.counter(
                "etcd_server_client_requests_total",
                "The total number of client requests per client version.",
                "type",
                type,
                "client_api_version",
                version);
    }

    private static Metrics.Counter handled(Metrics metrics, String[] labels, StatusCode code) {
        String[] more = Arrays.copyOf(labels, labels.length + 2);
        more[labels.length] = "grpc_code";
        more[labels.length + 1] = nameOf(code);
        return metrics.counter(
                "grpc_server_handled_total",
                "Total number of RPCs completed on the server, regardless of success or failure.",
                more);
    }

    /** Returns the name that grpc-go uses: {@code InvalidArgument} for {@code INVALID_ARGUMENT}. */
    private static String nameOf(StatusCode code) {
        if (code == StatusCode.OK) {
            return "OK";
        }
        StringBuilder name = new StringBuilder();
        for (String word : code.name().split("_", -1)) {
            name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
        }
        return name.toString();
    }

    /** Counts a call that has started. */
    public void started() {
        started.add(1);
    }

    /** Counts a call that has started, also among those of clients with an unknown API version. */
    public void startedWithoutVersion() {
        started();
        withoutVersion.add(1);
    }

    /** Counts a received message. */
    public void received() {
        received.add(1);
    }

    /** Counts a sent message. */
    public void sent() {
        sent.add(1);
    }

    /** Counts the length of a received message in protobuf. */
    public void addReceivedBytes(long bytes) {
        receivedBytes.add((double) bytes);
    }

    /** Counts the length of a sent message in protobuf. */
    public void addSentBytes(long bytes) {
        sentBytes.add((double) bytes);
    }

    /** Counts a call that has ended. */
    public void handled(StatusCode code) {
        handled[code.ordinal()].add(1);
    }

    /**
     * Records the duration of a call, unless durations are not measured.
     *
     * @param nanos nanoseconds from the start of the call to its end
     */
    public void took(long nanos) {
        if (seconds != null) {
            seconds.observe(nanos / NANOS_PER_SECOND);
        }
    }
}
