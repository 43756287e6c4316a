/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;

/**
 * TLS configuration of a peer transport.
 *
 * <p>Without client certificates, any client that reaches the peer port can act as a member: it only needs the cluster
 * id, which the port itself reports.
 *
 * <p>The transport requests a context for each connection, because a resumed session would skip the certificate check.
 * It sets the peer host of the {@link javax.net.ssl.SSLEngine} to the address of the client, or to the host that was
 * dialled. It runs the tasks of the engine outside of its event loop, because a certificate check may read files and
 * resolve host names.
 *
 * @param server creates contexts for accepted connections
 * @param client creates contexts for dialled connections
 * @param clientAuth whether clients must present a certificate
 * @param versions enabled versions of TLS, as the JDK names them
 * @param cipherSuites enabled cipher suites in the order of preference, as the JDK names them; those that the JDK does
 *     not support are ignored
 */
@API(status = API.Status.STABLE)
public record PeerTls(
        Supplier<SSLContext> server,
        Supplier<SSLContext> client,
        boolean clientAuth,
        List<String> versions,
        List<String> cipherSuites) {
    /** Copies the lists. */
    public PeerTls {
        versions = List.copyOf(versions);
        cipherSuites = List.copyOf(cipherSuites);
    }
}
