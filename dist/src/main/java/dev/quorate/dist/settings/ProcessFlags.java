/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import static dev.quorate.server.config.ConfigRules.refuseIf;

import dev.quorate.server.config.text.Declarations;
import dev.quorate.server.config.text.Setting;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Declares the settings that concern the process and not its member. Messages are those of etcd 3.7.1.
 *
 * @param logLevel lowest level to log
 * @param logFormat {@code json} or {@code console}
 * @param logOutputs streams and files, with commas between them
 * @param logRotation limits of the log file as JSON; null if it is not rotated
 */
@API(status = API.Status.INTERNAL)
public record ProcessFlags(
        String logLevel,
        String logFormat,
        String logOutputs,
        @Nullable String logRotation) {
    private static final List<String> OF_OLD_VERSIONS = List.of(
            "cluster-active-size",
            "cluster-remove-delay",
            "cluster-sync-interval",
            "config",
            "force",
            "max-result-buffer",
            "max-retry-attempts",
            "peer-heartbeat-interval",
            "peer-election-timeout",
            "retry-interval",
            "snapshot",
            "v",
            "vv",
            "test.coverprofile",
            "test.outputdir");

    static ProcessFlags read(Declarations in) {
        in.group("Discovery");
        String fallback = in.flag("discovery-fallback", "Only `exit` is allowed: the server ends if discovery fails.")
                .withoutKey()
                .choice("exit", "exit", "proxy");
        refuseIf(
                fallback.equals("proxy"),
                "v2 proxy is deprecated, and --discovery-fallback can't be configured as \"proxy\"");
        ProcessFlags logging = logging(in);
        in.group("Process");
        in.flag("config-file", "YAML file with the settings. All other flags and variables are then ignored.")
                .withoutKey()
                .text("");
        in.flag("version", "Print the version and exit.").withoutKey().bool(false);
        replaced(in, "enable-pprof", "Profile with `jcmd` instead.").bool(false);
        replaced(in, "memory-mlock", "Forbid swapping in the service manager instead.")
                .bool(false);
        replaced(in, "enable-distributed-tracing", "Use the Java agent of OpenTelemetry instead.")
                .bool(false);
        replaced(in, "distributed-tracing-address", "Give the address of the collector to that agent.")
                .text("localhost:4317");
        replaced(in, "distributed-tracing-service-name", "Give the name of the service to that agent.")
                .text("etcd");
        replaced(in, "distributed-tracing-instance-id", "Give the id of the instance to that agent.")
                .text("");
        replaced(in, "distributed-tracing-sampling-rate", "Give the rate of samples to that agent.")
                .number(0);
        for (String name : OF_OLD_VERSIONS) {
            in.flag(name, "A flag of old versions of etcd.")
                    .withoutKey()
                    .without(Setting.Effect.IGNORED)
                    .text("");
        }
        return logging;
    }

    private static Setting replaced(Declarations in, String name, String description) {
        return in.flag(name, description).without(Setting.Effect.REPLACED);
    }

    private static ProcessFlags logging(Declarations in) {
        in.group("Logging");
        String level = in.flag("log-level", "Lowest level to log: `debug`, `info`, `warn` or `error`.")
                .text("info");
        String format = in.flag("log-format", "Format of log lines: `json` or `console`.")
                .text("json");
        List<String> outputs = in.flag(
                        "log-outputs",
                        "Files to log to, `stdout`, `stderr` or `systemd/journal`. `default` is standard error.")
                .list(List.of("default"));
        boolean rotated = in.flag("enable-log-rotation", "Rotate the log, which must be a single file.")
                .bool(false);
        String rotation = in.flag(
                        "log-rotation-config-json",
                        "Size of a log file in MiB; age in days and number of rotated files, 0 for no limit; whether their names have the local time; whether they are compressed.")
                .text(
                        "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}");
        String logger = in.flag("logger", "Only `zap` is allowed: log lines have the form of that library.")
                .text("zap");
        refuseIf(logger.equals("capnslog"), "--logger=capnslog is removed in v3.5");
        refuseIf(!logger.equals("zap"), "unknown logger option \"" + logger + "\"");
        refuseIf(
                !format.isEmpty() && !format.equals("json") && !format.equals("console"),
                "unknown log format: " + format + ", supported values json, console");
        String joined = String.join(",", outputs);
        List<String> used = List.of(joined.split(","));
        refuseIf(used.size() > 1 && used.contains("default"), "multi logoutput for \"default\" is not supported yet");
        refuseIf(
                rotated
                        && (used.size() != 1
                                || List.of("default", "stdout", "stderr").contains(used.get(0))),
                "--log-outputs requires a single file path when --log-rotate-config-json is defined");
        return new ProcessFlags(level, format, joined, rotated ? rotation : null);
    }
}
