/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import dev.quorate.api.discovery.ClusterDiscovery;
import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.client.dns.SrvLookup;
import dev.quorate.recipe.Scheduler;
import java.io.IOException;
import java.util.List;
import org.apiguardian.api.API;

/** Discovery over the network. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class NetworkDiscovery implements ClusterDiscovery {
    /** Called by {@link java.util.ServiceLoader}. */
    public NetworkDiscovery() {}

    @Override
    public String join(DiscoverySettings settings, long memberId, String self) throws IOException {
        try (Registry registry = settings.url().isEmpty() ? V3Registry.open(settings) : V2Registry.open(settings)) {
            return new Registration(registry, Scheduler.create(), Long.toHexString(memberId), self).join();
        }
    }

    @Override
    public String lookUp(DiscoverySettings settings, String name, List<String> peerUrls) throws IOException {
        return new ServerRecords(settings.domain(), settings.service(), name).cluster(peerUrls);
    }

    @Override
    public List<ServiceEndpoint> clientEndpoints(String domain, String service) throws IOException {
        return SrvLookup.ofPlatform().clientEndpoints(domain, service);
    }
}
