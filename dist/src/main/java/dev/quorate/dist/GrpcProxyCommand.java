/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.platform.Clock;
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
import dev.quorate.proxy.GrpcProxy;
import dev.quorate.proxy.MemberTls;
import dev.quorate.proxy.ProxySettings;
import dev.quorate.proxy.cluster.ConnectionSettings;
import dev.quorate.proxy.service.ServiceOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.ServiceLoader;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the gRPC proxy.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdmain/grpc_proxy.go}; the messages are those of etcd.
 */
final class GrpcProxyCommand {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcProxyCommand.class);

    /** Size of the largest message that gRPC for Go accepts, 4 MiB, without the overhead that listeners allow. */
    private static final int REQUEST_BYTES_MAX = (4 << 20) - (512 << 10);

    private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

    private final ProxyFlags flags;

    private GrpcProxyCommand(ProxyFlags flags) {
        this.flags = flags;
    }

    static AutoCloseable start(ProxyFlags flags) throws IOException {
        return new GrpcProxyCommand(flags).start();
    }

    private AutoCloseable start() throws IOException {
        TlsProtocols protocols = verify();
        Tls tls = clientTls(protocols);
        Tls.Credentials memberTls = memberTls();
        List<String> endpoints = ProxyCommands.discover(flags, "cacert").stream()
                .map(ServiceEndpoint::url)
                .toList();
        if (endpoints.isEmpty()) {
            endpoints = flags.list("endpoints");
        }
        if (memberTls == null && endpoints.stream().anyMatch(url -> url.startsWith("https://"))) {
            memberTls = MemberTls.load(ProxyCommands.tlsProvider(), "", "", "", true);
        }
        String metricsUrl = flags.get("metrics-addr");
        ProxySettings settings = new ProxySettings(
                endpoints,
                flags.duration("endpoints-auto-sync-interval"),
                new ConnectionSettings(
                        memberTls,
                        flags.duration("dial-keepalive-time"),
                        flags.duration("dial-keepalive-timeout"),
                        flags.isSet("permit-without-stream"),
                        positive("max-send-bytes"),
                        positive("max-recv-bytes")),
                new ServiceOptions(
                        flags.get("namespace"),
                        flags.get("experimental-leasing-prefix"),
                        flags.isSet("experimental-serializable-ordering"),
                        flags.get("advertise-client-url"),
                        hostName(),
                        flags.get("resolver-prefix"),
                        flags.number("resolver-ttl")),
                listener(tls),
                metricsUrl.isEmpty() ? List.of() : List.of(metricsUrl));
        Metrics metrics = ServiceLoader.load(Metrics.class).findFirst().orElse(Metrics.NONE);
        GrpcProxy proxy = GrpcProxy.start(settings, metrics, cause -> Main.end(Thread.currentThread(), cause));
        LOG.atInfo().addKeyValue("address", flags.get("listen-addr")).log("started gRPC proxy");
        return proxy;
    }

    /** Checks the settings that exclude each other. Returns the TLS versions and cipher suites for clients. */
    private TlsProtocols verify() {
        String prefix = flags.get("resolver-prefix");
        int ttlSeconds = flags.number("resolver-ttl");
        if (!prefix.isEmpty() && ttlSeconds < 1) {
            throw new IllegalArgumentException("invalid resolver-ttl " + ttlSeconds);
        } else if (prefix.isEmpty() && ttlSeconds > 0) {
            throw new IllegalArgumentException("invalid resolver-prefix \"\"");
        } else if (!prefix.isEmpty() && flags.get("advertise-client-url").isEmpty()) {
            throw new IllegalArgumentException("invalid advertise-client-url \"\"");
        } else if (flags.isSet("auto-tls") && flags.number("self-signed-cert-validity") == 0) {
            throw new IllegalArgumentException("selfSignedCertValidity is invalid,it should be greater than 0");
        }
        if (flags.isSet("enable-pprof")) {
            LOG.warn("--enable-pprof has no effect: profile the JVM with its own tools");
        }
        return TlsProtocols.of(
                flags.get("tls-min-version"), flags.get("tls-max-version"), flags.list("listen-cipher-suites"));
    }

    /** Returns the maximum that a flag sets; as in etcd, there is none if it is not positive. */
    private int positive(String flag) {
        int value = flags.number(flag);
        return value > 0 ? value : Integer.MAX_VALUE;
    }

    /** Returns the name of this host. Reads the kernel's, because the JDK would query name servers. */
    private static String hostName() throws IOException {
        return Files.isReadable(HOST_NAME)
                ? Files.readString(HOST_NAME).strip()
                : InetAddress.getLocalHost().getHostName();
    }

    private Tls.@Nullable Credentials memberTls() throws IOException {
        boolean verified = !flags.isSet("insecure-skip-tls-verify");
        if (!verified) {
            LOG.warn("--insecure-skip-tls-verify was given, this grpc proxy process skips authentication of etcd server"
                    + " TLS certificates. This option should be enabled only for testing purposes.");
        }
        boolean configured = !(flags.get("cert") + flags.get("key") + flags.get("cacert")).isEmpty();
        return configured || !verified
                ? MemberTls.load(
                        ProxyCommands.tlsProvider(), flags.get("cert"), flags.get("key"), flags.get("cacert"), verified)
                : null;
    }

    /** Returns TLS for the clients of the proxy; null for none. */
    private @Nullable Tls clientTls(TlsProtocols protocols) throws IOException {
        TlsFiles files = new TlsFiles(
                flags.get("cert-file"),
                flags.get("key-file"),
                "",
                "",
                flags.get("trusted-ca-file"),
                flags.get("client-crl-file"));
        CertificateRules rules = CertificateRules.NONE.withClientAddress(true);
        TlsSettings settings = new TlsSettings(files, rules, protocols, false);
        if (files.isEmpty() && files.trustedCaFile().isEmpty()) {
            if (!flags.isSet("auto-tls")) {
                return null;
            }
            settings = settings.withSelfSigned(ProxyCommands.tlsProvider()
                    .selfSigned(
                            Path.of(flags.get("data-dir"), "fixtures", "proxy"),
                            List.of(MemberUrl.parse("http://" + flags.get("listen-addr"))
                                    .host()),
                            flags.number("self-signed-cert-validity"),
                            InstantSource.system().millis()));
        }
        Tls tls = ProxyCommands.tlsProvider().load(settings);
        LOG.atInfo()
                .addKeyValue("cert", settings.files().certFile())
                .addKeyValue("trusted-ca", settings.files().trustedCaFile())
                .addKeyValue("client-cert-auth", tls.clientAuth())
                .log("gRPC proxy server TLS");
        return tls;
    }

    private ListenerSettings listener(@Nullable Tls tls) {
        return new ListenerSettings(
                List.of((tls == null ? "http://" : "https://") + flags.get("listen-addr")),
                new HttpSettings(List.of(), Set.of("*"), Set.of("*"), false, false),
                tls,
                false,
                REQUEST_BYTES_MAX,
                Values.unsigned(flags.get("max-concurrent-streams")),
                new KeepAlive(
                        flags.duration("grpc-keepalive-min-time"),
                        flags.duration("grpc-keepalive-interval"),
                        flags.duration("grpc-keepalive-timeout")),
                flags.isSet("experimental-enable-grpc-logging")
                        ? new CallMonitoring(Duration.ZERO, false, new WallClock())
                        : CallMonitoring.NONE,
                false);
    }

    /** Clock for the duration of logged requests. */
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
