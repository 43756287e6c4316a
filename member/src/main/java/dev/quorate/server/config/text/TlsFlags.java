/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.TlsConfig;
import java.util.List;

/** Declares the settings of TLS: some for both sides, and the same group for clients and for peers. */
final class TlsFlags {
    private final Declarations in;
    private final Setting versionMin;
    private final Setting versionMax;
    private final Setting suites;
    private final Setting years;
    private String section = "";

    TlsFlags(Declarations in) {
        this.in = in;
        in.group("TLS");
        versionMin = in.flag("tls-min-version", "Minimum TLS version: `TLS1.2` or `TLS1.3`.");
        versionMax = in.flag("tls-max-version", "Maximum TLS version: `TLS1.2` or `TLS1.3`.");
        suites = in.flag(
                "cipher-suites",
                "TLS 1.2 cipher suites to allow, named as in Go and etcd. If empty, a secure default list is used.");
        years = in.flag("self-signed-cert-validity", "Validity period of self-signed certificates, in years.");
    }

    TlsConfig ofClients(TlsConfig now) {
        in.group("TLS for clients");
        section = "client-transport-security.";
        return side(
                now,
                "",
                "client-crl-file",
                section + "allowed-cn",
                "client-cert-allowed-hostname",
                section + "skip-client-san-verification");
    }

    TlsConfig ofPeers(TlsConfig now) {
        in.group("TLS for peers");
        section = "peer-transport-security.";
        return side(
                now,
                "peer-",
                "peer-crl-file",
                "peer-cert-allowed-cn",
                "peer-cert-allowed-hostname",
                "peer-skip-client-san-verification");
    }

    /** Most flags are their key after a prefix. The last four arguments are the irregular names. */
    private TlsConfig side(TlsConfig now, String prefix, String crl, String names, String hosts, String skip) {
        TlsFiles files = now.settings().files();
        CertificateRules rules = now.settings().rules();
        boolean inUse = !files.isEmpty() || now.auto(); // if not, addresses are checked by default, as in the server
        return new TlsConfig(
                new TlsSettings(
                        new TlsFiles(
                                flag(prefix, "cert-file", "Server certificate file for the `https` URLs.")
                                        .text(files.certFile()),
                                flag(prefix, "key-file", "Private key file for the server certificate.")
                                        .text(files.keyFile()),
                                flag(
                                                prefix,
                                                "client-cert-file",
                                                "Client certificate file for the member's outgoing connections, in place of the server certificate.")
                                        .text(files.clientCertFile()),
                                flag(prefix, "client-key-file", "Private key file for the outgoing client certificate.")
                                        .text(files.clientKeyFile()),
                                flag(
                                                prefix,
                                                "trusted-ca-file",
                                                "Trusted CA bundle. If this is set, incoming connections must present a client certificate (mTLS).")
                                        .text(files.trustedCaFile()),
                                in.flag(crl, "Certificate revocation list (CRL) file.")
                                        .withoutKey()
                                        .text(files.crlFile())),
                        new CertificateRules(
                                flag(
                                                prefix,
                                                "client-cert-auth",
                                                "Require a trusted client certificate on every incoming connection (mTLS).")
                                        .bool(rules.clientsRequired()),
                                in.flag(names, "Accept only certificates with one of these common names (CN).")
                                        .withKey(section + "allowed-cn")
                                        .list(rules.commonNames()),
                                in.flag(
                                                hosts,
                                                "Accept only certificates that are valid for one of these host names (SAN).")
                                        .withKey(section + "allowed-hostname")
                                        .list(rules.hosts()),
                                !in.flag(
                                                skip,
                                                "Do not check the address of an incoming connection against the SANs of its client certificate.")
                                        .withKey(section + "skip-client-san-verification")
                                        .bool(inUse && !rules.clientAddress()),
                                rules.serverName()),
                        protocols(now.settings().protocols()),
                        now.settings().selfSigned()),
                flag(prefix, "auto-tls", "Generate a self-signed certificate if no certificate is configured.")
                        .bool(now.auto()),
                years.unsigned(now.selfSignedYears()));
    }

    private Setting flag(String prefix, String key, String description) {
        return in.flag(prefix + key, description).withKey(section + key);
    }

    private TlsProtocols protocols(TlsProtocols now) {
        String min = versionMin.text(now.versions().contains("TLSv1.2") ? "TLS1.2" : "TLS1.3");
        String max = versionMax.text(now.versions().contains("TLSv1.3") ? "" : "TLS1.2");
        List<String> names = suites.list(isSelection(now) ? now.cipherSuites() : List.of());
        if (!versionMin.isGiven() && !versionMax.isGiven() && !suites.isGiven()) {
            return now;
        }
        try {
            return TlsProtocols.of(min, max, names);
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException(FailureText.of(e));
        }
    }

    /** Returns whether the cipher suites differ from the default for their versions. */
    private static boolean isSelection(TlsProtocols now) {
        String max = now.versions().contains("TLSv1.3") ? "" : "TLS1.2";
        return now.versions().contains("TLSv1.2")
                && !now.cipherSuites()
                        .equals(TlsProtocols.of("", max, List.of()).cipherSuites());
    }
}
