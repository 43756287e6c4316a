/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.proxy;

import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.transport.KeepAlive;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.logging.Logs;
import dev.quorate.proxy.GrpcProxy;
import dev.quorate.proxy.MemberTls;
import dev.quorate.proxy.ProxySettings;
import dev.quorate.proxy.cluster.ConnectionSettings;
import dev.quorate.proxy.service.ServiceOptions;
import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.Setting;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Starts the gRPC proxy.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdmain/grpc_proxy.go}; the messages are those of etcd.
 */
final class GrpcProxyCommand implements ProxyCommands.Command {
    private static final Logger LOG = Logs.of(GrpcProxyCommand.class);

    /** Size of the largest message that gRPC for Go accepts, 4 MiB, without the overhead that listeners allow. */
    private static final int REQUEST_BYTES_MAX = (4 << 20) - (512 << 10);

    private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

    static final Declarations ALL = new Declarations(EndpointFlags.ALL)
            .add(
                    Flags.CORS,
                    Flags.HOST_WHITELIST,
                    Flags.MAX_CONCURRENT_STREAMS,
                    Flags.GRPC_KEEPALIVE_MIN_TIME,
                    Flags.GRPC_KEEPALIVE_INTERVAL,
                    Flags.GRPC_KEEPALIVE_TIMEOUT);
    private static final Setting<Duration> ENDPOINTS_AUTO_SYNC_INTERVAL = ALL.flag(
                    "endpoints-auto-sync-interval",
                    "Interval for refreshing the endpoints from the member list; 0 disables it.")
            .duration(Duration.ZERO);
    private static final Setting<Duration> DIAL_KEEPALIVE_TIME = ALL.flag(
                    "dial-keepalive-time", "Idle time before a keepalive ping to a member; 0 disables it.")
            .duration(Duration.ZERO);
    private static final Setting<Duration> DIAL_KEEPALIVE_TIMEOUT = ALL.flag(
                    "dial-keepalive-timeout", "Timeout for a keepalive ping to a member.")
            .duration(Duration.ofSeconds(20));
    private static final Setting<Boolean> PERMIT_WITHOUT_STREAM = ALL.flag(
                    "permit-without-stream", "Send keepalive pings even if no call is active.")
            .bool(false);
    private static final Setting<Integer> MAX_SEND_BYTES = ALL.flag(
                    "max-send-bytes", "Maximum size of a request to a member, in bytes.")
            .number(1_572_864);
    private static final Setting<Integer> MAX_RECV_BYTES = ALL.flag(
                    "max-recv-bytes", "Maximum size of a response from a member, in bytes.")
            .number(Integer.MAX_VALUE);
    private static final Setting<String> CERT = ALL.flag(
                    "cert", "Client certificate file for connecting to members. Must have no common name (CN).")
            .text("");
    private static final Setting<String> KEY =
            ALL.flag("key", "Private key file for --cert.").text("");
    private static final Setting<String> CACERT =
            ALL.flag("cacert", "CA bundle for verifying the members.").text("");
    private static final Setting<Boolean> INSECURE_SKIP_TLS_VERIFY = ALL.flag(
                    "insecure-skip-tls-verify", "Do not verify member certificates. For tests only.")
            .bool(false);
    private static final Setting<String> NAMESPACE = ALL.flag(
                    "namespace", "Prefix to add to all keys in client requests.")
            .text("");
    private static final Setting<String> EXPERIMENTAL_LEASING_PREFIX = ALL.flag(
                    "experimental-leasing-prefix",
                    "Serve linearizable reads from a cache, and record ownership of the cached keys under this prefix.")
            .text("");
    private static final Setting<Boolean> EXPERIMENTAL_SERIALIZABLE_ORDERING = ALL.flag(
                    "experimental-serializable-ordering",
                    "Never answer a read at an older revision than an earlier read.")
            .bool(false);
    private static final Setting<String> ADVERTISE_CLIENT_URL = ALL.flag(
                    "advertise-client-url",
                    "Proxy address to report in member lists. If empty, the real members are listed.")
            .text(EndpointFlags.DEFAULT_ADDRESS);
    private static final Setting<String> RESOLVER_PREFIX = ALL.flag(
                    "resolver-prefix", "Key prefix under which the proxies of a cluster register themselves.")
            .text("");
    private static final Setting<Integer> RESOLVER_TTL = ALL.flag(
                    "resolver-ttl", "TTL of the proxy's registration, in seconds.")
            .number(0);
    private static final Setting<String> METRICS_ADDR = ALL.flag(
                    "metrics-addr", "URL of an additional port for metrics and health checks.")
            .text("");
    private static final Setting<Boolean> AUTO_TLS = ALL.flag(
                    "auto-tls", "Serve clients over TLS with a self-signed certificate.")
            .bool(false);
    private static final Setting<Integer> SELF_SIGNED_CERT_VALIDITY = ALL.flag(
                    "self-signed-cert-validity", "Validity of the self-signed certificate, in years.")
            .unsigned(1);
    private static final Setting<String> DATA_DIR =
            ALL.flag("data-dir", "Directory for the self-signed certificate.").text("default.proxy");
    private static final Setting<String> TLS_MIN_VERSION = ALL.flag(
                    "tls-min-version", "Minimum TLS version for clients: TLS1.2 or TLS1.3.")
            .text("TLS1.2");
    private static final Setting<String> TLS_MAX_VERSION = ALL.flag(
                    "tls-max-version", "Maximum TLS version for clients: TLS1.2 or TLS1.3.")
            .text("");
    private static final Setting<List<String>> LISTEN_CIPHER_SUITES = ALL.flag(
                    "listen-cipher-suites", "Comma-separated cipher suites for client connections.")
            .list();
    private static final Setting<Boolean> EXPERIMENTAL_ENABLE_GRPC_LOGGING =
            ALL.flag("experimental-enable-grpc-logging", "Log all requests.").bool(false);
    private static final Setting<Boolean> DEBUG =
            ALL.flag("debug", "Log debug messages.").bool(false);
    private static final Setting<Boolean> ENABLE_PPROF = ALL.flag(
                    "enable-pprof", "No effect: profile the JVM with its own tools.")
            .bool(false);
    private static final Setting<String> CERT_FILE = ALL.flag(
                    "cert-file", "Server certificate file for client connections.")
            .text("");
    private static final Setting<String> KEY_FILE =
            ALL.flag("key-file", "Private key file for --cert-file.").text("");
    private static final Setting<String> TRUSTED_CA_FILE = ALL.flag(
                    "trusted-ca-file", "CA bundle for verifying clients, which must then present a certificate (mTLS).")
            .text("");
    private static final Setting<String> CLIENT_CRL_FILE = ALL.flag(
                    "client-crl-file", "Certificate revocation list (CRL) for clients.")
            .text("");

    private final Map<String, String> given;
    private final EndpointFlags flags;
    private final TlsFiles files;
    private final HttpSettings http;
    private final KeepAlive keepAlive;

    GrpcProxyCommand(Map<String, String> given) {
        this.given = given;
        flags = EndpointFlags.read(given);
        files = files(given);
        http = new HttpSettings(
                List.of(), Flags.CORS.valueIn(given), Flags.HOST_WHITELIST.valueIn(given), false, false);
        keepAlive = new KeepAlive(
                Flags.GRPC_KEEPALIVE_MIN_TIME.valueIn(given),
                Flags.GRPC_KEEPALIVE_INTERVAL.valueIn(given),
                Flags.GRPC_KEEPALIVE_TIMEOUT.valueIn(given));
    }

    private static TlsFiles files(Map<String, String> given) {
        return new TlsFiles(
                CERT_FILE.valueIn(given),
                KEY_FILE.valueIn(given),
                "",
                "",
                TRUSTED_CA_FILE.valueIn(given),
                CLIENT_CRL_FILE.valueIn(given));
    }

    @Override
    public String logLevel() {
        return DEBUG.valueIn(given) ? "debug" : "info";
    }

    @Override
    public AutoCloseable start(FaultHandler failure) throws IOException {
        TlsProtocols protocols = verify();
        Tls tls = clientTls(protocols);
        Tls.Credentials memberTls = memberTls();
        List<String> endpoints = flags.discover(CACERT.valueIn(given)).stream()
                .map(ServiceEndpoint::url)
                .toList();
        if (endpoints.isEmpty()) {
            endpoints = flags.endpoints();
        }
        if (memberTls == null && endpoints.stream().anyMatch(url -> url.startsWith("https://"))) {
            memberTls = MemberTls.load(EndpointFlags.tlsProvider(), "", "", "", true);
        }
        ProxySettings settings = new ProxySettings(
                endpoints,
                ENDPOINTS_AUTO_SYNC_INTERVAL.valueIn(given),
                new ConnectionSettings(
                        memberTls,
                        DIAL_KEEPALIVE_TIME.valueIn(given),
                        DIAL_KEEPALIVE_TIMEOUT.valueIn(given),
                        PERMIT_WITHOUT_STREAM.valueIn(given),
                        positive(MAX_SEND_BYTES.valueIn(given)),
                        positive(MAX_RECV_BYTES.valueIn(given))),
                new ServiceOptions(
                        NAMESPACE.valueIn(given),
                        EXPERIMENTAL_LEASING_PREFIX.valueIn(given),
                        EXPERIMENTAL_SERIALIZABLE_ORDERING.valueIn(given),
                        ADVERTISE_CLIENT_URL.valueIn(given),
                        hostName(),
                        RESOLVER_PREFIX.valueIn(given),
                        RESOLVER_TTL.valueIn(given)),
                listener(tls),
                METRICS_ADDR.valueIn(given).isEmpty() ? List.of() : List.of(METRICS_ADDR.valueIn(given)));
        Metrics metrics = Adapters.INSTALLED.first(Metrics.class).orElse(Metrics.NONE);
        Map<String, List<Tls.Credentials>> uses = Map.of(
                "client", tls == null ? List.of() : List.of(tls.server()),
                "member", memberTls == null ? List.of() : List.of(memberTls));
        AutoCloseable monitor = tls == null && memberTls == null
                ? null
                : EndpointFlags.tlsProvider()
                        .monitor(uses, Set.of(), metrics, new WallClock(), failure, problems -> {});
        GrpcProxy proxy = GrpcProxy.start(settings, metrics, failure);
        LOG.atInfo().addKeyValue("address", flags.listenAddress()).log("started gRPC proxy");
        return monitor == null
                ? proxy
                : () -> {
                    monitor.close();
                    proxy.close();
                };
    }

    /** Checks the settings that exclude each other. Returns the TLS versions and cipher suites for clients. */
    private TlsProtocols verify() {
        if (!RESOLVER_PREFIX.valueIn(given).isEmpty() && RESOLVER_TTL.valueIn(given) < 1) {
            throw new IllegalArgumentException("invalid resolver-ttl " + RESOLVER_TTL.valueIn(given));
        } else if (RESOLVER_PREFIX.valueIn(given).isEmpty() && RESOLVER_TTL.valueIn(given) > 0) {
            throw new IllegalArgumentException("invalid resolver-prefix \"\"");
        } else if (!RESOLVER_PREFIX.valueIn(given).isEmpty()
                && ADVERTISE_CLIENT_URL.valueIn(given).isEmpty()) {
            throw new IllegalArgumentException("invalid advertise-client-url \"\"");
        } else if (AUTO_TLS.valueIn(given) && SELF_SIGNED_CERT_VALIDITY.valueIn(given) == 0) {
            throw new IllegalArgumentException("selfSignedCertValidity is invalid,it should be greater than 0");
        }
        if (ENABLE_PPROF.valueIn(given)) {
            LOG.warn("--enable-pprof has no effect: profile the JVM with its own tools");
        }
        return TlsProtocols.of(
                TLS_MIN_VERSION.valueIn(given),
                TLS_MAX_VERSION.valueIn(given),
                EndpointFlags.nonEmpty(LISTEN_CIPHER_SUITES.valueIn(given)));
    }

    /** Returns the maximum that a flag sets; as in etcd, there is none if it is not positive. */
    private static int positive(int value) {
        return value > 0 ? value : Integer.MAX_VALUE;
    }

    /** Returns the name of this host. Reads the kernel's, because the JDK would query name servers. */
    private static String hostName() throws IOException {
        return Files.isReadable(HOST_NAME)
                ? Files.readString(HOST_NAME).strip()
                : InetAddress.getLocalHost().getHostName();
    }

    private Tls.@Nullable Credentials memberTls() throws IOException {
        boolean verified = !INSECURE_SKIP_TLS_VERIFY.valueIn(given);
        if (!verified) {
            LOG.warn("--insecure-skip-tls-verify was given, this grpc proxy process skips authentication of etcd server"
                    + " TLS certificates. This option should be enabled only for testing purposes.");
        }
        boolean configured = !(CERT.valueIn(given) + KEY.valueIn(given) + CACERT.valueIn(given)).isEmpty();
        return configured || !verified
                ? MemberTls.load(
                        EndpointFlags.tlsProvider(),
                        CERT.valueIn(given),
                        KEY.valueIn(given),
                        CACERT.valueIn(given),
                        verified)
                : null;
    }

    /** Returns TLS for the clients of the proxy; null for none. */
    private @Nullable Tls clientTls(TlsProtocols protocols) throws IOException {
        CertificateRules rules = CertificateRules.NONE.withClientAddress(true);
        TlsSettings settings = new TlsSettings(files, rules, protocols, false);
        if (files.isEmpty() && files.trustedCaFile().isEmpty()) {
            if (!AUTO_TLS.valueIn(given)) {
                return null;
            }
            settings = settings.withSelfSigned(EndpointFlags.tlsProvider()
                    .selfSigned(
                            Path.of(DATA_DIR.valueIn(given), "fixtures", "proxy"),
                            List.of(MemberUrl.parse("http://" + flags.listenAddress())
                                    .host()),
                            SELF_SIGNED_CERT_VALIDITY.valueIn(given),
                            InstantSource.system().millis()));
        }
        Tls tls = EndpointFlags.tlsProvider().load(settings);
        LOG.atInfo()
                .addKeyValue("cert", settings.files().certFile())
                .addKeyValue("trusted-ca", settings.files().trustedCaFile())
                .addKeyValue("client-cert-auth", tls.clientAuth())
                .log("gRPC proxy server TLS");
        return tls;
    }

    private ListenerSettings listener(@Nullable Tls tls) {
        return new ListenerSettings(
                List.of((tls == null ? "http://" : "https://") + flags.listenAddress()),
                List.of(ADVERTISE_CLIENT_URL.valueIn(given)),
                http,
                tls,
                false,
                REQUEST_BYTES_MAX,
                Flags.MAX_CONCURRENT_STREAMS.valueIn(given),
                keepAlive,
                EXPERIMENTAL_ENABLE_GRPC_LOGGING.valueIn(given)
                        ? new CallMonitoring(Duration.ZERO, false, new WallClock())
                        : CallMonitoring.NONE,
                false);
    }

    /** Clock for the duration of logged requests, and for the expiry of certificates. */
    private static final class WallClock implements Clock {
        private static final long NANOS_PER_SECOND = 1_000_000_000;

        @Override
        public long monotonicNanos() {
            var now = InstantSource.system().instant();
            return now.getEpochSecond() * NANOS_PER_SECOND + now.getNano();
        }

        @Override
        public long wallMillis() {
            return InstantSource.system().millis();
        }
    }
}
