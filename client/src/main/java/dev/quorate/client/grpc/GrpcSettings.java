/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import java.time.Duration;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.apiguardian.api.API;

/**
 * Settings of a {@link GrpcChannel}. An endpoint without a scheme uses TLS if there is a key or trust manager.
 *
 * @param keys certificates of the client; empty for none
 * @param trust checks the certificates of servers; empty for the authorities of the platform
 * @param connectTimeout limit of one attempt to connect; zero for none
 * @param pings how a dead connection is noticed
 * @param sendBytesMax maximum size of a request
 * @param receiveBytesMax maximum size of a response
 */
@API(status = API.Status.INTERNAL)
public record GrpcSettings(
        List<KeyManager> keys,
        List<TrustManager> trust,
        Duration connectTimeout,
        Pings pings,
        int sendBytesMax,
        int receiveBytesMax) {
    /** No certificates, and the size limits of etcd's client. */
    public static final GrpcSettings DEFAULTS = new GrpcSettings(
            List.of(),
            List.of(),
            Duration.ofSeconds(20),
            new Pings(Duration.ofSeconds(10), Duration.ofSeconds(10), false),
            2 << 20,
            Integer.MAX_VALUE);

    /**
     * Keep-alive of HTTP/2.
     *
     * @param after silence after which the server is pinged; zero for never. grpc-java waits at least 10 seconds
     * @param timeout time that the server has to respond; zero for grpc-java's default
     * @param withoutCalls whether to ping also while there are no calls, which etcd does not accept
     */
    public record Pings(Duration after, Duration timeout, boolean withoutCalls) {}
}
