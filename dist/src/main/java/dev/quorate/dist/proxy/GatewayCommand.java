/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.proxy;

import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.text.AddressText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.proxy.tcp.TcpGateway;
import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.Setting;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Starts the TCP gateway.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdmain/gateway.go}; the messages are those of etcd.
 */
final class GatewayCommand implements ProxyCommands.Command {
    static final Declarations ALL = new Declarations(EndpointFlags.ALL);
    private static final Setting<String> TRUSTED_CA_FILE = ALL.flag(
                    "trusted-ca-file", "CA bundle for verifying the endpoints found in SRV records.")
            .text("");
    private static final Setting<Duration> RETRY_DELAY = ALL.flag(
                    "retry-delay", "Delay before retrying an unreachable endpoint.")
            .duration(Duration.ofMinutes(1));

    private final Map<String, String> given;
    private final EndpointFlags flags;

    GatewayCommand(Map<String, String> given) {
        this.given = given;
        flags = EndpointFlags.read(given);
    }

    @Override
    public String logLevel() {
        return "info";
    }

    @Override
    public AutoCloseable start(FaultHandler failure) throws IOException {
        List<ServiceEndpoint> endpoints = flags.discover(TRUSTED_CA_FILE.valueIn(given));
        if (endpoints.isEmpty()) {
            endpoints = configured(flags.endpoints());
        }
        if (endpoints.isEmpty()) {
            throw new IOException("no endpoints found");
        }
        InetSocketAddress address = address(flags.listenAddress());
        for (ServiceEndpoint endpoint : endpoints) {
            requireOther(endpoint, address, flags.listenAddress());
        }
        return TcpGateway.start(address, endpoints, RETRY_DELAY.valueIn(given), new SecureRandom());
    }

    /** Reads addresses with or without a scheme, which does not matter to the gateway. */
    private static List<ServiceEndpoint> configured(List<String> texts) throws IOException {
        List<ServiceEndpoint> endpoints = new ArrayList<>();
        for (String text : texts) {
            MemberUrl url = MemberUrl.parse(text.contains("://") ? text : "http://" + text);
            if (url.port() < 0) {
                throw new IOException("error parsing endpoint \"" + text + "\"");
            }
            endpoints.add(new ServiceEndpoint("http", url.host(), url.port(), 0, 0));
        }
        return endpoints;
    }

    private static InetSocketAddress address(String text) throws IOException {
        MemberUrl url = MemberUrl.parse("http://" + text);
        if (url.port() < 0) {
            throw new IOException("failed to validate listen address: " + text);
        }
        InetSocketAddress address = url.host().isEmpty()
                ? new InetSocketAddress(url.port())
                : new InetSocketAddress(url.host(), url.port());
        if (address.isUnresolved()) {
            throw new IOException("failed to resolve listen host: " + url.host());
        }
        return address;
    }

    /** Refuses an endpoint that is the gateway itself, which would connect to itself in a loop. */
    private static void requireOther(ServiceEndpoint endpoint, InetSocketAddress own, String listen)
            throws IOException {
        InetAddress[] addresses;
        try {
            addresses = InetAddress.getAllByName(endpoint.host());
        } catch (UnknownHostException e) {
            throw new IOException("failed to resolve endpoint host: " + endpoint.host(), e);
        }
        for (InetAddress address : addresses) {
            if (endpoint.port() == own.getPort() && address.equals(own.getAddress())) {
                throw new IOException("SRV or endpoint (" + endpoint.address() + "->" + AddressText.of(own)
                        + ") should not resolve to the gateway listen addr (" + listen + ")");
            }
        }
    }
}
