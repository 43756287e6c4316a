/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.transport.KeepAlive;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Client URLs and limits of client connections. Immutable.
 *
 * @param listenUrls URLs to listen on for clients; port 0 lets the system choose; no client port if empty
 * @param advertiseUrls client URLs to publish in the cluster; the listen URLs if empty
 * @param httpSettings settings of HTTP on the client ports
 * @param metricsUrls URLs to listen on for metrics and health checks only, which work before the member has joined its
 *     cluster
 * @param tls certificates for {@code https} URLs
 * @param concurrentStreamsMax maximum number of streams of a client connection
 * @param keepAlive pings on client connections
 */
@API(status = API.Status.STABLE)
public record ClientConfig(
        List<String> listenUrls,
        List<String> advertiseUrls,
        HttpSettings httpSettings,
        List<String> metricsUrls,
        TlsConfig tls,
        long concurrentStreamsMax,
        KeepAlive keepAlive) {
    /** Defaults of etcd, without a URL to listen on. */
    public static final ClientConfig DEFAULTS = new ClientConfig(
            List.of(), List.of(), HttpSettings.DEFAULTS, List.of(), TlsConfig.NONE, 0xFFFF_FFFFL, KeepAlive.DEFAULTS);

    /** Copies the lists. */
    public ClientConfig {
        listenUrls = List.copyOf(listenUrls);
        advertiseUrls = List.copyOf(advertiseUrls);
        metricsUrls = List.copyOf(metricsUrls);
    }

    /**
     * Returns a copy with another value of {@link #listenUrls}.
     *
     * @param value URLs to listen on for clients; port 0 lets the system choose; no client port if empty
     */
    public ClientConfig withListenUrls(List<String> value) {
        return new ClientConfig(value, advertiseUrls, httpSettings, metricsUrls, tls, concurrentStreamsMax, keepAlive);
    }

    /**
     * Returns a copy with another value of {@link #advertiseUrls}.
     *
     * @param value client URLs to publish in the cluster; the listen URLs if empty
     */
    public ClientConfig withAdvertiseUrls(List<String> value) {
        return new ClientConfig(listenUrls, value, httpSettings, metricsUrls, tls, concurrentStreamsMax, keepAlive);
    }

    /**
     * Returns a copy with another value of {@link #httpSettings}.
     *
     * @param value settings of HTTP on the client ports
     */
    public ClientConfig withHttpSettings(HttpSettings value) {
        return new ClientConfig(listenUrls, advertiseUrls, value, metricsUrls, tls, concurrentStreamsMax, keepAlive);
    }

    /**
     * Returns a copy with another value of {@link #metricsUrls}.
     *
     * @param value URLs to listen on for metrics and health checks
     */
    public ClientConfig withMetricsUrls(List<String> value) {
        return new ClientConfig(listenUrls, advertiseUrls, httpSettings, value, tls, concurrentStreamsMax, keepAlive);
    }

    /**
     * Returns a copy with another value of {@link #tls}.
     *
     * @param value certificates for {@code https} URLs
     */
    public ClientConfig withTls(TlsConfig value) {
        return new ClientConfig(
                listenUrls, advertiseUrls, httpSettings, metricsUrls, value, concurrentStreamsMax, keepAlive);
    }

    /**
     * Returns a copy with another value of {@link #concurrentStreamsMax}.
     *
     * @param value maximum number of streams of a client connection
     */
    public ClientConfig withConcurrentStreamsMax(long value) {
        return new ClientConfig(listenUrls, advertiseUrls, httpSettings, metricsUrls, tls, value, keepAlive);
    }

    /**
     * Returns a copy with another value of {@link #keepAlive}.
     *
     * @param value pings on client connections
     */
    public ClientConfig withKeepAlive(KeepAlive value) {
        return new ClientConfig(listenUrls, advertiseUrls, httpSettings, metricsUrls, tls, concurrentStreamsMax, value);
    }

    /**
     * Returns the client URLs to publish.
     *
     * @return the advertised URLs, or the listen URLs if there are none
     */
    public List<String> publishedUrls() {
        return advertiseUrls.isEmpty() ? listenUrls : advertiseUrls;
    }
}
