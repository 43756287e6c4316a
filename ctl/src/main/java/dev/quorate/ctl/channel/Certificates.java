/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import java.io.IOException;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;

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
@API(status = API.Status.INTERNAL)
public record Certificates(
        String cert, String key, String authorities, String serverName, boolean insecure, boolean skipVerify) {
    /** No TLS, unless the endpoint requires it. */
    public static final Certificates NONE = new Certificates("", "", "", "", true, false);

    /** Returns whether endpoints without a scheme are reached over TLS. */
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
