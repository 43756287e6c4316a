/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.proxy;

import dev.quorate.api.discovery.ClusterDiscovery;
import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.proxy.EndpointDiscovery;
import dev.quorate.server.config.text.Declarations;
import java.io.IOException;
import java.util.List;

/** Flags of both proxies: their own address, and how they find the members. */
record EndpointFlags(String listenAddress, List<String> endpoints, String domain, String service, boolean insecure) {
    static final String DEFAULT_ADDRESS = "127.0.0.1:23790";

    static EndpointFlags read(Declarations in) {
        return new EndpointFlags(
                in.flag("listen-addr", "Address to listen on.").text(DEFAULT_ADDRESS),
                nonEmpty(in.flag("endpoints", "Comma-separated client endpoints of the members.")
                        .list(List.of("127.0.0.1:2379"))),
                in.flag("discovery-srv", "DNS domain whose SRV records list the endpoints.")
                        .text(""),
                in.flag("discovery-srv-name", "Suffix of the service name in the SRV records.")
                        .text(""),
                in.flag("insecure-discovery", "Use endpoints from SRV records without verifying their certificates.")
                        .bool(false));
    }

    static List<String> nonEmpty(List<String> texts) {
        return texts.stream().filter(text -> !text.isEmpty()).toList();
    }

    /** Returns the endpoints that DNS names, if a domain is configured. */
    List<ServiceEndpoint> discover(String caFile) throws IOException {
        if (domain.isEmpty()) {
            return List.of();
        }
        ClusterDiscovery discovery = Adapters.INSTALLED
                .first(ClusterDiscovery.class)
                .orElseThrow(() -> new IOException("no module on the class path reads DNS: add quorate-discovery"));
        return new EndpointDiscovery(discovery, tlsProvider()).find(domain, service, insecure, caFile);
    }

    static TlsProvider tlsProvider() throws IOException {
        return Adapters.INSTALLED
                .first(TlsProvider.class)
                .orElseThrow(() -> new IOException("no TLS provider is on the class path: add quorate-security"));
    }
}
