/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.face;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.HttpEndpoint;
import org.apiguardian.api.API;

/**
 * Serves HTTP on the shared client port, if there is no {@link HttpEndpoint}.
 *
 * @deprecated implement {@link HttpEndpoint}
 */
@Deprecated
@API(status = API.Status.DEPRECATED)
public interface HttpBranch extends HttpEndpoint {
    /** Starts to listen on an address inside the JVM, and on the same address with {@link #HTTP2_SUFFIX}. */
    void start(String localAddress, Services services, Metrics metrics);

    @Override
    default void start(
            String localAddress,
            Services services,
            dev.quorate.api.transport.ListenerSettings settings,
            Metrics metrics) {
        start(localAddress, services, metrics);
    }
}
