/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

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
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Configuration of a member: a value for each of the {@link Flags}.
 *
 * <p>The defaults are those of etcd, except that the member listens on no URL. Settings are changed by copying:
 *
 * <pre>{@code
 * MemberConfig config = MemberConfig.DEFAULTS
 *         .with(Flags.NAME, "a")
 *         .with(Flags.DATA_DIR, Path.of("/var/lib/quorate"))
 *         .with(Flags.LISTEN_CLIENT_URLS, List.of("http://127.0.0.1:2379"));
 * }</pre>
 *
 * <p>The values are checked when the member starts. Immutable.
 */
@API(status = API.Status.STABLE)
public final class MemberConfig {
    /** The configuration in which no setting is set. */
    public static final MemberConfig DEFAULTS = new MemberConfig(Map.of());

    private static final int AUTOPILOT_LEARNERS_MAX = 16;

    private final Map<Setting<?>, Object> values;

    /**
     * History that automatic compaction retains.
     *
     * @param byTime true to retain a duration, false to retain a number of revisions
     * @param amount nanoseconds or revisions; 0 turns automatic compaction off
     */
    @API(status = API.Status.INTERNAL)
    public record Retention(boolean byTime, long amount) {}

    private MemberConfig(Map<Setting<?>, Object> values) {
        this.values = values;
    }

    /** Returns the value of a setting, which is its default unless it is set. */
    @SuppressWarnings("unchecked") // only a value of the setting's type is stored
    public <T> T get(Setting<T> setting) {
        return (T) values.getOrDefault(setting, setting.defaultValue());
    }

    /** Returns whether a setting has been given a value, even if that equals its default. */
    public boolean isSet(Setting<?> setting) {
        return values.containsKey(setting);
    }

    /** Returns whether a feature gate is enabled. */
    public boolean isEnabled(FeatureGate gate) {
        return gate.isEnabled(get(Flags.FEATURE_GATES));
    }

    /**
     * Returns a copy in which a setting has this value.
     *
     * @throws InvalidSettingException if the value is none of the setting's choices, or names an unknown feature gate
     */
    public <T> MemberConfig with(Setting<T> setting, T value) {
        if (EnumSet.of(Setting.Type.GATES, Setting.Type.CHOICE, Setting.Type.CHOICES)
                .contains(setting.type())) {
            setting.check(Values.text(value), setting.name());
        }
        Map<Setting<?>, Object> changed = new LinkedHashMap<>(values);
        changed.put(
                setting,
                switch (value) {
                    case List<?> list -> List.copyOf(list);
                    case Set<?> set -> Set.copyOf(set);
                    case Map<?, ?> map -> Map.copyOf(map);
                    default -> setting.orDefault(value);
                });
        return new MemberConfig(changed);
    }

    /** Returns a copy in which a setting has this number, which may be written as an {@code int}. */
    public MemberConfig with(Setting<Long> setting, long value) {
        return with(setting, Long.valueOf(value));
    }

    /** Returns a copy in which a feature gate is enabled or disabled. */
    public MemberConfig with(FeatureGate gate, boolean enabled) {
        return withGates(Map.of(gate.text(), enabled));
    }

    /** Returns a copy with a changed audit log, which is the same as setting {@link Flags#AUDIT_LOG}. */
    public MemberConfig withService(UnaryOperator<ServiceConfig> change) {
        ServiceConfig now = new ServiceConfig(new AuthConfig(get(Flags.AUDIT_LOG)));
        return with(Flags.AUDIT_LOG, change.apply(now).auth().auditLog());
    }

    /**
     * Returns a copy with the settings that are given as text. Feature gates add to those that are set.
     *
     * @param given by name; the texts have passed {@link Setting#check}
     */
    @API(status = API.Status.INTERNAL)
    public MemberConfig withTexts(Map<String, String> given) {
        MemberConfig config = this;
        for (Setting<?> setting : Flags.declared().all()) {
            if (setting.isGivenIn(given)) {
                config = setting.type() == Setting.Type.GATES
                        ? config.withGates(Flags.FEATURE_GATES.valueIn(given))
                        : config.withText(setting, given);
            }
        }
        return config;
    }

    private <T> MemberConfig withText(Setting<T> setting, Map<String, String> given) {
        return with(setting, setting.valueIn(given));
    }

    private MemberConfig withGates(Map<String, Boolean> gates) {
        Map<String, Boolean> all = new HashMap<>(get(Flags.FEATURE_GATES));
        all.putAll(gates);
        return with(Flags.FEATURE_GATES, all);
    }

    /** Returns the value of a setting as it would be written in a flag. */
    @API(status = API.Status.INTERNAL)
    public String text(Setting<?> setting) {
        return Values.text(get(setting));
    }

    /** Returns the name of the member. */
    public String name() {
        return get(Flags.NAME);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MemberConfig config && values.equals(config.values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }

    /** Names the settings that are set, without their values, which may be secrets. */
    @Override
    public String toString() {
        return "MemberConfig" + values.keySet();
    }

    // The remaining methods combine settings. A single setting needs no method.

    /** Returns the initial members with normalized URLs; this member alone if none are given. */
    @API(status = API.Status.INTERNAL)
    public InitialCluster seeds() {
        return get(Flags.INITIAL_CLUSTER)
                .orElseGet(() -> InitialCluster.of(name(), get(Flags.INITIAL_ADVERTISE_PEER_URLS)))
                .normalized();
    }

    /** Returns whether the member has a port for clients. */
    @API(status = API.Status.INTERNAL)
    public boolean servesClients() {
        return !get(Flags.LISTEN_CLIENT_URLS).isEmpty();
    }

    /** Returns the advertised client URLs, or the listen URLs if there are none. */
    @API(status = API.Status.INTERNAL)
    public List<String> publishedUrls() {
        List<String> advertised = get(Flags.ADVERTISE_CLIENT_URLS);
        return advertised.isEmpty() ? get(Flags.LISTEN_CLIENT_URLS) : advertised;
    }

    /** Returns how long a request may wait for consensus: five seconds and two election timeouts, as in etcd. */
    @API(status = API.Status.INTERNAL)
    public long requestTimeoutMillis() {
        return 5000 + 2 * get(Flags.ELECTION_TIMEOUT);
    }

    /** Returns how many instances that are not seeds the autopilot admits. */
    @API(status = API.Status.INTERNAL)
    public int autopilotLearnersMax() {
        return isSet(Flags.MAX_LEARNERS) ? get(Flags.MAX_LEARNERS) : AUTOPILOT_LEARNERS_MAX;
    }

    /** Returns the initial snapshot if it is a file or a directory. */
    @API(status = API.Status.INTERNAL)
    public Optional<Path> initialPath() {
        return get(Flags.INITIAL_SNAPSHOT)
                .filter(text -> !ConfigRules.isUrl(text))
                .map(Path::of);
    }

    /** Returns the initial snapshot if it is a bucket. */
    @API(status = API.Status.INTERNAL)
    public Optional<String> initialUrl() {
        return get(Flags.INITIAL_SNAPSHOT).filter(ConfigRules::isUrl);
    }

    /** Returns whether scheduled backups have a location. */
    @API(status = API.Status.INTERNAL)
    public boolean writesBackups() {
        return get(Flags.BACKUP_DIR).isPresent() || get(Flags.BACKUP_URL).isPresent();
    }

    /** Returns whether keys and users of etcd's v2 store are discarded, instead of rejected. */
    @API(status = API.Status.INTERNAL)
    public boolean discardsV2Data() {
        return Set.of("write-only-drop-data", "write-only-skip-check").contains(get(Flags.V2_DEPRECATION));
    }

    /** Returns the kind of auth tokens, without its options. */
    @API(status = API.Status.INTERNAL)
    public String tokenType() {
        return get(Flags.AUTH_TOKEN).split(",", 2)[0];
    }

    /** Returns the cost of password hashes, which is the default if bcrypt does not support the given one. */
    @API(status = API.Status.INTERNAL)
    public int bcryptCost() {
        int cost = get(Flags.BCRYPT_COST);
        return cost >= 4 && cost <= 31 ? cost : Flags.BCRYPT_COST.defaultValue();
    }

    /** Returns the retention in the unit of its mode, or throws an {@link InvalidSettingException}. */
    @API(status = API.Status.INTERNAL)
    public Retention retention() {
        boolean byTime = get(Flags.AUTO_COMPACTION_MODE) == Flags.CompactionMode.PERIODIC;
        return new Retention(byTime, Values.retention(get(Flags.AUTO_COMPACTION_RETENTION), byTime));
    }

    /** Returns the interval at which the leader compares compaction hashes; zero for never. */
    @API(status = API.Status.INTERNAL)
    public Duration compactHashCheckInterval() {
        return isEnabled(FeatureGate.COMPACT_HASH_CHECK) ? get(Flags.COMPACT_HASH_CHECK_TIME) : Duration.ZERO;
    }

    /** Returns the bytes that a defragmentation at startup must free; 0 for never. */
    @API(status = API.Status.INTERNAL)
    public long defragmentationBytes() {
        return Math.min(Long.MAX_VALUE >> 20, get(Flags.BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES)) << 20;
    }

    /** Returns when the engine {@code bbolt} commits. */
    @API(status = API.Status.INTERNAL)
    public CommitSettings commits() {
        long millis =
                Math.min(Integer.MAX_VALUE, get(Flags.BACKEND_BATCH_INTERVAL).toMillis());
        int changes = get(Flags.BACKEND_BATCH_LIMIT);
        return new CommitSettings(
                millis > 0 ? (int) millis : CommitSettings.DEFAULTS.intervalMillis(),
                changes > 0 ? changes : CommitSettings.DEFAULTS.changesMax());
    }

    /** Returns the settings of HTTP on the client ports. */
    @API(status = API.Status.INTERNAL)
    public HttpSettings httpSettings() {
        return new HttpSettings(
                get(Flags.LISTEN_CLIENT_HTTP_URLS),
                get(Flags.CORS),
                get(Flags.HOST_WHITELIST),
                get(Flags.ENABLE_GRPC_GATEWAY),
                get(Flags.ENABLE_V2),
                get(Flags.ENABLE_CONSOLE));
    }

    /** Returns the settings of pings on client connections. */
    @API(status = API.Status.INTERNAL)
    public KeepAlive keepAlive() {
        return new KeepAlive(
                get(Flags.GRPC_KEEPALIVE_MIN_TIME),
                get(Flags.GRPC_KEEPALIVE_INTERVAL),
                get(Flags.GRPC_KEEPALIVE_TIMEOUT));
    }

    /** Returns the certificates and rules of one side, or throws an {@link InvalidSettingException}. */
    @API(status = API.Status.INTERNAL)
    public TlsSettings tls(Flags.TlsSide side) {
        TlsFiles files = new TlsFiles(
                get(side.certFile),
                get(side.keyFile),
                get(side.clientCertFile),
                get(side.clientKeyFile),
                get(side.trustedCaFile),
                get(side.crlFile));
        CertificateRules rules = new CertificateRules(
                get(side.clientCertAuth),
                get(side.allowedCn),
                get(side.allowedHostname),
                !get(side.skipClientSanVerification));
        return new TlsSettings(files, rules, tlsProtocols(), false);
    }

    TlsProtocols tlsProtocols() {
        try {
            return TlsProtocols.of(get(Flags.TLS_MIN_VERSION), get(Flags.TLS_MAX_VERSION), get(Flags.CIPHER_SUITES));
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException(FailureText.of(e));
        }
    }

    /** Returns how the member finds the initial members. */
    @API(status = API.Status.INTERNAL)
    public DiscoverySettings discovery() {
        return new DiscoverySettings(
                get(Flags.DISCOVERY),
                get(Flags.DISCOVERY_PROXY),
                get(Flags.DISCOVERY_ENDPOINTS),
                get(Flags.DISCOVERY_TOKEN),
                new DiscoverySettings.ClientSettings(
                        get(Flags.DISCOVERY_DIAL_TIMEOUT),
                        get(Flags.DISCOVERY_REQUEST_TIMEOUT),
                        get(Flags.DISCOVERY_KEEPALIVE_TIME),
                        get(Flags.DISCOVERY_KEEPALIVE_TIMEOUT),
                        new DiscoverySettings.Certificates(
                                get(Flags.DISCOVERY_CERT),
                                get(Flags.DISCOVERY_KEY),
                                get(Flags.DISCOVERY_CACERT),
                                get(Flags.DISCOVERY_INSECURE_TRANSPORT),
                                get(Flags.DISCOVERY_INSECURE_SKIP_TLS_VERIFY)),
                        get(Flags.DISCOVERY_USER),
                        get(Flags.DISCOVERY_PASSWORD)),
                get(Flags.DISCOVERY_SRV),
                get(Flags.DISCOVERY_SRV_NAME));
    }

    /**
     * Returns the source address of connections to peers; empty to let the system choose. With its feature gate, that
     * is the first advertised IP address that other members can use. Source: etcd v3.7.1, {@code InferLocalAddr} in
     * {@code embed/config.go}.
     */
    @API(status = API.Status.INTERNAL)
    public String localAddress() {
        if (isEnabled(FeatureGate.SET_MEMBER_LOCAL_ADDR)) {
            for (String url : get(Flags.INITIAL_ADVERTISE_PEER_URLS)) {
                String host = MemberUrl.parse(url).host();
                if (IpAddresses.isIpAddress(host) && isOnNetwork(host)) {
                    return host;
                }
            }
        }
        return "";
    }

    private static boolean isOnNetwork(String address) {
        try {
            InetAddress parsed = InetAddress.getByName(address);
            return !parsed.isLoopbackAddress() && !parsed.isAnyLocalAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("not an IP address: " + address, e);
        }
    }
}
