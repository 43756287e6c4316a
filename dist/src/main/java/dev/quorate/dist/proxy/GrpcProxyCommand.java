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
import dev.quorate.log.Logs;
import dev.quorate.proxy.GrpcProxy;
import dev.quorate.proxy.MemberTls;
import dev.quorate.proxy.ProxySettings;
import dev.quorate.proxy.cluster.ConnectionSettings;
import dev.quorate.proxy.service.ServiceOptions;
import dev.quorate.server.config.ClientConfig;
import dev.quorate.server.config.text.Declarations;
import dev.quorate.server.config.text.NetworkFlags;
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

    private final EndpointFlags flags;
    private final TlsFiles files;
    private final HttpSettings http;
    private final long streamsMax;
    private final KeepAlive keepAlive;
    private final Duration syncInterval;
    private final Duration pingInterval;
    private final Duration pingTimeout;
    private final boolean pingsWithoutCalls;
    private final int sendBytesMax;
    private final int receiveBytesMax;
    private final String memberCert;
    private final String memberKey;
    private final String memberCaFile;
    private final boolean skipsVerification;
    private final String namespace;
    private final String leasingPrefix;
    private final boolean ordered;
    private final String advertiseUrl;
    private final String resolverPrefix;
    private final int resolverTtlSeconds;
    private final String metricsUrl;
    private final boolean autoTls;
    private final int selfSignedYears;
    private final String dataDir;
    private final String tlsVersionMin;
    private final String tlsVersionMax;
    private final List<String> cipherSuites;
    private final boolean logsCalls;
    private final boolean debug;
    private final boolean profiling;

    GrpcProxyCommand(Declarations in) {
        flags = EndpointFlags.read(in);
        files = files(in);
        http = new HttpSettings(
                List.of(), NetworkFlags.origins(in, Set.of()), NetworkFlags.hosts(in, Set.of()), false, false);
        streamsMax = NetworkFlags.concurrentStreams(in, ClientConfig.DEFAULTS.concurrentStreamsMax());
        keepAlive = NetworkFlags.keepAlive(in, KeepAlive.DEFAULTS);
        syncInterval = in.flag(
                        "endpoints-auto-sync-interval",
                        "Interval for refreshing the endpoints from the member list; 0 disables it.")
                .duration(Duration.ZERO);
        pingInterval = in.flag("dial-keepalive-time", "Idle time before a keepalive ping to a member; 0 disables it.")
                .duration(Duration.ZERO);
        pingTimeout = in.flag("dial-keepalive-timeout", "Timeout for a keepalive ping to a member.")
                .duration(Duration.ofSeconds(20));
        pingsWithoutCalls = in.flag("permit-without-stream", "Send keepalive pings even if no call is active.")
                .bool(false);
        sendBytesMax = in.flag("max-send-bytes", "Maximum size of a request to a member, in bytes.")
                .number(1_572_864);
        receiveBytesMax = in.flag("max-recv-bytes", "Maximum size of a response from a member, in bytes.")
                .number(Integer.MAX_VALUE);
        memberCert = in.flag(
                        "cert", "Client certificate file for connecting to members. Must have no common name (CN).")
                .text("");
        memberKey = in.flag("key", "Private key file for --cert.").text("");
        memberCaFile = in.flag("cacert", "CA bundle for verifying the members.").text("");
        skipsVerification = in.flag("insecure-skip-tls-verify", "Do not verify member certificates. For tests only.")
                .bool(false);
        namespace = in.flag("namespace", "Prefix to add to all keys in client requests.")
                .text("");
        leasingPrefix = in.flag(
                        "experimental-leasing-prefix",
                        "Serve linearizable reads from a cache, and record ownership of the cached keys under this prefix.")
                .text("");
        ordered = in.flag(
                        "experimental-serializable-ordering",
                        "Never answer a read at an older revision than an earlier read.")
                .bool(false);
        advertiseUrl = in.flag(
                        "advertise-client-url",
                        "Proxy address to report in member lists. If empty, the real members are listed.")
                .text(EndpointFlags.DEFAULT_ADDRESS);
        resolverPrefix = in.flag(
                        "resolver-prefix", "Key prefix under which the proxies of a cluster register themselves.")
                .text("");
        resolverTtlSeconds = in.flag("resolver-ttl", "TTL of the proxy's registration, in seconds.")
                .number(0);
        metricsUrl = in.flag("metrics-addr", "URL of an additional port for metrics and health checks.")
                .text("");
        autoTls = in.flag("auto-tls", "Serve clients over TLS with a self-signed certificate.")
                .bool(false);
        selfSignedYears = in.flag("self-signed-cert-validity", "Validity of the self-signed certificate, in years.")
                .unsigned(1);
        dataDir = in.flag("data-dir", "Directory for the self-signed certificate.")
                .text("default.proxy");
        tlsVersionMin = in.flag("tls-min-version", "Minimum TLS version for clients: TLS1.2 or TLS1.3.")
                .text("TLS1.2");
        tlsVersionMax = in.flag("tls-max-version", "Maximum TLS version for clients: TLS1.2 or TLS1.3.")
                .text("");
        cipherSuites = in.flag("listen-cipher-suites", "Comma-separated cipher suites for client connections.")
                .list(List.of());
        logsCalls =
                in.flag("experimental-enable-grpc-logging", "Log all requests.").bool(false);
        debug = in.flag("debug", "Log debug messages.").bool(false);
        profiling = in.flag("enable-pprof", "No effect: profile the JVM with its own tools.")
                .bool(false);
    }

    private static TlsFiles files(Declarations in) {
        return new TlsFiles(
                in.flag("cert-file", "Server certificate file for client connections.")
                        .text(""),
                in.flag("key-file", "Private key file for --cert-file.").text(""),
                "",
                "",
                in.flag(
                                "trusted-ca-file",
                                "CA bundle for verifying clients, which must then present a certificate (mTLS).")
                        .text(""),
                in.flag("client-crl-file", "Certificate revocation list (CRL) for clients.")
                        .text(""));
    }

    @Override
    public String logLevel() {
        return debug ? "debug" : "info";
    }

    @Override
    public AutoCloseable start(FaultHandler failure) throws IOException {
        TlsProtocols protocols = verify();
        Tls tls = clientTls(protocols);
        Tls.Credentials memberTls = memberTls();
        List<String> endpoints =
                flags.discover(memberCaFile).stream().map(ServiceEndpoint::url).toList();
        if (endpoints.isEmpty()) {
            endpoints = flags.endpoints();
        }
        if (memberTls == null && endpoints.stream().anyMatch(url -> url.startsWith("https://"))) {
            memberTls = MemberTls.load(EndpointFlags.tlsProvider(), "", "", "", true);
        }
        ProxySettings settings = new ProxySettings(
                endpoints,
                syncInterval,
                new ConnectionSettings(
                        memberTls,
                        pingInterval,
                        pingTimeout,
                        pingsWithoutCalls,
                        positive(sendBytesMax),
                        positive(receiveBytesMax)),
                new ServiceOptions(
                        namespace,
                        leasingPrefix,
                        ordered,
                        advertiseUrl,
                        hostName(),
                        resolverPrefix,
                        resolverTtlSeconds),
                listener(tls),
                metricsUrl.isEmpty() ? List.of() : List.of(metricsUrl));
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
        if (!resolverPrefix.isEmpty() && resolverTtlSeconds < 1) {
            throw new IllegalArgumentException("invalid resolver-ttl " + resolverTtlSeconds);
        } else if (resolverPrefix.isEmpty() && resolverTtlSeconds > 0) {
            throw new IllegalArgumentException("invalid resolver-prefix \"\"");
        } else if (!resolverPrefix.isEmpty() && advertiseUrl.isEmpty()) {
            throw new IllegalArgumentException("invalid advertise-client-url \"\"");
        } else if (autoTls && selfSignedYears == 0) {
            throw new IllegalArgumentException("selfSignedCertValidity is invalid,it should be greater than 0");
        }
        if (profiling) {
            LOG.warn("--enable-pprof has no effect: profile the JVM with its own tools");
        }
        return TlsProtocols.of(tlsVersionMin, tlsVersionMax, EndpointFlags.nonEmpty(cipherSuites));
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
        boolean verified = !skipsVerification;
        if (!verified) {
            LOG.warn("--insecure-skip-tls-verify was given, this grpc proxy process skips authentication of etcd server"
                    + " TLS certificates. This option should be enabled only for testing purposes.");
        }
        boolean configured = !(memberCert + memberKey + memberCaFile).isEmpty();
        return configured || !verified
                ? MemberTls.load(EndpointFlags.tlsProvider(), memberCert, memberKey, memberCaFile, verified)
                : null;
    }

    /** Returns TLS for the clients of the proxy; null for none. */
    private @Nullable Tls clientTls(TlsProtocols protocols) throws IOException {
        CertificateRules rules = CertificateRules.NONE.withClientAddress(true);
        TlsSettings settings = new TlsSettings(files, rules, protocols, false);
        if (files.isEmpty() && files.trustedCaFile().isEmpty()) {
            if (!autoTls) {
                return null;
            }
            settings = settings.withSelfSigned(EndpointFlags.tlsProvider()
                    .selfSigned(
                            Path.of(dataDir, "fixtures", "proxy"),
                            List.of(MemberUrl.parse("http://" + flags.listenAddress())
                                    .host()),
                            selfSignedYears,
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
                List.of(advertiseUrl),
                http,
                tls,
                false,
                REQUEST_BYTES_MAX,
                streamsMax,
                keepAlive,
                logsCalls ? new CallMonitoring(Duration.ZERO, false, new WallClock()) : CallMonitoring.NONE,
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
