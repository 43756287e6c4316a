/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * Loads and creates certificates. Found by {@link java.util.ServiceLoader}. Thread-safe. Methods block on disk access.
 */
@API(status = API.Status.STABLE)
public interface TlsProvider {
    /**
     * Loads certificates and keys. Changes of their files apply to later connections.
     *
     * @param settings files and rules
     * @return credentials for connections
     * @throws IOException if a file is missing or malformed, if key and certificate do not match, or if settings
     *     exclude each other. The message is meant for operators and has the text of etcd
     */
    Tls load(TlsSettings settings) throws IOException;

    /**
     * Loads the credentials of a client. Unlike a server, a client need not have a certificate.
     *
     * @param settings files and rules; the certificates of servers are not verified if they are {@code selfSigned}
     * @return credentials for outgoing connections
     * @throws IOException as for {@link #load(TlsSettings)}
     */
    default Tls.Credentials loadClient(TlsSettings settings) throws IOException {
        return load(settings).client();
    }

    /**
     * Follows the files of credentials that this provider has loaded, and reports their expiry in the log and as
     * metrics, until the result is closed. Does nothing unless overridden.
     *
     * @param uses the credentials, by the name of their use
     * @param peerHosts the peer certificate must be valid for one of these, unless there are none
     * @param problems receives a source of the current problems
     */
    @API(status = API.Status.INTERNAL)
    default AutoCloseable monitor(
            Map<String, List<Tls.Credentials>> uses,
            Set<String> peerHosts,
            Metrics metrics,
            Clock clock,
            FaultHandler faults,
            Consumer<Supplier<List<Problem>>> problems) {
        return () -> {};
    }

    /**
     * Creates a self-signed certificate, unless the directory already contains one.
     *
     * @param folder directory for {@code cert.pem} and {@code key.pem}; created if it does not exist
     * @param hosts host names and IP addresses of the certificate; an empty one stands for {@code localhost}
     * @param years validity in years, at least 1
     * @param nowMillis start of the validity, in milliseconds since 1970-01-01 UTC
     * @throws IOException if the files cannot be written
     */
    TlsFiles selfSigned(Path folder, List<String> hosts, int years, long nowMillis) throws IOException;
}
