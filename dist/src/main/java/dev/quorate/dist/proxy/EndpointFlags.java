/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.proxy;

import dev.quorate.api.discovery.ClusterDiscovery;
import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.proxy.EndpointDiscovery;
import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.Setting;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Flags of both proxies: their own address, and how they find the members. */
record EndpointFlags(String listenAddress, List<String> endpoints, String domain, String service, boolean insecure) {
    static final String DEFAULT_ADDRESS = "127.0.0.1:23790";

    static final Declarations ALL = new Declarations();
    private static final Setting<String> LISTEN_ADDR =
            ALL.flag("listen-addr", "Address to listen on.").text(DEFAULT_ADDRESS);
    private static final Setting<List<String>> ENDPOINTS = ALL.flag(
                    "endpoints", "Comma-separated client endpoints of the members.")
            .list("127.0.0.1:2379");
    private static final Setting<String> DISCOVERY_SRV = ALL.flag(
                    "discovery-srv", "DNS domain whose SRV records list the endpoints.")
            .text("");
    private static final Setting<String> DISCOVERY_SRV_NAME = ALL.flag(
                    "discovery-srv-name", "Suffix of the service name in the SRV records.")
            .text("");
    private static final Setting<Boolean> INSECURE_DISCOVERY = ALL.flag(
                    "insecure-discovery", "Use endpoints from SRV records without verifying their certificates.")
            .bool(false);

    static EndpointFlags read(Map<String, String> given) {
        return new EndpointFlags(
                LISTEN_ADDR.valueIn(given),
                nonEmpty(ENDPOINTS.valueIn(given)),
                DISCOVERY_SRV.valueIn(given),
                DISCOVERY_SRV_NAME.valueIn(given),
                INSECURE_DISCOVERY.valueIn(given));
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
