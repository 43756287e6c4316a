/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.platform.DurationText;
import dev.quorate.server.config.CorruptionConfig;
import dev.quorate.server.config.MemberConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Log line that lists all settings at start-up. Operators and etcd's own tests search it.
 *
 * <p>Source: etcd v3.7.1, {@code print} in {@code server/embed/etcd.go}; names and forms are the same.
 */
final class StartLine {
    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;

    private final Settings settings;
    private LoggingEventBuilder line;

    private StartLine(Settings settings, LoggingEventBuilder line) {
        this.settings = settings;
        this.line = line;
    }

    static void log(Settings settings, Logger log) {
        new StartLine(settings, log.atInfo()).log();
    }

    private void log() {
        MemberConfig config = settings.toConfig();
        Path member = config.storage().dataDir().resolve("member");
        boolean initialized = Files.exists(member);
        add("etcd-version", EtcdVersion.SERVER);
        add("java-version", Runtime.version().toString());
        add("max-cpu-available", Runtime.getRuntime().availableProcessors());
        add("max-heap-bytes", Runtime.getRuntime().maxMemory());
        add("member-initialized", initialized);
        add("name", config.name());
        add("data-dir", config.storage().dataDir().toString());
        texts("wal-dir");
        add("member-dir", member.toString());
        add("storage", config.storage().engine());
        add("force-new-cluster", config.cluster().forceNew());
        add(
                "heartbeat-interval",
                DurationText.format(Duration.ofMillis(config.consensus().heartbeatMillis())));
        long ticks = config.consensus().electionMillis() / config.consensus().heartbeatMillis();
        add(
                "election-timeout",
                DurationText.format(Duration.ofMillis(ticks * config.consensus().heartbeatMillis())));
        truths("initial-election-tick-advance");
        numbers("snapshot-count", "max-wals", "max-snapshots", "snapshot-catchup-entries");
        for (String name : List.of(
                "initial-advertise-peer-urls",
                "listen-peer-urls",
                "advertise-client-urls",
                "listen-client-urls",
                "listen-metrics-urls")) {
            add(name, settings.urls(name));
        }
        add("cors", sorted("cors"));
        add("host-whitelist", sorted("host-whitelist"));
        add("initial-cluster", initialized ? "" : settings.initialCluster().toString());
        texts("initial-cluster-state", "initial-cluster-token");
        long quota = config.service().quotaBytes();
        add("quota-backend-bytes", quota == 0 ? DEFAULT_QUOTA_BYTES : quota);
        numbers("max-request-bytes", "max-concurrent-streams");
        truths("pre-vote");
        add(
                "feature-gates",
                settings.gates().entrySet().stream()
                        .sorted(Map.Entry.comparingByKey())
                        .map(gate -> gate.getKey() + "=" + gate.getValue())
                        .collect(Collectors.joining(",")));
        CorruptionConfig corruption = config.maintenance().corruption();
        add("initial-corrupt-check", corruption.atStart());
        add("corrupt-check-time-interval", DurationText.format(corruption.interval()));
        add(
                "compact-check-time-interval",
                DurationText.format(Values.duration(settings.get("compact-hash-check-time"))));
        add("auto-compaction-mode", settings.get("auto-compaction-mode"));
        String retention = DurationText.format(
                Duration.ofNanos(config.service().compaction().autoRetention()));
        add("auto-compaction-retention", retention);
        add("auto-compaction-interval", retention);
        add("max-learners", config.cluster().learnersMax());
        add("v2-deprecation", "write-only"); // always, as in etcd
        line.log("starting an etcd server");
    }

    private List<String> sorted(String name) {
        return Stream.of(settings.get(name).split(",")).sorted().distinct().toList();
    }

    private void add(String name, Object value) {
        line = line.addKeyValue(name, value);
    }

    private void texts(String... names) {
        for (String name : names) {
            add(name, settings.get(name));
        }
    }

    private void truths(String... names) {
        for (String name : names) {
            add(name, Values.bool(settings.get(name)));
        }
    }

    private void numbers(String... names) {
        for (String name : names) {
            add(name, settings.number(name));
        }
    }
}
