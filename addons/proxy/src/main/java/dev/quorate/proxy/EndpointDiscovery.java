/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy;

import dev.quorate.api.discovery.ClusterDiscovery;
import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.logging.Logs;
import dev.quorate.proxy.tcp.Dialer;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Endpoints of the members from DNS.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdmain/util.go}, {@code client/pkg/transport/tls.go}.
 *
 * @param discovery reads the records
 * @param tls reads certificates
 */
@API(status = API.Status.INTERNAL)
public record EndpointDiscovery(ClusterDiscovery discovery, TlsProvider tls) {
    private static final Logger LOG = Logs.of(EndpointDiscovery.class);
    private static final int SECONDS_MAX = 5;

    /**
     * Reads the endpoints of a domain.
     *
     * @param domain domain with SRV records
     * @param service suffix of the service name in the records; empty for none
     * @param insecure whether to return endpoints that were not verified
     * @param caFile authorities of the members; empty for those of the platform
     * @return the endpoints; unless {@code insecure}, only those with a certificate for the domain
     * @throws IOException if there are no records, or if the authorities cannot be read
     */
    public List<ServiceEndpoint> find(String domain, String service, boolean insecure, String caFile)
            throws IOException {
        List<ServiceEndpoint> found = discovery.clientEndpoints(domain, service);
        log("discovered cluster from SRV", domain, found);
        if (insecure) {
            return found;
        }
        log("validating discovered SRV endpoints", domain, found);
        Tls.Credentials credentials = tls.loadClient(new TlsSettings(
                new TlsFiles("", "", "", "", caFile, ""), CertificateRules.NONE, TlsProtocols.DEFAULTS, false));
        List<String> problems = new ArrayList<>();
        List<ServiceEndpoint> valid = new ArrayList<>();
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
                1, new DefaultThreadFactory("quorate-discovery", true), NioIoHandler.newFactory());
        for (ServiceEndpoint endpoint : found) {
            String problem = endpoint.scheme().equals("https")
                    ? handshake(endpoint, domain, credentials, loop)
                    : "\"" + endpoint.url() + "\" is insecure";
            if (problem.isEmpty()) {
                valid.add(endpoint);
            } else {
                problems.add(problem);
            }
        }
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        if (problems.isEmpty()) {
            log("using validated discovered SRV endpoints", domain, valid);
        } else {
            LOG.atWarn()
                    .addKeyValue("srv-server", domain)
                    .addKeyValue(
                            "endpoints",
                            valid.stream().map(ServiceEndpoint::url).toList())
                    .addKeyValue("error", String.join(",", problems))
                    .log("failed to validate discovered endpoints");
        }
        return valid;
    }

    private static void log(String message, String domain, List<ServiceEndpoint> endpoints) {
        LOG.atInfo()
                .addKeyValue("srv-server", domain)
                .addKeyValue(
                        "endpoints",
                        endpoints.stream().map(ServiceEndpoint::url).toList())
                .log(message);
    }

    /** Checks that an endpoint has a certificate for the domain. Returns the problem, or an empty text. */
    private static String handshake(
            ServiceEndpoint endpoint, String domain, Tls.Credentials credentials, EventLoopGroup loop) {
        SSLEngine engine = credentials.newContext().createSSLEngine(domain, endpoint.port());
        engine.setUseClientMode(true);
        SslHandler handler = new SslHandler(engine);
        Promise<Channel> outcome = loop.next().newPromise();
        new Dialer(Duration.ofSeconds(SECONDS_MAX))
                .connect(endpoint.host(), endpoint.port(), loop.next())
                .addListener((Future<Channel> connected) -> {
                    if (connected.isSuccess()) {
                        connected.getNow().pipeline().addLast(handler);
                        connected.getNow().config().setAutoRead(true);
                        handler.handshakeFuture().addListener((Future<Channel> done) -> finish(done, outcome));
                    } else {
                        outcome.setFailure(connected.cause());
                    }
                });
        outcome.awaitUninterruptibly(2 * SECONDS_MAX, TimeUnit.SECONDS);
        Throwable failure = outcome.cause();
        return outcome.isSuccess()
                ? ""
                : "\"" + endpoint.url() + "\" failed to dial (" + (failure == null ? "timeout" : failure.getMessage())
                        + ")";
    }

    private static void finish(Future<Channel> handshake, Promise<Channel> outcome) {
        if (handshake.isSuccess()) {
            handshake.getNow().close();
            outcome.setSuccess(handshake.getNow());
        } else {
            outcome.setFailure(handshake.cause());
        }
    }
}
