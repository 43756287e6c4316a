/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.logging.Logs;
import dev.quorate.wire.rpc.CallStats;
import io.grpc.ServerCall;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs slow unary calls; with log level debug, all of them. Thread-safe. */
final class CallLog {
    private static final Logger LOG = Logs.of(CallLog.class);

    final CallStats stats;

    CallLog(CallMonitoring monitoring) {
        stats = new CallStats(monitoring);
    }

    /** Returns the time at which a call starts. */
    long now() {
        return stats.now();
    }

    /** Returns whether a call has to be logged. */
    boolean isDue(boolean slow) {
        return slow || LOG.isDebugEnabled();
    }

    /**
     * Logs a call.
     *
     * @param startNanos time at which it started
     * @param request its request, encoded
     * @param response its response; null if it has failed
     * @param responseBytes size of the encoded response; 0 if it has failed
     */
    void log(ServerCall<?, ?> call, long startNanos, Bytes request, @Nullable Object response, int responseBytes) {
        LoggingEventBuilder line = stats.isSlow(startNanos) ? LOG.atWarn() : LOG.atDebug();
        Map<String, Object> values = stats.describe(
                call.getMethodDescriptor().getFullMethodName(),
                ConnectionCaller.of(call.getAttributes()).address(),
                startNanos,
                request,
                response,
                responseBytes);
        for (Map.Entry<String, Object> value : values.entrySet()) {
            line = line.addKeyValue(value.getKey(), value.getValue());
        }
        line.log("request stats");
    }
}
