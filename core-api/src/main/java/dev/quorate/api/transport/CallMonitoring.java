/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.transport;

import dev.quorate.api.platform.Clock;
import java.time.Duration;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Measurements and log lines of the calls that a transport serves.
 *
 * @param slowCall time after which a unary call is logged
 * @param histograms whether the duration of calls is measured per method
 * @param clock source of time
 * @param tracer records spans; null for none. Not offered to other programs
 * @param clients receives failed and expensive calls. Not offered to other programs
 */
@API(status = API.Status.STABLE)
public record CallMonitoring(
        Duration slowCall,
        boolean histograms,
        Clock clock,
        @API(status = API.Status.INTERNAL) @Nullable CallTracer tracer,
        @API(status = API.Status.INTERNAL) ClientEvents clients) {
    /** Logs and measures nothing. */
    public static final CallMonitoring NONE = new CallMonitoring(Duration.ofNanos(Long.MAX_VALUE), false, new Clock() {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    });

    /** Creates the settings of the server process. */
    @API(status = API.Status.INTERNAL)
    public CallMonitoring {}

    /** Creates settings without tracing. */
    public CallMonitoring(Duration slowCall, boolean histograms, Clock clock) {
        this(slowCall, histograms, clock, null, ClientEvents.NONE);
    }
}
