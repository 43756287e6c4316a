/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import dev.quorate.api.platform.DurationText;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.IpAddresses;
import dev.quorate.api.url.MemberUrl;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks settings for invalid values and combinations before the server starts.
 *
 * <p>Order and messages are those of etcd 3.7.1: {@code Validate} in {@code server/embed/config.go}. The member checks
 * the initial cluster when it starts.
 */
final class Verification {
    private static final long ELECTION_MILLIS_MAX = 50_000;

    private final Settings settings;

    private Verification(Settings settings) {
        this.settings = settings;
    }

    static void check(Settings settings) {
        Verification verification = new Verification(settings);
        verification.checkAddresses();
        verification.checkTimes();
        verification.checkTls();
        verification.checkMemory();
    }

    /** Checks the log settings. This has to happen before logging starts. */
    static void checkLogging(Settings settings) {
        refuseIf(
                settings.get("discovery-fallback").equals("proxy"),
                "v2 proxy is deprecated, and --discovery-fallback can't be configured as \"proxy\"");
        String logger = settings.get("logger");
        refuseIf(logger.equals("capnslog"), "--logger=capnslog is removed in v3.5");
        refuseIf(!logger.equals("zap"), "unknown logger option \"" + logger + "\"");
        String format = settings.get("log-format");
        refuseIf(
                !format.isEmpty() && !format.equals("json") && !format.equals("console"),
                "unknown log format: " + format + ", supported values json, console");
        List<String> outputs = List.of(settings.get("log-outputs").split(","));
        refuseIf(
                outputs.size() > 1 && outputs.contains("default"),
                "multi logoutput for \"default\" is not supported yet");
        refuseIf(
                Values.bool(settings.get("enable-log-rotation"))
                        && (outputs.size() != 1
                                || List.of("default", "stdout", "stderr").contains(outputs.get(0))),
                "--log-outputs requires a single file path when --log-rotate-config-json is defined");
    }

    private static void refuseIf(boolean wrong, String message) {
        if (wrong) {
            throw new Settings.InvalidException(message);
        }
    }

    private void checkAddresses() {
        for (String name :
                List.of("listen-peer-urls", "listen-client-urls", "listen-client-http-urls", "listen-metrics-urls")) {
            for (String text : settings.urls(name)) {
                MemberUrl url = MemberUrl.parse(text);
                boolean bindable =
                        url.isUnix() || url.host().equals("localhost") || IpAddresses.isIpAddress(url.host());
                refuseIf(!bindable, "expected IP in URL for binding (" + url + ")");
            }
        }
        List<String> clientAddresses = settings.urls("listen-client-urls").stream()
                .map(url -> MemberUrl.parse(url).address())
                .toList();
        for (String url : settings.urls("listen-client-http-urls")) {
            refuseIf(
                    clientAddresses.contains(MemberUrl.parse(url).address()),
                    "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url " + url);
        }
        checkDiscovery();
        checkHosts("initial-advertise-peer-urls", "\"host:port\"");
        checkHosts(
                "advertise-client-urls",
                "in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"");
    }

    private void checkDiscovery() {
        long sources = Stream.of("discovery", "discovery-srv", "discovery-endpoints")
                .filter(name -> !settings.get(name).isEmpty())
                .count();
        refuseIf(
                sources > 1 || (sources == 1 && settings.isGiven("initial-cluster")),
                "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
                        + " \"discovery-endpoints\" or \"discovery-srv\"");
        refuseIf(
                settings.get("discovery-token").isEmpty()
                        != settings.get("discovery-endpoints").isEmpty(),
                "both --discovery-token and --discovery-endpoints must be set");
        refuseIf(
                sources > 0 && settings.get("storage").equals("memory"),
                "--storage=memory keeps nothing: it cannot join a cluster through discovery");
    }

    private void checkHosts(String name, String form) {
        List<String> urls = settings.urls(name);
        for (String text : urls) {
            MemberUrl url = MemberUrl.parse(text);
            refuseIf(
                    !url.isUnix() && url.host().isEmpty(),
                    "--" + name + " \"" + String.join(",", urls) + "\" must be " + form + " (unexpected empty host ("
                            + url + "))");
        }
    }

    private void checkTimes() {
        long heartbeat = settings.number("heartbeat-interval");
        long election = settings.number("election-timeout");
        refuseIf(heartbeat == 0, "--heartbeat-interval must be >0 (set to 0ms)");
        refuseIf(election == 0, "--election-timeout must be >0 (set to 0ms)");
        refuseIf(
                5 * heartbeat > election,
                "--election-timeout[" + election + "ms] should be at least as 5 times as --heartbeat-interval["
                        + heartbeat + "ms]");
        refuseIf(
                election > ELECTION_MILLIS_MAX,
                "--election-timeout[" + election + "ms] is too long, and should be set less than " + ELECTION_MILLIS_MAX
                        + "ms");
        refuseIf(
                settings.isGiven("listen-client-urls")
                        && !settings.isGiven("advertise-client-urls")
                        && !settings.areFromFile(),
                "--advertise-client-urls is required when --listen-client-urls is set explicitly");
        String mode = settings.get("auto-compaction-mode");
        refuseIf(mode.isEmpty(), "undefined auto-compaction-mode");
        refuseIf(!mode.equals("periodic") && !mode.equals("revision"), "unknown auto-compaction-mode \"" + mode + "\"");
        refuseIf(
                settings.isEnabled(FeatureGate.LEASE_CHECKPOINT_PERSIST)
                        && !settings.isEnabled(FeatureGate.LEASE_CHECKPOINT),
                "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
        refuseIf(settings.number("backup-retention") == 0, "--backup-retention must be >0 (set to 0)");
        refuseIf(
                Values.duration(settings.get("backup-interval")).toMillis() <= 0,
                "--backup-interval must be >0 (set to " + settings.get("backup-interval") + ")");
        Duration hashCheck = Values.duration(settings.get("compact-hash-check-time"));
        refuseIf(
                hashCheck.toNanos() <= 0,
                "--compact-hash-check-time must be >0 (set to " + DurationText.format(hashCheck) + ")");
    }

    private void checkTls() {
        try {
            settings.tlsProtocols();
        } catch (IllegalArgumentException e) {
            throw new Settings.InvalidException(FailureText.of(e));
        }
    }

    /** Rejects clusters with the memory engine: a member that has lost its vote must not restart with the same id. */
    private void checkMemory() {
        if (settings.get("storage").equals("memory")) {
            refuseIf(
                    settings.get("initial-cluster-state").equals("existing"),
                    "--storage=memory keeps nothing, and a member that forgets must not come back under its id:"
                            + " it cannot join a cluster (--initial-cluster-state=existing)");
            refuseIf(
                    settings.initialCluster().members().size() > 1,
                    "--storage=memory keeps nothing, and a member that forgets must not come back under its id:"
                            + " --initial-cluster may name one member only");
        }
    }
}
