/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * Hosts that a certificate is valid for: its subject alternative names. The common name is ignored.
 *
 * <p>Source: Go 1.25, {@code crypto/x509/verify.go}, {@code VerifyHostname}; etcd v3.7.1,
 * {@code client/pkg/transport/listener_tls.go}, {@code checkCertSAN}.
 *
 * @param names host names; the first label may be {@code *}
 * @param addresses IP addresses
 */
@API(status = API.Status.INTERNAL)
public record CertificateHosts(List<String> names, List<InetAddress> addresses) {
    private static final int DNS_NAME = 2; // types of X509Certificate.getSubjectAlternativeNames
    private static final int IP_ADDRESS = 7;

    /** Looks up names and addresses. May block. */
    @API(status = API.Status.INTERNAL)
    public interface Resolver {
        /** Returns whether a name of an address is accepted: a reverse lookup's, or a candidate that resolves to it. */
        boolean hasName(InetAddress address, List<String> candidates, Predicate<String> accepted)
                throws CertificateException;
    }

    public static CertificateHosts of(X509Certificate certificate) throws CertificateException {
        List<String> names = new ArrayList<>();
        List<InetAddress> addresses = new ArrayList<>();
        var alternatives = certificate.getSubjectAlternativeNames();
        for (List<?> alternative : alternatives == null ? List.<List<?>>of() : alternatives) {
            if (alternative.get(0).equals(DNS_NAME)) {
                names.add(alternative.get(1).toString());
            } else if (alternative.get(0).equals(IP_ADDRESS)) {
                addresses.add(literal(alternative.get(1).toString()));
            }
        }
        return new CertificateHosts(names, addresses);
    }

    /** Returns whether a host is written as an IP address. */
    public static boolean isAddress(String host) {
        return host.contains(":") || host.matches("[0-9.]+");
    }

    /** Parses an IP address without a DNS lookup. */
    private static InetAddress literal(String address) throws CertificateException {
        if (!isAddress(address)) {
            throw new CertificateException(address + " is not an IP address");
        }
        try {
            return InetAddress.getByName(address);
        } catch (UnknownHostException e) {
            throw new CertificateException(address + " is not an IP address", e);
        }
    }

    /**
     * Checks the certificate of a server.
     *
     * @param host the host that the client connected to
     * @throws CertificateException if the certificate is valid only for other hosts
     */
    public void checkServer(String host) throws CertificateException {
        if (isAddress(host)) {
            if (!addresses.contains(literal(host))) {
                throw new CertificateException("x509: certificate is valid for " + addressList() + ", not " + host);
            }
        } else if (names.stream().noneMatch(name -> matches(name, host))) {
            throw new CertificateException(
                    names.isEmpty()
                            ? "x509: certificate is not valid for any names, but wanted to match " + host
                            : "x509: certificate is valid for " + String.join(", ", names) + ", not " + host);
        }
    }

    /** Returns whether the certificate is valid for a host name or IP address. */
    public boolean includes(String host) {
        try {
            checkServer(host);
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    private String addressList() {
        return addresses.stream().map(InetAddress::getHostAddress).collect(Collectors.joining(", "));
    }

    private static boolean matches(String pattern, String host) {
        String wanted = host.toLowerCase(Locale.ROOT).replaceAll("\\.$", "");
        String name = pattern.toLowerCase(Locale.ROOT);
        int firstDot = wanted.indexOf('.');
        return name.equals(wanted) || (firstDot > 0 && name.equals("*" + wanted.substring(firstDot)));
    }

    /**
     * Checks the certificate of a client. It must be valid for the address of the client or for a name of that address.
     * A certificate without hosts is valid for all clients.
     *
     * @param host the IP address of the client
     * @param resolver looks up names
     * @throws CertificateException if the certificate is valid only for other hosts
     */
    public void checkClient(String host, Resolver resolver) throws CertificateException {
        InetAddress address = literal(host);
        if ((names.isEmpty() && addresses.isEmpty()) || addresses.contains(address)) {
            return;
        }
        if (names.isEmpty()) {
            throw new CertificateException("x509: certificate is valid for " + addressList() + ", not " + host);
        }
        List<String> exact =
                names.stream().filter(name -> !name.startsWith("*.")).toList();
        Predicate<String> accepted = found -> exact.contains(found)
                || names.stream().anyMatch(name -> name.startsWith("*.") && found.endsWith(name.substring(1)));
        if (!resolver.hasName(address, exact, accepted)) {
            throw new CertificateException("tls: \"" + host + "\" does not match any of DNSNames " + names);
        }
    }
}
