/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.ListenerSettings;
import java.io.IOException;
import org.apiguardian.api.API;

/**
 * Serves the v3 API over gRPC. Connections of other protocols on the same ports are relayed to the
 * {@link dev.quorate.api.transport.HttpEndpoint}.
 */
@API(status = API.Status.INTERNAL)
public final class GrpcApiTransport implements ApiTransport {
    /** Creates the transport; called by {@link java.util.ServiceLoader}. */
    public GrpcApiTransport() {}

    @Override
    public boolean listensOnSockets() {
        return true;
    }

    @Override
    public String name() {
        return "grpc";
    }

    @Override
    public Running prepare(
            Services services, ListenerSettings settings, Metrics metrics, FaultHandler faults, StallDetector stalls)
            throws IOException {
        return GrpcListeners.prepare(services, settings, metrics, faults, stalls);
    }
}
