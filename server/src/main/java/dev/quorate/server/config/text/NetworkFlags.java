/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import static dev.quorate.server.config.ConfigRules.refuseIf;

import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.transport.KeepAlive;
import dev.quorate.api.url.IpAddresses;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.server.config.ClientConfig;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.PeerConfig;
import dev.quorate.server.config.SocketConfig;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;

/** Declares the settings of ports and connections. */
@API(status = API.Status.INTERNAL)
public final class NetworkFlags {
    private NetworkFlags() {}

    static ClientConfig clients(Declarations in, ClientConfig now) {
        in.group("Clients");
        ClientConfig clients = now.withListenUrls(
                        toListenOn(in.flag("listen-client-urls", "URLs to listen on for clients."), now.listenUrls()))
                .withAdvertiseUrls(in.flag("advertise-client-urls", "Client URLs to publish in the member list.")
                        .urls(now.advertiseUrls()))
                .withMetricsUrls(toListenOn(
                        in.flag(
                                "listen-metrics-urls",
                                "Further URLs to listen on, for metrics and health checks only."),
                        now.metricsUrls()))
                .withHttpSettings(http(in, now.httpSettings()))
                .withConcurrentStreamsMax(concurrentStreams(in, now.concurrentStreamsMax()))
                .withKeepAlive(keepAlive(in, now.keepAlive()));
        if (in.get("listen-client-http-urls").isGiven()) {
            ConfigRules.checkClientPorts(clients, true);
        }
        return clients;
    }

    private static HttpSettings http(Declarations in, HttpSettings now) {
        return new HttpSettings(
                toListenOn(
                        in.flag(
                                "listen-client-http-urls",
                                "URLs to listen on for HTTP. The client URLs then serve only gRPC."),
                        now.urls()),
                in.flag("cors", "Origins whose web pages may send requests; `*` for all.")
                        .set(Setting.Type.ORIGINS, now.origins()),
                in.flag("host-whitelist", "Host names that HTTP requests without TLS may be addressed to; `*` for all.")
                        .set(Setting.Type.STRING, now.hosts()),
                in.flag("enable-grpc-gateway", "Serve the v3 API as JSON over HTTP.")
                        .bool(now.gateway()),
                in.flag("enable-v2", "Serve the v2 API, on the keys of the v3 store.")
                        .bool(now.v2()),
                in.flag(
                                "enable-console",
                                "Serve the web console at `/console`. It needs the JSON gateway. Off by default under the name `etcd` and in an embedded member.")
                        .own()
                        .bool(now.console()));
    }

    /** Declares the limit of streams, for the member and the gRPC proxy. */
    public static long concurrentStreams(Declarations in, long now) {
        return in.flag("max-concurrent-streams", "Maximum number of streams of a client connection.")
                .unsigned32(now);
    }

    /** Declares the pings on client connections, for the member and the gRPC proxy. */
    public static KeepAlive keepAlive(Declarations in, KeepAlive now) {
        return new KeepAlive(
                in.flag("grpc-keepalive-min-time", "Close the connection of a client that pings more often.")
                        .duration(now.clientIntervalMin()),
                in.flag("grpc-keepalive-interval", "Idle time after which a client is pinged; 0 for never.")
                        .duration(now.interval()),
                in.flag("grpc-keepalive-timeout", "Time that a client has to respond to a ping.")
                        .duration(now.timeout()));
    }

    static PeerConfig peers(Declarations in, PeerConfig now, Map<String, Boolean> gates) {
        in.group("Peers and sockets");
        PeerConfig peers = now.withListenUrls(toListenOn(
                        in.flag("listen-peer-urls", "URLs to listen on for other members."), now.listenUrls()))
                .withAdvertiseUrls(in.flag("initial-advertise-peer-urls", "URLs at which other members reach this one.")
                        .urls(now.advertiseUrls()))
                .withTransport(in.flag(
                                "peer-transport",
                                "Protocol between members, the same for all: `http`, which is that of etcd, or `grpc`.")
                        .own()
                        .text(now.transport()));
        String local = now.sockets().localAddress();
        if (!FeatureGate.SET_MEMBER_LOCAL_ADDR.isEnabled(gates, !local.isEmpty())) {
            local = "";
        } else if (local.isEmpty()) {
            local = localAddress(in, peers.advertiseUrls());
        }
        return peers.withSockets(sockets(in, now.sockets(), local));
    }

    private static SocketConfig sockets(Declarations in, SocketConfig now, String localAddress) {
        in.flag("socket-reuse-address", "Ports can always be opened again right after a stop.")
                .withKey("socket-options.reuse-address")
                .without(Setting.Effect.BUILT_IN)
                .bool(false);
        return new SocketConfig(
                in.flag("socket-reuse-port", "Let other processes listen on the same client and peer ports.")
                        .withKey("socket-options.reuse-port")
                        .bool(now.reusePort()),
                in.flag("raft-read-timeout", "Close a connection to another member after this time without data.")
                        .withoutKey()
                        .duration(now.readTimeout()),
                in.flag("raft-write-timeout", "Close a connection to another member if a write stalls for this time.")
                        .withoutKey()
                        .duration(now.writeTimeout()),
                localAddress);
    }

    /** Refuses host names, as etcd does. A program may still put them into a configuration. */
    private static List<String> toListenOn(Setting setting, List<String> now) {
        List<String> urls = setting.urls(now);
        for (String text : setting.isGiven() ? urls : List.<String>of()) {
            MemberUrl url = MemberUrl.parse(text);
            boolean bindable = url.isUnix() || url.host().equals("localhost") || IpAddresses.isIpAddress(url.host());
            refuseIf(!bindable, "expected IP in URL for binding (" + url + ")");
        }
        return urls;
    }

    /**
     * Returns the first IP address of the advertised peer URLs that other members can use; empty if all are names or
     * local addresses. Source: etcd v3.7.1, {@code InferLocalAddr} in {@code embed/config.go}.
     */
    private static String localAddress(Declarations in, List<String> urls) {
        for (String url : urls) {
            String host = MemberUrl.parse(url).host();
            if (IpAddresses.isIpAddress(host) && isOnNetwork(host)) {
                return host;
            }
        }
        in.warn("unable to set a member local address due to lack of suitable local addresses"
                + " in --initial-advertise-peer-urls");
        return "";
    }

    private static boolean isOnNetwork(String address) {
        try {
            InetAddress parsed = InetAddress.getByName(address);
            return !parsed.isLoopbackAddress() && !parsed.isAnyLocalAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("not an IP address: " + address, e);
        }
    }
}
