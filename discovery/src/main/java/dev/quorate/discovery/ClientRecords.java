/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.ctl.client.SrvLookup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Endpoints for clients from DNS: the SRV records {@code _etcd-client-ssl._tcp} and {@code _etcd-client._tcp} of a
 * domain.
 *
 * <p>Source: etcd v3.7.1, {@code client/pkg/srv/srv.go}.
 */
final class ClientRecords {
    private ClientRecords() {}

    static List<ServiceEndpoint> endpoints(String domain, String service) throws IOException {
        List<ServiceEndpoint> endpoints = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (String scheme : List.of("https", "http")) {
            String name = "_etcd-client" + (scheme.equals("https") ? "-ssl" : "")
                    + (service.isEmpty() ? "" : "-" + service) + "._tcp." + domain;
            try {
                endpoints.addAll(SrvLookup.ofPlatform().endpoints(name, scheme));
            } catch (IOException e) {
                problems.add(e.getMessage());
            }
        }
        if (endpoints.isEmpty()) {
            throw new IOException("dns lookup errors: " + String.join(" and ", problems));
        }
        return endpoints;
    }
}
