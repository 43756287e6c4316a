/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.transport.KeepAlive;
import dev.quorate.api.url.IpAddresses;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.files.UserText;
import dev.quorate.server.boot.DataDir;
import dev.quorate.server.config.AuthConfig;
import dev.quorate.server.config.BackupConfig;
import dev.quorate.server.config.ClientConfig;
import dev.quorate.server.config.ClusterConfig;
import dev.quorate.server.config.CompactionConfig;
import dev.quorate.server.config.ConsensusConfig;
import dev.quorate.server.config.CorruptionConfig;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.LeaseConfig;
import dev.quorate.server.config.MaintenanceConfig;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.MonitoringConfig;
import dev.quorate.server.config.PeerConfig;
import dev.quorate.server.config.ServiceConfig;
import dev.quorate.server.config.SocketConfig;
import dev.quorate.server.config.StorageConfig;
import dev.quorate.server.config.TlsConfig;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Settings from the command line, the environment or a configuration file.
 *
 * <p>As in etcd, flags and environment variables are ignored when there is a configuration file. Without one, it is an
 * error to set both a flag and its environment variable.
 */
final class Settings {
    private static final String PREFIX = "ETCD_";

    /**
     * Variables that are not settings. Many container images set the first. etcd requires the second on unsupported
     * CPUs.
     */
    private static final Set<String> SPECIAL_VARIABLES = Set.of("ETCD_VERSION", "ETCD_UNSUPPORTED_ARCH");

    /** Sections whose unknown keys are errors, because ignoring them could disable TLS or client authentication. */
    private static final Set<String> SECURITY_SECTIONS =
            Set.of("client-transport-security", "peer-transport-security", "clienttlsinfo", "peertlsinfo");

    /** Messages of etcd 3.7.1: {@code server/etcdmain/config.go}. */
    private static final Map<String, String> DEPRECATED = Map.of(
            "max-snapshots",
            "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
            "v2-deprecation",
            "--v2-deprecation is deprecated and scheduled for removal in v3.8."
                    + " The default value is enforced, ignoring user input.");

    private final Flags flags;
    private final Map<String, String> given;
    private final boolean fromFile;
    private final List<String> warnings = new ArrayList<>();
    /** Line of each key of the configuration file. */
    private final Map<String, Integer> lines = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private Settings(Flags flags, Map<String, String> given, boolean fromFile) {
        this.flags = flags;
        this.given = given;
        this.fromFile = fromFile;
    }

    static Settings of(Flags flags, Map<String, String> line, Map<String, String> environment) {
        String file = line.getOrDefault("config-file", environment.getOrDefault("ETCD_CONFIG_FILE", ""));
        if (!file.isEmpty()) {
            Settings settings = new Settings(flags, new LinkedHashMap<>(), true);
            settings.addFile(Path.of(file));
            return settings;
        }
        Settings settings = new Settings(flags, new LinkedHashMap<>(line), false);
        settings.addEnvironment(environment);
        return settings;
    }

    private void addEnvironment(Map<String, String> environment) {
        Map<String, Flag> byVariable = new LinkedHashMap<>();
        flags.all().forEach(flag -> byVariable.put(flag.variable(), flag));
        byVariable.keySet().removeAll(SPECIAL_VARIABLES);
        byVariable.put("QUORATE_STORAGE", flags.get("storage"));
        byVariable.put("QUORATE_PEER_TRANSPORT", flags.get("peer-transport"));
        byVariable.put("QUORATE_AUDIT_LOG", flags.get("audit-log"));
        for (String name : List.of("backup-dir", "backup-interval", "backup-retention", "memory-budget-bytes")) {
            byVariable.put("QUORATE_" + name.toUpperCase(Locale.ROOT).replace('-', '_'), flags.get(name));
        }
        environment.forEach((variable, value) -> {
            Flag flag = byVariable.get(variable);
            if (flag == null) {
                if (variable.startsWith(PREFIX) && !SPECIAL_VARIABLES.contains(variable)) {
                    warnings.add("unrecognized environment variable " + variable); // the value may be a secret
                }
            } else if (given.containsKey(flag.name())) {
                throw new InvalidException(
                        "conflicting environment variable is shadowed by corresponding command-line flag"
                                + " (either unset environment variable or disable flag): " + variable);
            } else if (!value.isEmpty()) {
                set(flag, value, variable);
            }
        });
    }

    private void set(Flag flag, String value, String where) {
        try {
            Values.check(flag, value);
        } catch (IllegalArgumentException e) {
            throw new InvalidException("invalid value \"" + value + "\" for " + where + ": " + e.getMessage());
        }
        given.put(flag.name(), value);
    }

    private void addFile(Path file) {
        Map<String, Object> entries;
        String text = "";
        try {
            text = UserText.readAll(file);
            entries = ConfigFile.parse(text);
            lines.putAll(ConfigFile.lines(text, warnings::add));
        } catch (NoSuchFileException e) {
            throw new InvalidException("open " + file + ": no such file or directory");
        } catch (AccessDeniedException e) {
            throw new InvalidException("open " + file + ": permission denied");
        } catch (IOException e) {
            throw new InvalidException("open " + file + ": " + e.getMessage());
        } catch (RuntimeException e) {
            throw new InvalidException("error converting YAML to JSON: " + file + ": " + e.getMessage()
                    + (text.contains("\u00a0") ? "; replace the no-break spaces by spaces" : ""));
        }
        if (entries.isEmpty()) {
            warnings.add("the configuration file " + file + " has no settings; all have their default values");
        }
        addTree("", entries);
    }

    private void addTree(String section, Map<?, ?> entries) {
        entries.forEach((name, value) -> {
            String key = section + name;
            Flag flag = flags.byYamlKey(key);
            if (flag != null) {
                addEntry(flag, value);
            } else if (SECURITY_SECTIONS.contains(
                    section.toLowerCase(Locale.ROOT).replace(".", ""))) {
                throw new InvalidException("unknown key " + key + " in the configuration file" + place(key));
            } else if (value instanceof Map<?, ?> nested) {
                addTree(key + ".", nested);
            } else if (SECURITY_SECTIONS.contains(key.toLowerCase(Locale.ROOT))) {
                throw new InvalidException(key + " in the configuration file must be a section");
            } else { // etcd ignores it, so files with keys of other versions must start
                warnings.add("unknown key " + key + " in the configuration file" + place(key) + " is ignored");
            }
        });
    }

    private String place(String key) {
        return lines.containsKey(key) ? " (line " + lines.get(key) + ")" : "";
    }

    private void addEntry(Flag flag, Object value) {
        String key = flag.yamlKey();
        String text = ConfigFile.textOf(flag, value, place(key));
        if (flag.type().startsWith("choice ") || (flag.type().startsWith("enum ") && text.isEmpty())) {
            given.put(flag.name(), flag.fallback()); // as etcd, which ignores the first and completes the second
            return;
        }
        try {
            Values.check(flag, text);
        } catch (IllegalArgumentException e) {
            throw new InvalidException(
                    switch (flag.type().split(" ", 2)[0]) {
                        case "urls" -> "unexpected error setting up " + key + ": " + e.getMessage();
                        case "gates" -> FailureText.of(e);
                        case "enum" -> "unexpected clusterState \"" + text + "\"";
                        default -> "invalid value \"" + text + "\" for " + key + ": " + e.getMessage();
                    });
        }
        given.put(flag.name(), text);
    }

    /** Thrown when a setting is invalid or not supported. */
    static final class InvalidException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        InvalidException(String message) {
            super(message);
        }
    }

    String get(String name) {
        return given.getOrDefault(name, flags.get(name).fallback());
    }

    List<String> warnings() {
        return warnings;
    }

    /** Returns whether a value equals the default. */
    private static boolean asksForNothing(Flag flag, String value) {
        return value.isEmpty()
                || value.equals(flag.fallback())
                || (flag.isBoolean() && Values.bool(value) == Values.bool(flag.fallback()));
    }

    /** Rejects invalid settings, and collects warnings for settings without effect. */
    void verify() {
        Verification.check(this);
        for (Map.Entry<String, String> setting : given.entrySet()) {
            Flag flag = flags.get(setting.getKey());
            if (asksForNothing(flag, setting.getValue())) {
                continue;
            }
            switch (flag.support()) {
                case REPLACED ->
                    warnings.add(flag.shownName() + " has no effect on the Java virtual machine;"
                            + " docs/maintenance.md names the alternative");
                case IGNORED -> warnings.add(flag.shownName() + " has no effect; etcd ignores it too");
                case SERVED, BUILT_IN -> {}
            }
        }
        DEPRECATED.keySet().stream()
                .sorted()
                .filter(given::containsKey)
                .filter(name -> !name.equals("v2-deprecation") || !discardsV2Data())
                .forEach(name -> warnings.add(Objects.requireNonNull(DEPRECATED.get(name))));
        if (isEnabled(FeatureGate.SET_MEMBER_LOCAL_ADDR) && advertisedAddress().isEmpty()) {
            warnings.add("unable to set a member local address due to lack of suitable local addresses"
                    + " in --initial-advertise-peer-urls");
        }
        gates().forEach((gate, on) -> {
            if (!FeatureGate.named(gate).map(FeatureGate::isServed).orElse(false)) {
                warnings.add(
                        "--feature-gates " + gate + "=" + on + " has no effect: transactions copy no write buffer");
            }
        });
    }

    /** Returns whether the member may discard the data of etcd's v2 store. etcd 3.6 has the second value for that. */
    boolean discardsV2Data() {
        return Set.of("write-only-drop-data", "write-only-skip-check").contains(get("v2-deprecation"));
    }

    boolean isGiven(String name) {
        return given.containsKey(name);
    }

    /** Returns whether the settings come from a configuration file. */
    boolean areFromFile() {
        return fromFile;
    }

    /** Returns URLs as etcd writes them; an empty string means the default. */
    List<String> urls(String name) {
        String text = get(name);
        return Values.urls(text.isEmpty() ? flags.get(name).fallback() : text);
    }

    Map<String, Boolean> gates() {
        return Values.gates(get("feature-gates"));
    }

    boolean isEnabled(FeatureGate gate) {
        return gate.isEnabled(gates());
    }

    long number(String name) {
        return Values.unsigned(get(name));
    }

    private int small(String name) {
        return (int) Math.min(Integer.MAX_VALUE, number(name));
    }

    private Duration durationOr(String name, Duration fallback) {
        Duration value = Values.duration(get(name));
        return value.isZero() ? fallback : value;
    }

    Path dataDir() {
        String folder = given.getOrDefault("data-dir", "");
        return Path.of(folder.isEmpty() ? get("name") + ".etcd" : folder);
    }

    private boolean truth(String name) {
        return Values.bool(get(name));
    }

    /** Returns the initial cluster. If only the name is set, the cluster consists of this member. */
    InitialCluster initialCluster() {
        String cluster = get("initial-cluster");
        Flag flag = flags.get("initial-cluster");
        if (!get("name").equals(flags.get("name").fallback()) && cluster.equals(flag.fallback())) {
            String named = get("name").isEmpty() ? flags.get("name").fallback() : get("name");
            cluster = urls("initial-advertise-peer-urls").stream()
                    .map(url -> named + "=" + url)
                    .collect(Collectors.joining(","));
        }
        return InitialCluster.parse(cluster);
    }

    private List<String> list(String name) {
        String text = get(name);
        return text.isEmpty() ? List.of() : List.of(text.split(",", -1));
    }

    /** Returns the TLS versions and cipher suites; fails with the message of etcd if they are invalid. */
    TlsProtocols tlsProtocols() {
        return TlsProtocols.of(get("tls-min-version"), get("tls-max-version"), list("cipher-suites"));
    }

    private TlsConfig clientTls() {
        return tls(
                "",
                new CertificateRules(
                        truth("client-cert-auth"),
                        list("client-transport-security.allowed-cn"),
                        list("client-cert-allowed-hostname"),
                        !truth("client-transport-security.skip-client-san-verification")));
    }

    private TlsConfig peerTls() {
        return tls(
                "peer-",
                new CertificateRules(
                        truth("peer-client-cert-auth"),
                        list("peer-cert-allowed-cn"),
                        list("peer-cert-allowed-hostname"),
                        !truth("peer-skip-client-san-verification")));
    }

    private TlsConfig tls(String side, CertificateRules rules) {
        TlsFiles files = new TlsFiles(
                get(side + "cert-file"),
                get(side + "key-file"),
                get(side + "client-cert-file"),
                get(side + "client-key-file"),
                get(side + "trusted-ca-file"),
                get(side.isEmpty() ? "client-crl-file" : "peer-crl-file"));
        return new TlsConfig(
                new TlsSettings(files, rules, tlsProtocols(), false),
                truth(side + "auto-tls"),
                small("self-signed-cert-validity"));
    }

    /** Returns the configuration of the member. */
    MemberConfig toConfig() {
        return new MemberConfig(
                get("name"), storage(), cluster(), clients(), peers(), consensus(), service(), maintenance());
    }

    private StorageConfig storage() {
        String walDir = get("wal-dir");
        return new StorageConfig(
                engine(),
                dataDir(),
                walDir.isEmpty() ? Optional.empty() : Optional.of(Path.of(walDir)),
                small("max-wals"),
                small("max-snapshots"),
                truth("unsafe-no-fsync"),
                commits());
    }

    /**
     * Returns the storage engine. Without the flag, it is the one that has written the data directory. For a new
     * directory, the launcher can set another default than that of the flag.
     */
    private String engine() {
        return given.containsKey("storage")
                ? get("storage")
                : DataDir.storedEngine(dataDir())
                        .orElseGet(() -> System.getProperty("quorate.storage", get("storage")));
    }

    private CommitSettings commits() {
        long interval = Values.duration(get("backend-batch-interval")).toMillis();
        int changes = small("backend-batch-limit");
        CommitSettings defaults = CommitSettings.DEFAULTS;
        return new CommitSettings(
                interval > 0 ? (int) Math.min(interval, Integer.MAX_VALUE) : defaults.intervalMillis(),
                changes > 0 ? changes : defaults.changesMax());
    }

    private ClusterConfig cluster() {
        return new ClusterConfig(
                Optional.of(initialCluster()),
                get("initial-cluster-state").equals("existing")
                        ? ClusterConfig.State.EXISTING
                        : ClusterConfig.State.NEW,
                get("initial-cluster-token"),
                truth("force-new-cluster"),
                truth("strict-reconfig-check"),
                (int) Values.number(get("max-learners")),
                discovery());
    }

    private DiscoverySettings discovery() {
        return new DiscoverySettings(
                get("discovery"),
                get("discovery-proxy"),
                list("discovery-endpoints"),
                get("discovery-token"),
                new DiscoverySettings.ClientSettings(
                        Values.duration(get("discovery-dial-timeout")),
                        Values.duration(get("discovery-request-timeout")),
                        Values.duration(get("discovery-keepalive-time")),
                        Values.duration(get("discovery-keepalive-timeout")),
                        new DiscoverySettings.Certificates(
                                get("discovery-cert"),
                                get("discovery-key"),
                                get("discovery-cacert"),
                                truth("discovery-insecure-transport"),
                                truth("discovery-insecure-skip-tls-verify")),
                        get("discovery-user"),
                        get("discovery-password")),
                get("discovery-srv"),
                get("discovery-srv-name"));
    }

    private ClientConfig clients() {
        return new ClientConfig(
                urls("listen-client-urls"),
                urls("advertise-client-urls"),
                new HttpSettings(
                        urls("listen-client-http-urls"),
                        Values.set(get("cors")),
                        Values.set(get("host-whitelist")),
                        truth("enable-grpc-gateway"),
                        truth("enable-v2")),
                urls("listen-metrics-urls"),
                clientTls(),
                number("max-concurrent-streams"),
                new KeepAlive(
                        Values.duration(get("grpc-keepalive-min-time")),
                        Values.duration(get("grpc-keepalive-interval")),
                        Values.duration(get("grpc-keepalive-timeout"))));
    }

    private PeerConfig peers() {
        return new PeerConfig(
                urls("listen-peer-urls"),
                urls("initial-advertise-peer-urls"),
                peerTls(),
                get("peer-transport"),
                new SocketConfig(
                        truth("socket-reuse-port"),
                        Values.duration(get("raft-read-timeout")),
                        Values.duration(get("raft-write-timeout")),
                        isEnabled(FeatureGate.SET_MEMBER_LOCAL_ADDR) ? advertisedAddress() : ""));
    }

    /**
     * Returns the first IP address of the advertised peer URLs that other members can use; empty if all are names or
     * local addresses. Source: etcd v3.7.1, {@code InferLocalAddr} in {@code embed/config.go}.
     */
    private String advertisedAddress() {
        return urls("initial-advertise-peer-urls").stream()
                .map(url -> MemberUrl.parse(url).host())
                .filter(host -> IpAddresses.isIpAddress(host) && isOnNetwork(host))
                .findFirst()
                .orElse("");
    }

    private static boolean isOnNetwork(String address) {
        try {
            InetAddress parsed = InetAddress.getByName(address);
            return !parsed.isLoopbackAddress() && !parsed.isAnyLocalAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("not an IP address: " + address, e);
        }
    }

    private ConsensusConfig consensus() {
        return new ConsensusConfig(
                number("heartbeat-interval"),
                number("election-timeout"),
                truth("pre-vote"),
                truth("initial-election-tick-advance"),
                number("snapshot-count"),
                number("snapshot-catchup-entries"));
    }

    private ServiceConfig service() {
        return new ServiceConfig(
                Values.number(get("quota-backend-bytes")),
                small("max-request-bytes"),
                small("max-txn-ops"),
                durationOr("watch-progress-notify-interval", ServiceConfig.DEFAULTS.watchProgressInterval()),
                new LeaseConfig(
                        isEnabled(FeatureGate.LEASE_CHECKPOINT),
                        isEnabled(FeatureGate.FAST_LEASE_KEEP_ALIVE),
                        isEnabled(FeatureGate.PRIORITY_REQUEST)),
                compaction(),
                auth(),
                Values.number(get("memory-budget-bytes")));
    }

    private MaintenanceConfig maintenance() {
        return new MaintenanceConfig(
                new MonitoringConfig(
                        Values.duration(get("warning-apply-duration")),
                        Values.duration(get("warning-unary-request-duration")),
                        get("metrics").equals("extensive")),
                new CorruptionConfig(
                        isEnabled(FeatureGate.INITIAL_CORRUPT_CHECK),
                        Values.duration(get("corrupt-check-time")),
                        isEnabled(FeatureGate.COMPACT_HASH_CHECK)
                                ? Values.duration(get("compact-hash-check-time"))
                                : Duration.ZERO),
                backup(),
                Values.duration(get("downgrade-check-time")),
                number("bootstrap-defrag-threshold-megabytes") << 20,
                isEnabled(FeatureGate.STOP_GRPC_SERVICE_ON_DEFRAG));
    }

    private BackupConfig backup() {
        String folder = get("backup-dir");
        return new BackupConfig(
                folder.isEmpty() ? Optional.empty() : Optional.of(Path.of(folder)),
                Values.duration(get("backup-interval")),
                small("backup-retention"));
    }

    private AuthConfig auth() {
        return new AuthConfig(
                get("auth-token"), Duration.ofSeconds(small("auth-token-ttl")), small("bcrypt-cost"), get("audit-log"));
    }

    private CompactionConfig compaction() {
        CompactionConfig defaults = CompactionConfig.DEFAULTS;
        boolean byRevision = get("auto-compaction-mode").equals("revision");
        int batch = (int) Values.number(get("compaction-batch-limit"));
        return new CompactionConfig(
                byRevision ? CompactionConfig.Mode.REVISION : CompactionConfig.Mode.PERIODIC,
                retention(byRevision),
                batch == 0 ? defaults.batchLimit() : batch,
                durationOr("compaction-sleep-interval", defaults.batchPause()));
    }

    /**
     * Parses the retention. For periodic compaction, a plain number is in hours. For revisions, a duration counts in
     * nanoseconds.
     */
    private long retention(boolean byRevision) {
        String text = get("auto-compaction-retention");
        if (text.isEmpty()) {
            return 0;
        } else if (text.matches("[+]?[0-9]+")) {
            long number =
                    new BigInteger(text).min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
            return byRevision ? number : TimeUnit.HOURS.toNanos(number);
        }
        try {
            return Values.duration(text).toNanos();
        } catch (IllegalArgumentException e) {
            String problem = text.matches("[-+]?[0-9.]+") ? "missing unit in" : "invalid";
            throw new InvalidException(
                    "error parsing CompactionRetention: time: " + problem + " duration \"" + text + "\"");
        }
    }
}
