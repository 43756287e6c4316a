/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.logging.Logs;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.problem.check.PeerUrlCheck;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.Setting;
import dev.quorate.server.datadir.DataDir;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reads or creates the certificates of a member before its ports open.
 *
 * <p>Source: etcd v3.7.1, {@code server/embed/etcd.go}; the messages are those of etcd.
 */
final class TlsSetup {
    private static final Logger LOG = Logs.of(TlsSetup.class);

    /** RFC 9113, section 9.2.2. */
    private static final List<String> SUITES_OF_HTTP2 =
            List.of("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");

    private final MemberConfig config;
    private final Clock clock;
    private final Adapters adapters;
    private final Map<String, List<Tls.Credentials>> uses = new HashMap<>();
    private @Nullable TlsProvider provider;

    TlsSetup(MemberConfig config, Clock clock, Adapters adapters) {
        this.adapters = adapters;
        this.config = config;
        this.clock = clock;
    }

    /** Returns TLS for the client ports; null if there is none. */
    @Nullable
    Tls forClients() {
        List<String> urls = new ArrayList<>(config.get(Flags.LISTEN_CLIENT_URLS));
        urls.addAll(config.get(Flags.LISTEN_CLIENT_HTTP_URLS));
        if (urls.stream().anyMatch(TlsSetup::isSecure)) {
            requireSuiteOfHttp2(config.tls(Flags.CLIENT_TLS).protocols());
        }
        TlsSettings settings = prepare(Flags.CLIENT_TLS, "client", urls);
        for (String url : urls) {
            if (isSecure(url) && settings == null) {
                throw new BootException("TLS key/cert (--cert-file, --key-file) must be provided for client url " + url
                        + " with HTTPS scheme");
            }
        }
        Tls tls = settings == null
                ? null
                : load(settings.withRules(settings.rules().withClientAddress(false)), "client");
        requireVerification(
                Flags.CLIENT_TLS,
                urls,
                urls.stream().anyMatch(TlsSetup::isSecure)
                        || config.get(Flags.LISTEN_METRICS_URLS).stream().noneMatch(TlsSetup::isSecure));
        if (tls != null && urls.stream().anyMatch(TlsSetup::isSecure)) {
            uses.put("client", List.of(tls.server()));
        }
        return tls;
    }

    /**
     * Rejects a demand for client certificates, or an allow list, that would not keep anyone out. An {@code http} URL
     * beside an {@code https} URL is a deliberate choice.
     *
     * @param caDemands false if the CA file has another use: for metrics ports, or for connections to peers
     */
    private void requireVerification(Flags.TlsSide tls, List<String> urls, boolean caDemands) {
        TlsSettings given = config.tls(tls);
        List<String> demands = Stream.<Setting<?>>of(
                        tls.clientCertAuth, tls.allowedCn, tls.allowedHostname, tls.trustedCaFile)
                .filter(flag -> !config.get(flag).equals(flag.defaultValue()))
                .filter(flag -> caDemands || !flag.equals(tls.trustedCaFile))
                .map(flag -> (flag.isKeyOnly() ? "" : "--") + flag.name())
                .toList();
        String side = tls.equals(Flags.PEER_TLS) ? "peer-" : "";
        String problem = "";
        String remedy = "";
        String risk = "a member that alone gets a CA file is isolated from those whose certificates are self-signed, or"
                + " from another CA";
        if (urls.stream().noneMatch(TlsSetup::isSecure)) {
            problem = "no URL in --listen-" + (side.isEmpty() ? "client-" : side) + "urls has TLS";
            remedy = "use https there and in the advertised URLs";
            risk = "a new peer URL needs \"quoratectl member update\" before the restart";
        } else if (given.files().isEmpty()) {
            problem = "--" + side + "auto-tls verifies none";
            remedy = "set --" + side + "cert-file, --" + side + "key-file and --" + side + "trusted-ca-file";
        } else if (given.files().trustedCaFile().isEmpty()) {
            problem = given.rules().clientsRequired()
                    ? "those of every public CA would be accepted"
                    : "none is requested";
            remedy = "set --" + side + "trusted-ca-file";
        }
        if (urls.isEmpty() || demands.isEmpty() || problem.isEmpty()) {
            return;
        }
        String remove = "remove " + String.join(" and ", demands);
        throw new BootException(demands.getFirst() + " requires client certificates, but " + problem
                + (!side.isEmpty() && DataDir.holdsMember(config.get(Flags.DATA_DIR))
                        ? ". This member has data, so first " + remove + ". Then follow \"Add mTLS to a running"
                                + " cluster\" in docs/operators/tls.md: other steps can end the quorum, and " + risk
                        : ": " + remedy + ". To accept connections without a certificate, " + remove));
    }

    /** Rejects cipher suites that etcd's HTTP/2 library rejects at start-up. */
    private static void requireSuiteOfHttp2(TlsProtocols protocols) {
        if (protocols.versions().contains("TLSv1.2")
                && protocols.cipherSuites().stream().noneMatch(SUITES_OF_HTTP2::contains)) {
            throw new BootException("http2: TLSConfig.CipherSuites is missing an HTTP/2-required AES_128_GCM_SHA256"
                    + " cipher (need at least one of " + String.join(" or ", SUITES_OF_HTTP2) + ")");
        }
    }

    /**
     * Returns TLS for the metrics ports; null if none of them needs it. They use the certificates of the client ports.
     * Unlike those, they verify the addresses of clients, as in etcd.
     */
    @Nullable
    Tls forMetrics() {
        if (config.get(Flags.LISTEN_METRICS_URLS).stream().noneMatch(TlsSetup::isSecure)) {
            return null;
        }
        TlsSettings settings = prepare(Flags.CLIENT_TLS, "client", List.of());
        if (settings == null) {
            throw new BootException(
                    "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
        }
        Tls tls = load(settings, "metrics");
        uses.putIfAbsent("client", List.of(tls.server()));
        return tls;
    }

    /** Returns the TLS configuration for peers; null if there is none. */
    @Nullable
    PeerTls forPeers() {
        TlsSettings settings = prepare(Flags.PEER_TLS, "peer", config.get(Flags.LISTEN_PEER_URLS));
        for (String url : config.get(Flags.LISTEN_PEER_URLS)) {
            if (isSecure(url) && settings == null) {
                throw new BootException("cannot listen on TLS for "
                        + MemberUrl.parse(url).address().replace("localhost", "127.0.0.1")
                        + ": KeyFile and CertFile are not presented");
            }
        }
        List<String> urls = config.get(Flags.LISTEN_PEER_URLS);
        requireVerification(Flags.PEER_TLS, urls, urls.stream().anyMatch(TlsSetup::isSecure));
        if (settings == null) {
            return null;
        }
        Tls tls = load(settings.withRules(settings.rules().withServerName(serverName(settings))), "peer");
        uses.put("peer", List.of(tls.server(), tls.client()));
        return new PeerTls(
                tls.server()::newContext,
                tls.client()::newContext,
                tls.clientAuth(),
                tls.protocols().versions(),
                tls.protocols().cipherSuites());
    }

    /**
     * Returns the host name for which the certificates of members must be valid; empty for the hosts of their URLs. At
     * the first start of a member that finds its cluster in DNS, this is the domain, unless the member has authorities
     * of its own. Source: etcd v3.7.1, {@code PeerURLsMapAndToken} in {@code embed/config.go}.
     */
    private String serverName(TlsSettings settings) {
        boolean first = !DataDir.holdsLog(config);
        return first && settings.files().trustedCaFile().isEmpty()
                ? config.discovery().domain()
                : "";
    }

    private static boolean isSecure(String url) {
        return MemberUrl.parse(url).isSecure();
    }

    private TlsProvider provider() {
        if (provider == null) {
            provider = adapters.first(TlsProvider.class)
                    .orElseThrow(() -> new BootException("no TLS provider is on the class path: add quorate-security"));
        }
        return provider;
    }

    /** Reports the expiry of the certificates that were loaded, until the result is closed. */
    AutoCloseable monitor(Metrics metrics, FaultHandler faults, ProblemList problems) {
        return uses.isEmpty()
                ? () -> {}
                : provider().monitor(uses, peerHosts(), metrics, clock, faults, problems::watch);
    }

    /** Members that were found in DNS may be verified against the domain instead. */
    private Set<String> peerHosts() {
        return PeerUrlCheck.configured(config).stream()
                .flatMap(List::stream)
                .map(MemberUrl::parse)
                .filter(url -> url.isSecure()
                        && !url.isUnix()
                        && config.discovery().domain().isEmpty())
                .map(MemberUrl::host)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the settings with a self-signed certificate if there should be one; null if there is no certificate. */
    private @Nullable TlsSettings prepare(Flags.TlsSide tls, String side, List<String> urls) {
        TlsSettings settings = config.tls(tls);
        if (settings.files().isEmpty()) {
            if (!config.get(tls.autoTls)) {
                return null;
            }
            return settings.withSelfSigned(selfSigned(side, urls, config.get(Flags.SELF_SIGNED_CERT_VALIDITY)));
        }
        for (String url : urls) {
            if (!isSecure(url)) {
                LOG.atWarn()
                        .addKeyValue(side + "-url", url)
                        .log("scheme is http or unix while key and cert files are present; ignoring key and cert"
                                + " files");
            }
        }
        if (config.get(tls.autoTls)) {
            LOG.warn("ignoring {} auto TLS since certs given", side);
        }
        return settings;
    }

    private TlsFiles selfSigned(String side, List<String> urls, int years) {
        try {
            return provider()
                    .selfSigned(
                            config.get(Flags.DATA_DIR).resolve("fixtures").resolve(side),
                            urls.stream()
                                    .map(url -> MemberUrl.parse(url).host())
                                    .toList(),
                            years,
                            clock.wallMillis());
        } catch (IOException e) {
            throw new BootException(FailureText.of(e), e);
        }
    }

    private Tls load(TlsSettings settings, String side) {
        try {
            Tls tls = provider().load(settings);
            TlsFiles files = settings.files();
            LOG.atInfo()
                    .addKeyValue(
                            "tls-info",
                            "cert = " + files.certFile() + ", key = " + files.keyFile() + ", client-cert="
                                    + files.clientCertFile() + ", client-key=" + files.clientKeyFile()
                                    + ", trusted-ca = " + files.trustedCaFile() + ", client-cert-auth = "
                                    + settings.rules().clientsRequired() + ", crl-file = " + files.crlFile())
                    .addKeyValue("versions", settings.protocols().versions())
                    .addKeyValue("cipher-suites", settings.protocols().cipherSuites())
                    .log("starting with " + side + " TLS");
            return tls;
        } catch (IOException e) {
            throw new BootException(FailureText.of(e), e);
        }
    }
}
