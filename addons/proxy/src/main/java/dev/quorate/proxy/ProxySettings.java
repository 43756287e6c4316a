/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy;

import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.proxy.cluster.ConnectionSettings;
import dev.quorate.proxy.service.ServiceOptions;
import java.time.Duration;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Settings of a gRPC proxy. Immutable.
 *
 * @param endpoints endpoints of the members, at least one
 * @param syncInterval time between updates of the endpoints from the member list; zero for never
 * @param connections connections to the members
 * @param listener the port for clients
 * @param metricsUrls URLs of additional ports for metrics and health checks
 */
@API(status = API.Status.INTERNAL)
public record ProxySettings(
        List<String> endpoints,
        Duration syncInterval,
        ConnectionSettings connections,
        ServiceOptions services,
        ListenerSettings listener,
        List<String> metricsUrls) {
    /** Copies the lists. */
    public ProxySettings {
        endpoints = List.copyOf(endpoints);
        metricsUrls = List.copyOf(metricsUrls);
    }
}
