/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.transport;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.security.Tls;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Serves metrics and health checks on ports of their own, which are open before the member has joined its cluster.
 * Found by {@link java.util.ServiceLoader}.
 */
@API(status = API.Status.STABLE)
public interface MetricsEndpoint {
    /**
     * Starts to listen.
     *
     * @param urls URLs to listen on
     * @param tls certificates for {@code https} URLs; null for none
     * @param services services of the member
     * @param metrics registry for the metrics of the endpoint; {@code /metrics} reports it if the endpoint has created
     *     it
     * @return closes the ports
     * @throws IOException if an address is not available; the message names it
     */
    AutoCloseable start(List<String> urls, @Nullable Tls tls, Services services, Metrics metrics) throws IOException;

    /**
     * Starts to listen before the member exists. Until then, the instance is alive, not ready, and shows its problems.
     *
     * @return closes the ports; null if this endpoint needs the member
     */
    @API(status = API.Status.INTERNAL)
    default @Nullable AutoCloseable startEarly(
            List<String> urls,
            @Nullable Tls tls,
            CompletableFuture<Services> member,
            Supplier<List<Problem>> problems,
            Metrics metrics)
            throws IOException {
        return null;
    }
}
