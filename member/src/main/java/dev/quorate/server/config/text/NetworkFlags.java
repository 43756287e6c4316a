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
import java.util.Set;
import org.apiguardian.api.API;

/** Declares the settings of ports and connections. */
@API(status = API.Status.INTERNAL)
public final class NetworkFlags {
    private NetworkFlags() {}

    static ClientConfig clients(Declarations in, ClientConfig now) {
        in.group("Clients");
        ClientConfig clients = now.withListenUrls(toListenOn(
                        in.flag("listen-client-urls", "URLs to listen on for client traffic."), now.listenUrls()))
                .withAdvertiseUrls(in.flag("advertise-client-urls", "Client URLs to publish in the member list.")
                        .urls(now.advertiseUrls()))
                .withMetricsUrls(toListenOn(
                        in.flag(
                                "listen-metrics-urls",
                                "Additional URLs to listen on, which serve only metrics and health checks."),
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
                                "Separate URLs to listen on for HTTP requests. If this is set, `--listen-client-urls` serves only gRPC."),
                        now.urls()),
                origins(in, now.origins()),
                hosts(in, now.hosts()),
                in.flag("enable-grpc-gateway", "Serve the v3 API as JSON over HTTP.")
                        .bool(now.gateway()),
                in.flag("enable-v2", "Serve etcd's v2 API. v2 and v3 clients share the same keys.")
                        .bool(now.v2()),
                in.flag(
                                "enable-console",
                                "Serve the web console at `/console`. Requires `--enable-grpc-gateway`. Off by default if the server is started as `compat/etcd`, and in an embedded member.")
                        .own()
                        .bool(now.console()));
    }

    /** Declares the accepted web pages, for the member and the gRPC proxy. */
    public static Set<String> origins(Declarations in, Set<String> now) {
        return in.flag(
                        "cors",
                        "Origins of other web pages that may send requests (CORS), such as `https://app.example.com:443`; `*` allows all.")
                .set(Setting.Type.ORIGINS, now);
    }

    /** Declares the accepted host names, for the member and the gRPC proxy. */
    public static Set<String> hosts(Declarations in, Set<String> now) {
        return in.flag(
                        "host-whitelist",
                        "Host names to accept in the `Host` header of HTTP requests without TLS; `*` allows all. By default, requests from web pages and requests to a port on loopback must name an IP address, `localhost` or an advertised host.")
                .set(Setting.Type.STRING, now);
    }

    /** Declares the limit of streams, for the member and the gRPC proxy. */
    public static long concurrentStreams(Declarations in, long now) {
        return in.flag("max-concurrent-streams", "Maximum number of concurrent streams per client connection.")
                .unsigned32(now);
    }

    /** Declares the pings on client connections, for the member and the gRPC proxy. */
    public static KeepAlive keepAlive(Declarations in, KeepAlive now) {
        return new KeepAlive(
                in.flag(
                                "grpc-keepalive-min-time",
                                "Minimum interval between a client's keepalive pings. A client that pings more often is disconnected.")
                        .duration(now.clientIntervalMin()),
                in.flag(
                                "grpc-keepalive-interval",
                                "Idle time before a keepalive ping is sent to a client; 0 disables these pings.")
                        .duration(now.interval()),
                in.flag("grpc-keepalive-timeout", "Timeout for a keepalive ping to a client.")
                        .duration(now.timeout()));
    }

    static PeerConfig peers(Declarations in, PeerConfig now, Map<String, Boolean> gates) {
        in.group("Peers and sockets");
        PeerConfig peers = now.withListenUrls(toListenOn(
                        in.flag("listen-peer-urls", "URLs to listen on for peer traffic from other members."),
                        now.listenUrls()))
                .withAdvertiseUrls(
                        in.flag("initial-advertise-peer-urls", "Peer URLs that other members use to reach this member.")
                                .urls(now.advertiseUrls()))
                .withTransport(in.flag(
                                "peer-transport",
                                "Peer protocol: `http` (compatible with etcd) or `grpc`. All members must use the same one.")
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
        in.flag("socket-reuse-address", "Ports can always be reused immediately after a shutdown.")
                .withKey("socket-options.reuse-address")
                .without(Setting.Effect.BUILT_IN)
                .bool(false);
        return new SocketConfig(
                in.flag("socket-reuse-port", "Let other processes listen on the same client and peer ports.")
                        .withKey("socket-options.reuse-port")
                        .bool(now.reusePort()),
                in.flag(
                                "raft-read-timeout",
                                "Close a Raft message stream if no data arrives for this long; at least 5s.")
                        .withoutKey()
                        .duration(now.readTimeout()),
                in.flag(
                                "raft-write-timeout",
                                "Close a Raft message stream over HTTP if its peer neither reads nor sends for this long; at least 5s.")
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
