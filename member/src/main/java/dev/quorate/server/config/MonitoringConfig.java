/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Measurements and log lines of the requests that a member serves. Immutable.
 *
 * @param slowApply duration above which a command or a read is logged as slow
 * @param slowCall duration above which a unary gRPC call is logged as slow
 * @param callHistograms whether the metrics contain the duration of calls per gRPC method
 */
@API(status = API.Status.STABLE)
public record MonitoringConfig(Duration slowApply, Duration slowCall, boolean callHistograms) {
    /** Defaults of etcd. */
    public static final MonitoringConfig DEFAULTS =
            new MonitoringConfig(Duration.ofMillis(100), Duration.ofMillis(300), false);

    /**
     * Returns a copy with another value of {@link #slowApply}.
     *
     * @param value duration above which a command or a read is logged as slow
     */
    public MonitoringConfig withSlowApply(Duration value) {
        return new MonitoringConfig(value, slowCall, callHistograms);
    }

    /**
     * Returns a copy with another value of {@link #slowCall}.
     *
     * @param value duration above which a unary gRPC call is logged as slow
     */
    public MonitoringConfig withSlowCall(Duration value) {
        return new MonitoringConfig(slowApply, value, callHistograms);
    }

    /**
     * Returns a copy with another value of {@link #callHistograms}.
     *
     * @param value whether the metrics contain the duration of calls per gRPC method
     */
    public MonitoringConfig withCallHistograms(boolean value) {
        return new MonitoringConfig(slowApply, slowCall, value);
    }
}
