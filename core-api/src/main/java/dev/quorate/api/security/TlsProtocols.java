/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Versions and cipher suites of TLS. Immutable.
 *
 * <p>As in Go, the suites of TLS 1.3 cannot be selected, and a list of suites applies to TLS 1.2 only.
 *
 * <p>Source: etcd v3.7.1, {@code client/pkg/tlsutil}; Go 1.26, {@code crypto/tls/cipher_suites.go}.
 *
 * @param versions enabled versions as the JDK names them: {@code TLSv1.3}, {@code TLSv1.2} or both, newest first
 * @param cipherSuites enabled suites of these versions as the JDK names them, in the order of preference. A TLS library
 *     may lack some of them
 */
@API(status = API.Status.STABLE)
public record TlsProtocols(List<String> versions, List<String> cipherSuites) {
    private static final String TLS_1_2 = "TLSv1.2";
    private static final String TLS_1_3 = "TLSv1.3";

    private static final List<String> SUITES_OF_TLS_1_3 =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    private static final List<String> DEFAULT_SUITES = List.of(
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA");

    /** Suites that Go supports but does not enable. */
    private static final Set<String> OLD_SUITES = Set.of(
            "TLS_RSA_WITH_RC4_128_SHA",
            "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
            "TLS_RSA_WITH_AES_128_CBC_SHA",
            "TLS_RSA_WITH_AES_256_CBC_SHA",
            "TLS_RSA_WITH_AES_128_CBC_SHA256",
            "TLS_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256");

    /** Defaults of etcd. */
    public static final TlsProtocols DEFAULTS = of("TLS1.2", "", List.of());

    /** Copies the lists. */
    public TlsProtocols {
        versions = List.copyOf(versions);
        cipherSuites = List.copyOf(cipherSuites);
    }

    /**
     * Reads the settings of etcd.
     *
     * @param versionMin {@code TLS1.2}, {@code TLS1.3} or empty for the default
     * @param versionMax the same
     * @param suites names of Go; empty for its defaults
     * @throws IllegalArgumentException if a value is unknown or if the settings exclude each other; with the message of
     *     etcd
     */
    public static TlsProtocols of(String versionMin, String versionMax, List<String> suites) {
        String lowest = versionMin.isEmpty() ? TLS_1_2 : version(versionMin);
        String highest = versionMax.isEmpty() ? TLS_1_3 : version(versionMax);
        if (lowest.compareTo(highest) > 0) {
            throw new IllegalArgumentException(
                    "min version (" + versionMin + ") is greater than max version (" + versionMax + ")");
        }
        if (lowest.equals(TLS_1_3) && !suites.isEmpty()) {
            throw new IllegalArgumentException("cipher suites cannot be configured when only TLS1.3 is enabled");
        }
        List<String> versions = new ArrayList<>();
        List<String> enabled = new ArrayList<>();
        if (highest.equals(TLS_1_3)) {
            versions.add(TLS_1_3);
            enabled.addAll(SUITES_OF_TLS_1_3);
        }
        List<String> selected = suites.stream().map(TlsProtocols::suite).toList();
        if (lowest.equals(TLS_1_2)) {
            versions.add(TLS_1_2);
            (selected.isEmpty() ? DEFAULT_SUITES : selected)
                    .stream()
                            .filter(suite -> !SUITES_OF_TLS_1_3.contains(suite))
                            .forEach(enabled::add);
        }
        return new TlsProtocols(versions, enabled);
    }

    private static String version(String name) {
        return switch (name) {
            case "TLS1.2" -> TLS_1_2;
            case "TLS1.3" -> TLS_1_3;
            default ->
                throw new IllegalArgumentException(
                        "unexpected TLS version \"" + name + "\" (must be one of: TLS1.2, TLS1.3)");
        };
    }

    /** Returns the JDK's name of a suite. It differs from Go's only for suites that are older than TLS. */
    private static String suite(String name) {
        String full = name.endsWith("_CHACHA20_POLY1305") ? name + "_SHA256" : name;
        if (SUITES_OF_TLS_1_3.contains(full) || DEFAULT_SUITES.contains(full)) {
            return full;
        }
        if (!OLD_SUITES.contains(name)) {
            throw new IllegalArgumentException("unexpected TLS cipher suite \"" + name + "\"");
        }
        boolean older = name.equals("TLS_RSA_WITH_RC4_128_SHA") || name.equals("TLS_RSA_WITH_3DES_EDE_CBC_SHA");
        return older ? name.replaceFirst("TLS", "SSL") : name;
    }
}
