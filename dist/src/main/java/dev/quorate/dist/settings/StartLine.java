/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.DatabaseFlags;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Log line that lists all settings at start-up. Operators and etcd's own tests search it.
 *
 * <p>Source: etcd v3.7.1, {@code print} in {@code server/embed/etcd.go}; names and forms are the same.
 */
@API(status = API.Status.INTERNAL)
public final class StartLine {
    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;

    private LoggingEventBuilder line;

    private StartLine(LoggingEventBuilder line) {
        this.line = line;
    }

    /** Logs the line. */
    public static void log(MemberConfig config, Logger log) {
        StartLine start = new StartLine(log.atInfo());
        start.addProcess();
        if (DatabaseFlags.isGiven(config)) {
            start.addInstance(config);
        } else {
            start.addMember(config);
            start.addService(config);
        }
        start.line.log("starting an etcd server");
    }

    /**
     * Returns the address at which a browser on this machine opens the console, if there is one.
     *
     * @param clientUrls with the actual port numbers
     */
    public static Optional<String> consoleAddress(HttpSettings http, List<String> clientUrls) {
        if (!http.console() || !http.gateway()) {
            return Optional.empty();
        }
        return (http.urls().isEmpty() ? clientUrls : http.urls())
                .stream()
                        .filter(url -> url.startsWith("http") && !url.endsWith(":0"))
                        .map(url -> url.replace("//0.0.0.0:", "//localhost:").replace("//[::]:", "//localhost:")
                                + "/console/")
                        .findFirst();
    }

    private void addProcess() {
        add("etcd-version", EtcdVersion.SERVER);
        add("quorate-version", Usage.ownVersion());
        add("java-version", Runtime.version().toString());
        add("max-cpu-available", Runtime.getRuntime().availableProcessors());
        add("max-heap-bytes", Runtime.getRuntime().maxMemory());
    }

    private void addInstance(MemberConfig config) {
        add("name", config.name());
        add("storage", config.get(Flags.STORAGE));
        addClientUrls(config);
    }

    private void addMember(MemberConfig config) {
        Path member = config.get(Flags.DATA_DIR).resolve("member");
        boolean initialized = Files.exists(member);
        add("member-initialized", initialized);
        add("name", config.name());
        add("data-dir", config.get(Flags.DATA_DIR).toString());
        add("wal-dir", config.text(Flags.WAL_DIR));
        add("member-dir", member.toString());
        add("storage", config.get(Flags.STORAGE));
        add("force-new-cluster", config.get(Flags.FORCE_NEW_CLUSTER));
        long ticks = config.get(Flags.ELECTION_TIMEOUT) / config.get(Flags.HEARTBEAT_INTERVAL);
        add("heartbeat-interval", DurationText.format(Duration.ofMillis(config.get(Flags.HEARTBEAT_INTERVAL))));
        add("election-timeout", DurationText.format(Duration.ofMillis(ticks * config.get(Flags.HEARTBEAT_INTERVAL))));
        add("initial-election-tick-advance", config.get(Flags.INITIAL_ELECTION_TICK_ADVANCE));
        add("snapshot-count", config.get(Flags.SNAPSHOT_COUNT));
        add("max-wals", config.get(Flags.MAX_WALS));
        add("max-snapshots", config.get(Flags.MAX_SNAPSHOTS));
        add("snapshot-catchup-entries", config.get(Flags.SNAPSHOT_CATCHUP_ENTRIES));
        add("initial-advertise-peer-urls", config.get(Flags.INITIAL_ADVERTISE_PEER_URLS));
        add("listen-peer-urls", config.get(Flags.LISTEN_PEER_URLS));
        addClientUrls(config);
        add("cors", config.get(Flags.CORS).stream().sorted().toList());
        add("host-whitelist", config.get(Flags.HOST_WHITELIST).stream().sorted().toList());
        add(
                "initial-cluster",
                initialized
                        ? ""
                        : config.get(Flags.INITIAL_CLUSTER).orElseThrow().toString());
        add("initial-cluster-state", config.text(Flags.INITIAL_CLUSTER_STATE));
        add("initial-cluster-token", config.get(Flags.INITIAL_CLUSTER_TOKEN));
    }

    private void addClientUrls(MemberConfig config) {
        add("advertise-client-urls", config.get(Flags.ADVERTISE_CLIENT_URLS));
        add("listen-client-urls", config.get(Flags.LISTEN_CLIENT_URLS));
        add("listen-metrics-urls", config.get(Flags.LISTEN_METRICS_URLS));
    }

    private void addService(MemberConfig config) {
        long quota = config.get(Flags.QUOTA_BACKEND_BYTES);
        add("quota-backend-bytes", quota == 0 ? DEFAULT_QUOTA_BYTES : quota);
        add("max-request-bytes", config.get(Flags.MAX_REQUEST_BYTES));
        add("max-concurrent-streams", config.get(Flags.MAX_CONCURRENT_STREAMS));
        add("pre-vote", config.get(Flags.PRE_VOTE));
        add("feature-gates", config.text(Flags.FEATURE_GATES));
        add("initial-corrupt-check", config.isEnabled(FeatureGate.INITIAL_CORRUPT_CHECK));
        add("corrupt-check-time-interval", DurationText.format(config.get(Flags.CORRUPT_CHECK_TIME)));
        add("compact-check-time-interval", config.text(Flags.COMPACT_HASH_CHECK_TIME));
        add("auto-compaction-mode", config.text(Flags.AUTO_COMPACTION_MODE));
        String retention =
                DurationText.format(Duration.ofNanos(config.retention().amount()));
        add("auto-compaction-retention", retention);
        add("auto-compaction-interval", retention);
        add("max-learners", config.get(Flags.MAX_LEARNERS));
        add("v2-deprecation", "write-only"); // always, as in etcd
    }

    private void add(String name, Object value) {
        line = line.addKeyValue(name, value);
    }
}
