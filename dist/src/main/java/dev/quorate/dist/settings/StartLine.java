/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.server.config.ConsensusConfig;
import dev.quorate.server.config.CorruptionConfig;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.MemberFlags;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
    public static void log(Settings settings, MemberFlags.Result member, Logger log) {
        StartLine start = new StartLine(log.atInfo());
        start.addProcess();
        if (member.database().isGiven()) {
            start.addInstance(member.config());
        } else {
            start.addMember(settings, member.config());
            start.addService(settings, member.config(), member.gates());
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
        add("storage", config.storage().engine());
        addClientUrls(config);
    }

    private void addMember(Settings settings, MemberConfig config) {
        Path member = config.storage().dataDir().resolve("member");
        boolean initialized = Files.exists(member);
        add("member-initialized", initialized);
        add("name", config.name());
        add("data-dir", config.storage().dataDir().toString());
        add("wal-dir", settings.get("wal-dir"));
        add("member-dir", member.toString());
        add("storage", config.storage().engine());
        add("force-new-cluster", config.cluster().forceNew());
        ConsensusConfig raft = config.consensus();
        long ticks = raft.electionMillis() / raft.heartbeatMillis();
        add("heartbeat-interval", DurationText.format(Duration.ofMillis(raft.heartbeatMillis())));
        add("election-timeout", DurationText.format(Duration.ofMillis(ticks * raft.heartbeatMillis())));
        add("initial-election-tick-advance", raft.initialElectionTickAdvance());
        add("snapshot-count", raft.snapshotCount());
        add("max-wals", config.storage().walsMax());
        add("max-snapshots", config.storage().snapshotsMax());
        add("snapshot-catchup-entries", raft.snapshotCatchUpEntries());
        add("initial-advertise-peer-urls", config.peers().advertiseUrls());
        add("listen-peer-urls", config.peers().listenUrls());
        addClientUrls(config);
        add("cors", sorted(settings.get("cors")));
        add("host-whitelist", sorted(settings.get("host-whitelist")));
        add(
                "initial-cluster",
                initialized
                        ? ""
                        : config.cluster().initialMembers().orElseThrow().toString());
        add("initial-cluster-state", settings.get("initial-cluster-state"));
        add("initial-cluster-token", config.cluster().token());
    }

    private void addClientUrls(MemberConfig config) {
        add("advertise-client-urls", config.clients().advertiseUrls());
        add("listen-client-urls", config.clients().listenUrls());
        add("listen-metrics-urls", config.clients().metricsUrls());
    }

    private void addService(Settings settings, MemberConfig config, Map<String, Boolean> gates) {
        long quota = config.service().quotaBytes();
        add("quota-backend-bytes", quota == 0 ? DEFAULT_QUOTA_BYTES : quota);
        add("max-request-bytes", config.service().requestBytesMax());
        add("max-concurrent-streams", config.clients().concurrentStreamsMax());
        add("pre-vote", config.consensus().preVote());
        add(
                "feature-gates",
                gates.entrySet().stream()
                        .sorted(Map.Entry.comparingByKey())
                        .map(gate -> gate.getKey() + "=" + gate.getValue())
                        .collect(Collectors.joining(",")));
        CorruptionConfig corruption = config.maintenance().corruption();
        add("initial-corrupt-check", corruption.atStart());
        add("corrupt-check-time-interval", DurationText.format(corruption.interval()));
        add(
                "compact-check-time-interval",
                DurationText.format(DurationText.parse(settings.get("compact-hash-check-time"))));
        add("auto-compaction-mode", settings.get("auto-compaction-mode"));
        String retention = DurationText.format(
                Duration.ofNanos(config.service().compaction().autoRetention()));
        add("auto-compaction-retention", retention);
        add("auto-compaction-interval", retention);
        add("max-learners", config.cluster().learnersMax());
        add("v2-deprecation", "write-only"); // always, as in etcd
    }

    private static List<String> sorted(String text) {
        return Stream.of(text.split(","))
                .filter(item -> !item.isEmpty())
                .sorted()
                .distinct()
                .toList();
    }

    private void add(String name, Object value) {
        line = line.addKeyValue(name, value);
    }
}
