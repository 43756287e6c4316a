/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.url.MemberUrl;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Rules that every member checks before it starts. They refuse a configuration that cannot work or is unsafe.
 *
 * <p>Where etcd 3.7.1 has the rule, the message is its own: {@code Validate} in {@code server/embed/config.go}. The
 * member checks the initial cluster later, and only if it has no log.
 */
@API(status = API.Status.INTERNAL)
public final class ConfigRules {
    /** Message for more than one source of the initial members. */
    private static final String SEVERAL_SOURCES = "multiple discovery or bootstrap flags are set. Choose one of"
            + " \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"";

    private ConfigRules() {}

    /**
     * Throws an {@link InvalidSettingException} for the first rule that a configuration breaks.
     *
     * @param durable whether the store of the configured engine survives the process
     */
    public static void check(MemberConfig config, boolean durable) {
        checkClientPorts(config, false);
        checkDiscovery(config.discovery());
        checkHosts("initial-advertise-peer-urls", config.get(Flags.INITIAL_ADVERTISE_PEER_URLS), "\"host:port\"");
        checkHosts(
                "advertise-client-urls",
                config.get(Flags.ADVERTISE_CLIENT_URLS),
                "in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"");
        checkTimes(config.get(Flags.HEARTBEAT_INTERVAL), config.get(Flags.ELECTION_TIMEOUT));
        checkPositive("max-request-bytes", config.get(Flags.MAX_REQUEST_BYTES));
        checkPositive("compaction-batch-limit", config.get(Flags.COMPACTION_BATCH_LIMIT));
        checkInterval("corrupt-check-time", config.get(Flags.CORRUPT_CHECK_TIME));
        checkInterval("compact-hash-check-time", config.compactHashCheckInterval());
        if (config.writesBackups()) {
            checkBackups(config);
        }
        checkLocations(config);
        checkSyntax(config);
        if (!durable) {
            checkWithoutDisk(config);
        }
        if (config.get(Flags.AUTOPILOT)) {
            checkAutopilot(config);
        }
        refuseIf(
                config.get(Flags.INITIAL_SNAPSHOT).isPresent() && (!config.get(Flags.AUTOPILOT) || !durable),
                "--initial-snapshot needs --autopilot and a data dir; otherwise use \"quoratectl snapshot restore\"");
    }

    /**
     * Throws an {@link InvalidSettingException} for the first broken rule that applies only to settings given as text.
     *
     * @param given names of the settings that have changed {@code before} into {@code config}
     */
    public static void checkTexts(Set<String> given, MemberConfig before, MemberConfig config) {
        if (given.contains(Flags.LISTEN_CLIENT_HTTP_URLS.name())) {
            checkClientPorts(config, true);
        }
        refuseIf(given.contains(Flags.INITIAL_CLUSTER.name()) && sources(config.discovery()) > 0, SEVERAL_SOURCES);
        refuseIf(
                config.isEnabled(FeatureGate.LEASE_CHECKPOINT_PERSIST)
                        && !config.isEnabled(FeatureGate.LEASE_CHECKPOINT),
                "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
        refuseIf(
                config.get(Flags.AUTO_COMPACTION_MODE) != before.get(Flags.AUTO_COMPACTION_MODE)
                        && !given.contains(Flags.AUTO_COMPACTION_RETENTION.name())
                        && before.retention().amount() != 0,
                "--auto-compaction-mode changes the unit of the retention: set --auto-compaction-retention with it");
        checkSyntax(config);
        if (given.contains(Flags.BACKUP_INTERVAL.name()) || given.contains(Flags.BACKUP_RETENTION.name())) {
            checkBackups(config);
        }
    }

    /** Parses the texts whose meaning depends on other settings. */
    private static void checkSyntax(MemberConfig config) {
        var _ = config.tlsProtocols();
        var _ = config.retention();
    }

    private static void checkAutopilot(MemberConfig config) {
        refuseIf(
                sources(config.discovery()) > 0,
                "--autopilot needs its seeds in --initial-cluster, not from a discovery");
        refuseIf(
                config.get(Flags.WAL_DIR).isPresent(),
                "--autopilot binds a member to one directory: move the files of --wal-dir to member/wal in the data dir, and remove that flag");
        Duration removeAfter = config.get(Flags.AUTOPILOT_REMOVE_AFTER);
        refuseIf(
                removeAfter.isNegative() || removeAfter.isZero(),
                "--autopilot-remove-after must be >0 (set to " + DurationText.format(removeAfter) + ")");
        InitialCluster seeds = config.seeds();
        refuseIf(
                seeds.members().isEmpty()
                        || seeds.members().containsKey("")
                        || config.name().isEmpty(),
                "--autopilot needs a --name, and seeds with names in --initial-cluster");
        refuseIf(seeds.hasDuplicateUrl(), "initial cluster " + seeds + " has duplicate url");
        List<String> own = MemberUrl.list(config.get(Flags.INITIAL_ADVERTISE_PEER_URLS)).stream()
                .map(MemberUrl::text)
                .sorted()
                .toList();
        seeds.members()
                .forEach((name, urls) -> refuseIf(
                        name.equals(config.name())
                                ? !urls.equals(own)
                                : urls.stream().anyMatch(own::contains),
                        "--initial-cluster has the seed " + name + " at " + String.join(",", urls)
                                + ", but this instance has --name=" + config.name()
                                + " and --initial-advertise-peer-urls=" + String.join(",", own)
                                + "; name and URLs must both be those of a seed, or both differ"));
        boolean remoteSeeds = seeds.members().values().stream()
                .flatMap(List::stream)
                .noneMatch(url -> MemberUrl.parse(url).host().matches("localhost|127\\..*|::1"));
        refuseIf(
                remoteSeeds && own.equals(Flags.INITIAL_ADVERTISE_PEER_URLS.defaultValue()),
                "--name=" + config.name() + " is not in --initial-cluster: correct the name, or give this learner"
                        + " --initial-advertise-peer-urls at which the seeds reach it");
        boolean alone = seeds.members().keySet().equals(Set.of(config.name()));
        refuseIf(
                !alone && config.get(Flags.LISTEN_PEER_URLS).isEmpty(),
                "--autopilot needs --listen-peer-urls, since other instances must reach this one");
    }

    /** Throws an {@link InvalidSettingException} if a condition holds. */
    public static void refuseIf(boolean wrong, String message) {
        if (wrong) {
            throw new InvalidSettingException(message);
        }
    }

    /**
     * Refuses an address that is given for both gRPC and HTTP.
     *
     * @param portZero whether to refuse port 0 too, as etcd does, although the system would choose two ports
     */
    private static void checkClientPorts(MemberConfig config, boolean portZero) {
        for (String text : config.get(Flags.LISTEN_CLIENT_HTTP_URLS)) {
            MemberUrl http = MemberUrl.parse(text);
            for (String other : config.get(Flags.LISTEN_CLIENT_URLS)) {
                refuseIf(
                        (portZero || http.port() != 0)
                                && MemberUrl.parse(other).address().equals(http.address()),
                        "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url " + text);
            }
        }
    }

    /** Returns the number of places in which a member would look for its cluster. */
    public static int sources(DiscoverySettings discovery) {
        return (discovery.url().isEmpty() ? 0 : 1)
                + (discovery.domain().isEmpty() ? 0 : 1)
                + (discovery.endpoints().isEmpty() ? 0 : 1);
    }

    private static void checkDiscovery(DiscoverySettings discovery) {
        refuseIf(sources(discovery) > 1, SEVERAL_SOURCES);
        refuseIf(
                discovery.token().isEmpty() != discovery.endpoints().isEmpty(),
                "both --discovery-token and --discovery-endpoints must be set");
    }

    private static void checkHosts(String flag, List<String> urls, String form) {
        for (String text : urls) {
            MemberUrl url = MemberUrl.parse(text);
            refuseIf(
                    !url.isUnix() && url.host().isEmpty(),
                    "--" + flag + " \"" + String.join(",", urls) + "\" must be " + form + " (unexpected empty host ("
                            + url + "))");
        }
    }

    private static void checkTimes(long heartbeat, long election) {
        refuseIf(heartbeat <= 0, "--heartbeat-interval must be >0 (set to " + heartbeat + "ms)");
        refuseIf(election <= 0, "--election-timeout must be >0 (set to " + election + "ms)");
        refuseIf(
                heartbeat > election / 5,
                "--election-timeout[" + election + "ms] should be at least as 5 times as --heartbeat-interval["
                        + heartbeat + "ms]");
    }

    private static void checkPositive(String flag, long value) {
        refuseIf(value <= 0, "--" + flag + " must be >0 (set to " + value + ")");
    }

    private static void checkInterval(String flag, Duration value) {
        if (value.isNegative()) {
            throw new InvalidSettingException("--" + flag + " must be >=0 (set to " + DurationText.format(value) + ")");
        }
    }

    /** Refuses a schedule that keeps no backup or leaves no time between two. */
    private static void checkBackups(MemberConfig config) {
        checkPositive("backup-retention", config.get(Flags.BACKUP_RETENTION));
        if (config.get(Flags.BACKUP_INTERVAL).compareTo(Duration.ofMillis(1)) < 0) {
            throw new InvalidSettingException("--backup-interval must be >0 (set to "
                    + DurationText.format(config.get(Flags.BACKUP_INTERVAL)) + ")");
        }
    }

    private static void checkLocations(MemberConfig config) {
        refuseIf(
                config.get(Flags.BACKUP_DIR).isPresent()
                        && config.get(Flags.BACKUP_URL).isPresent(),
                "a member has one backup location: choose --backup-dir or --backup-url");
        refuseIf(
                config.get(Flags.BACKUP_DIR)
                        .filter(path -> path.toString().matches("(?is)s3:.*"))
                        .isPresent(),
                "--backup-dir needs a directory: use --backup-url for a bucket");

        config.get(Flags.BACKUP_URL).ifPresent(url -> checkBucket("--backup-url", url));
        config.initialUrl().ifPresent(url -> checkBucket("--initial-snapshot", url));
        refuseIf(
                config.get(Flags.BACKUP_KEY_FILE).isPresent()
                        && config.get(Flags.BACKUP_URL).isEmpty()
                        && config.initialUrl().isEmpty(),
                "--backup-key-file needs --backup-url: backups in a directory are not encrypted");
        if (!config.get(Flags.BACKUP_LOG_INTERVAL).isZero()) {
            refuseIf(
                    config.get(Flags.BACKUP_LOG_INTERVAL).compareTo(Duration.ofSeconds(1)) < 0,
                    "--backup-log-interval must be 0 or at least 1s (set to "
                            + DurationText.format(config.get(Flags.BACKUP_LOG_INTERVAL)) + ")");
            refuseIf(!config.writesBackups(), "--backup-log-interval needs --backup-url or --backup-dir");
        }
    }

    /** Returns whether a location of backups is meant as a URL, and not as a path. */
    public static boolean isUrl(String location) {
        return location.matches("(?is)[\\s\"'`\\p{Pi}]*(s3:|[a-z][a-z0-9+]+://).*");
    }

    /** Refuses the URL of a single object. As a prefix it would look empty, so the cluster would start without data. */
    public static void checkBucket(String setting, String url) {
        refuseIf(
                url.matches("(?is)[^?/]*//[^?/]*/[^?]*\\.(db|snap|snapshot|gz|zip|age)(\\?.*)?"),
                setting
                        + " names a file, but needs the prefix that has the backups. To restore a single file, download it and name its path");
    }

    /** A member that has lost its vote and its log must not restart with the same id. */
    private static void checkWithoutDisk(MemberConfig config) {
        String storage = "--storage=" + config.get(Flags.STORAGE);
        refuseIf(
                !config.get(Flags.BACKUP_LOG_INTERVAL).isZero(),
                "--backup-log-interval needs a WAL, which " + storage + " does not have");
        refuseIf(
                sources(config.discovery()) > 0,
                storage + " keeps nothing: it cannot join a cluster through discovery");
        String reason = storage + " keeps nothing, and a member that forgets must not come back under its id: ";
        refuseIf(
                config.get(Flags.INITIAL_CLUSTER_STATE) == Flags.ClusterState.EXISTING,
                reason + "it cannot join a cluster (--initial-cluster-state=existing)");
        refuseIf(
                config.get(Flags.INITIAL_CLUSTER).isPresent()
                        && config.get(Flags.INITIAL_CLUSTER).get().members().size() > 1,
                reason + "--initial-cluster may name one member only");
    }
}
