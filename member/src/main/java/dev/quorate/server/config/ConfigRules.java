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
    public static final String SEVERAL_SOURCES = "multiple discovery or bootstrap flags are set. Choose one of"
            + " \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"";

    private ConfigRules() {}

    /**
     * Throws an {@link InvalidSettingException} for the first rule that a configuration breaks.
     *
     * @param durable whether the store of the configured engine survives the process
     */
    public static void check(MemberConfig config, boolean durable) {
        checkClientPorts(config.clients(), false);
        checkDiscovery(config.cluster().discovery());
        checkHosts("initial-advertise-peer-urls", config.peers().advertiseUrls(), "\"host:port\"");
        checkHosts(
                "advertise-client-urls",
                config.clients().advertiseUrls(),
                "in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"");
        checkTimes(config.consensus().heartbeatMillis(), config.consensus().electionMillis());
        checkPositive("max-request-bytes", config.service().requestBytesMax());
        checkPositive("compaction-batch-limit", config.service().compaction().batchLimit());
        checkInterval("corrupt-check-time", config.maintenance().corruption().interval());
        checkInterval(
                "compact-hash-check-time", config.maintenance().corruption().compactionInterval());
        if (config.maintenance().backup().isEnabled()) {
            checkBackups(config.maintenance().backup());
        }
        checkLocations(config);
        if (!durable) {
            checkWithoutDisk(config);
        }
        if (config.cluster().autopilot().enabled()) {
            checkAutopilot(config);
        }
        refuseIf(
                config.cluster().autopilot().restores()
                        && (!config.cluster().autopilot().enabled() || !durable),
                "--initial-snapshot needs --autopilot and a data dir; otherwise use \"quoratectl snapshot restore\"");
    }

    private static void checkAutopilot(MemberConfig config) {
        ClusterConfig cluster = config.cluster();
        refuseIf(
                sources(cluster.discovery()) > 0,
                "--autopilot needs its seeds in --initial-cluster, not from a discovery");
        refuseIf(
                config.storage().walDir().isPresent(),
                "--autopilot binds a member to one directory: move the files of --wal-dir to member/wal in the data dir, and remove that flag");
        Duration removeAfter = cluster.autopilot().removeAfter();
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
        List<String> own = MemberUrl.list(config.peers().advertiseUrls()).stream()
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
                remoteSeeds && own.equals(PeerConfig.DEFAULTS.advertiseUrls()),
                "--name=" + config.name() + " is not in --initial-cluster: correct the name, or give this learner"
                        + " --initial-advertise-peer-urls at which the seeds reach it");
        boolean alone = seeds.members().keySet().equals(Set.of(config.name()));
        refuseIf(
                !alone && config.peers().listenUrls().isEmpty(),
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
    public static void checkClientPorts(ClientConfig clients, boolean portZero) {
        for (String text : clients.httpSettings().urls()) {
            MemberUrl http = MemberUrl.parse(text);
            for (String other : clients.listenUrls()) {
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
    public static void checkBackups(BackupConfig backup) {
        checkPositive("backup-retention", backup.retention());
        if (backup.interval().compareTo(Duration.ofMillis(1)) < 0) {
            throw new InvalidSettingException(
                    "--backup-interval must be >0 (set to " + DurationText.format(backup.interval()) + ")");
        }
    }

    private static void checkLocations(MemberConfig config) {
        BackupConfig backup = config.maintenance().backup();
        AutopilotConfig autopilot = config.cluster().autopilot();
        refuseIf(
                backup.folder().isPresent() && backup.url().isPresent(),
                "a member has one backup location: choose --backup-dir or --backup-url");
        refuseIf(
                backup.folder()
                        .filter(path -> path.toString().matches("(?is)s3:.*"))
                        .isPresent(),
                "--backup-dir needs a directory: use --backup-url for a bucket");
        refuseIf(
                autopilot.initialSnapshot().isPresent()
                        && autopilot.initialUrl().isPresent(),
                "--initial-snapshot is either a path or a URL");
        backup.url().ifPresent(url -> checkBucket("--backup-url", url));
        autopilot.initialUrl().ifPresent(url -> checkBucket("--initial-snapshot", url));
        refuseIf(
                backup.keyFile().isPresent()
                        && backup.url().isEmpty()
                        && autopilot.initialUrl().isEmpty(),
                "--backup-key-file needs --backup-url: backups in a directory are not encrypted");
        if (!backup.logInterval().isZero()) {
            refuseIf(
                    backup.logInterval().compareTo(Duration.ofSeconds(1)) < 0,
                    "--backup-log-interval must be 0 or at least 1s (set to "
                            + DurationText.format(backup.logInterval()) + ")");
            refuseIf(!backup.isEnabled(), "--backup-log-interval needs --backup-url or --backup-dir");
        }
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
        ClusterConfig cluster = config.cluster();
        String storage = "--storage=" + config.storage().engine();
        refuseIf(
                !config.maintenance().backup().logInterval().isZero(),
                "--backup-log-interval needs a WAL, which " + storage + " does not have");
        refuseIf(
                sources(cluster.discovery()) > 0,
                storage + " keeps nothing: it cannot join a cluster through discovery");
        String reason = storage + " keeps nothing, and a member that forgets must not come back under its id: ";
        refuseIf(
                cluster.initialState() == ClusterConfig.State.EXISTING,
                reason + "it cannot join a cluster (--initial-cluster-state=existing)");
        refuseIf(
                cluster.initialMembers().isPresent()
                        && cluster.initialMembers().get().members().size() > 1,
                reason + "--initial-cluster may name one member only");
    }
}
