/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.discovery;

import java.time.Duration;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Source of the members of a new cluster. At most one of {@code url}, {@code endpoints} and {@code domain} is set.
 * Immutable.
 *
 * @param url URL of a registry with the v2 protocol; empty for none
 * @param proxy HTTP proxy for the URL; empty for none
 * @param endpoints addresses of a discovery service with the v3 protocol; empty for none
 * @param token registry in the service with the v3 protocol
 * @param client connections to the endpoints
 * @param domain DNS domain with SRV records; empty for none
 * @param service suffix of the service name in the records; empty for none
 */
@API(status = API.Status.STABLE)
public record DiscoverySettings(
        String url,
        String proxy,
        List<String> endpoints,
        String token,
        ClientSettings client,
        String domain,
        String service) {
    /** No discovery. */
    public static final DiscoverySettings NONE =
            new DiscoverySettings("", "", List.of(), "", ClientSettings.DEFAULTS, "", "");

    /** Copies the list. */
    public DiscoverySettings {
        endpoints = List.copyOf(endpoints);
    }

    /**
     * Returns whether the member registers itself with a discovery service.
     *
     * @return true if there is a URL or an endpoint
     */
    public boolean hasRegistry() {
        return !url.isEmpty() || !endpoints.isEmpty();
    }

    /**
     * Returns the text that takes the place of {@code --initial-cluster-token}, so that members of different registries
     * have different ids.
     *
     * @return the URL or the token
     */
    public String clusterToken() {
        return url.isEmpty() ? token : url;
    }

    /** Omits the password, which must not be logged. */
    @Override
    public String toString() {
        return "DiscoverySettings[url=" + url + ", endpoints=" + endpoints + ", token=" + token + ", domain=" + domain
                + "]";
    }

    /**
     * Connections to a discovery service with the v3 protocol.
     *
     * @param dialTimeout time limit of connecting
     * @param requestTimeout time limit of a request
     * @param keepAliveTime idle time after which the client pings the server
     * @param keepAliveTimeout timeout of that ping
     * @param user name of the user, or {@code name:password}; empty for none
     * @param password its password; empty for none
     */
    public record ClientSettings(
            Duration dialTimeout,
            Duration requestTimeout,
            Duration keepAliveTime,
            Duration keepAliveTimeout,
            Certificates tls,
            String user,
            String password) {
        /** Defaults of etcd. */
        public static final ClientSettings DEFAULTS = new ClientSettings(
                Duration.ofSeconds(2),
                Duration.ofSeconds(5),
                Duration.ofSeconds(2),
                Duration.ofSeconds(6),
                Certificates.NONE,
                "",
                "");

        /** Omits the password, which must not be logged. */
        @Override
        public String toString() {
            return "ClientSettings[tls=" + tls + "]";
        }
    }

    /**
     * Paths of PEM files. An empty path means that the file is not configured.
     *
     * @param cert certificate of the client
     * @param key its private key
     * @param authorities trusted authorities; those of the platform if empty
     * @param insecure whether endpoints without a scheme are reached without TLS
     * @param skipVerify whether the certificate of the server is not verified
     */
    public record Certificates(String cert, String key, String authorities, boolean insecure, boolean skipVerify) {
        /** No TLS. */
        public static final Certificates NONE = new Certificates("", "", "", true, false);
    }
}
