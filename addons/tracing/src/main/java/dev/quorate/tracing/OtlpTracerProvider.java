/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tracing;

import dev.quorate.api.text.AddressText;
import dev.quorate.api.transport.CallTracer;
import dev.quorate.logging.Logs;
import io.opentelemetry.sdk.common.Clock;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apiguardian.api.API;

/** Assembles the tracer; found by {@link java.util.ServiceLoader}. */
@API(status = API.Status.INTERNAL)
public final class OtlpTracerProvider implements CallTracer.Provider {
    /** The SDK would log each failed export; {@link Backlog} reports instead. The field keeps the logger alive. */
    private static final Logger SDK_LOG = Logger.getLogger("io.opentelemetry");

    @Override
    public CallTracer open(CallTracer.Settings settings) {
        SDK_LOG.setLevel(Level.OFF);
        String address = AddressText.of(settings.collector());
        var log = Logs.of(Backlog.class);
        log.atInfo()
                .addKeyValue("address", address)
                .addKeyValue("sampling-rate", settings.samplesPerMillion())
                .log(
                        "tracing the calls with a sampled traceparent, and sampling-rate in a million of those without one");
        Backlog backlog = new Backlog(address, log, Clock.getDefault()::nanoTime);
        return new OtlpTracer(settings, new Collector(settings.collector(), backlog), backlog);
    }
}
