/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Requirements for the certificates of remote parties, in addition to the signature of a trusted authority. Immutable.
 *
 * @param clientsRequired whether clients must present a certificate; implied by {@link TlsFiles#trustedCaFile}
 * @param commonNames if not empty, a certificate must have one of these common names. Applies to accepted and to
 *     outgoing connections, as in etcd
 * @param hosts if not empty, a certificate must be valid for one of these host names or IP addresses. Applies like
 *     {@code commonNames}, and cannot be combined with them
 * @param clientAddress whether the subject alternative names of a client certificate, if any, must include the address
 *     of the client. The transport must set that address as peer host of the {@link javax.net.ssl.SSLEngine}, and must
 *     run the tasks of the engine on a thread that may block
 * @param serverName host name for which the certificates of servers must be valid; empty for the host of their URL
 */
@API(status = API.Status.STABLE)
public record CertificateRules(
        boolean clientsRequired,
        List<String> commonNames,
        List<String> hosts,
        boolean clientAddress,
        String serverName) {
    /** No requirements. */
    public static final CertificateRules NONE = new CertificateRules(false, List.of(), List.of(), false);

    /**
     * Creates rules under which the certificates of servers must be valid for the host of their URL.
     *
     * @param clientsRequired whether clients must present a certificate
     * @param commonNames allowed common names; empty to allow all
     * @param hosts allowed host names and IP addresses; empty to allow all
     * @param clientAddress whether the subject alternative names of a client certificate must include its address
     */
    public CertificateRules(
            boolean clientsRequired, List<String> commonNames, List<String> hosts, boolean clientAddress) {
        this(clientsRequired, commonNames, hosts, clientAddress, "");
    }

    /** Copies the lists. */
    public CertificateRules {
        commonNames = List.copyOf(commonNames);
        hosts = List.copyOf(hosts);
    }

    /**
     * Returns a copy with another value of {@link #clientAddress}.
     *
     * @param value whether the subject alternative names of a client certificate must include the address of the client
     */
    public CertificateRules withClientAddress(boolean value) {
        return new CertificateRules(clientsRequired, commonNames, hosts, value, serverName);
    }

    /**
     * Returns a copy with another value of {@link #serverName}.
     *
     * @param value host name for which the certificates of servers must be valid; empty for the host of their URL
     */
    public CertificateRules withServerName(String value) {
        return new CertificateRules(clientsRequired, commonNames, hosts, clientAddress, value);
    }
}
