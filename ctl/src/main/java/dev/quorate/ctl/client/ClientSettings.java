/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import java.io.IOException;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;

/**
 * Settings of a client.
 *
 * @param endpoints addresses of the servers, such as {@code 127.0.0.1:2379} or {@code https://host:2379}
 * @param tls certificates
 * @param credentials user or token
 * @param dialTimeoutNanos time limit of the authentication, in nanoseconds
 * @param keepAliveNanos time without a message after which the client pings the server, in nanoseconds
 * @param keepAliveTimeoutNanos timeout of that ping, in nanoseconds
 * @param sizes limits of messages
 */
@API(status = API.Status.INTERNAL)
public record ClientSettings(
        List<String> endpoints,
        Certificates tls,
        Credentials credentials,
        long dialTimeoutNanos,
        long keepAliveNanos,
        long keepAliveTimeoutNanos,
        Sizes sizes) {

    /** Copies the endpoints. */
    public ClientSettings {
        endpoints = List.copyOf(endpoints);
    }

    /**
     * Returns a copy with a single endpoint.
     *
     * @param endpoint the endpoint
     * @return the copy
     */
    public ClientSettings withEndpoint(String endpoint) {
        return new ClientSettings(
                List.of(endpoint), tls, credentials, dialTimeoutNanos, keepAliveNanos, keepAliveTimeoutNanos, sizes);
    }

    /**
     * PEM files and other settings of TLS. An empty text means that the file is not configured.
     *
     * @param cert certificate of the client
     * @param key private key of the certificate
     * @param authorities trusted certificate authorities; if empty, those of the platform
     * @param serverName name that the certificate of the server must have; if empty, that of the endpoint
     * @param insecure whether endpoints without a scheme are reached without TLS if no file is configured
     * @param skipVerify whether the certificate of the server is accepted without verification
     */
    public record Certificates(
            String cert, String key, String authorities, String serverName, boolean insecure, boolean skipVerify) {
        /** No TLS, unless the endpoint requires it. */
        public static final Certificates NONE = new Certificates("", "", "", "", true, false);

        /**
         * Returns whether endpoints without a scheme are reached over TLS.
         *
         * @return true if TLS is configured
         */
        public boolean isConfigured() {
            return !insecure
                    || skipVerify
                    || !cert.isEmpty()
                    || !key.isEmpty()
                    || !authorities.isEmpty()
                    || !serverName.isEmpty();
        }

        /**
         * Reads the files, for connections that are not those of gRPC.
         *
         * @throws IOException if a file is missing or malformed
         */
        public SSLContext context() throws IOException {
            return ClientTls.load(this).context();
        }
    }

    /**
     * Identity of the client.
     *
     * @param user user name; may be empty
     * @param password password; may be empty
     * @param token signed token that replaces user and password; may be empty
     */
    public record Credentials(String user, String password, String token) {
        /** No identity. */
        public static final Credentials NONE = new Credentials("", "", "");

        /** Omits password and token. */
        @Override
        public String toString() {
            return "Credentials[user=" + user + "]";
        }
    }

    /**
     * Limits of messages in bytes.
     *
     * @param sendMax largest request
     * @param receiveMax largest response
     */
    public record Sizes(int sendMax, int receiveMax) {
        /** The limits of etcd's client. */
        public static final Sizes DEFAULT = new Sizes(2 * 1024 * 1024, Integer.MAX_VALUE - 16);
    }
}
