/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import static dev.quorate.server.config.ConfigRules.refuseIf;

import dev.quorate.api.transport.CallTracer;
import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.Setting;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Declares the settings that concern the process and not its member. Messages are those of etcd 3.7.1.
 *
 * @param logLevel lowest level to log
 * @param logFormat {@code json} or {@code console}
 * @param logOutputs streams and files, with commas between them
 * @param logRotation limits of the log file as JSON; null if it is not rotated
 * @param tracing null if tracing is off
 */
@API(status = API.Status.INTERNAL)
public record ProcessFlags(
        String logLevel,
        String logFormat,
        String logOutputs,
        @Nullable String logRotation,
        CallTracer.@Nullable Settings tracing) {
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

    static final Declarations ALL = new Declarations();
    private static final Declarations DISCOVERY = ALL.group("Discovery");
    private static final Declarations TRACING = ALL.group("Tracing");
    private static final Declarations LOGGING = ALL.group("Logging");

    private static final Setting<String> DISCOVERY_FALLBACK = DISCOVERY
            .flag("discovery-fallback", "What to do if discovery fails. The only allowed value is `exit`.")
            .withoutKey()
            .among("exit", "proxy")
            .text("exit");
    private static final Setting<Boolean> ENABLE_DISTRIBUTED_TRACING = TRACING.flag(
                    "enable-distributed-tracing",
                    "Trace client calls, and export the spans to an OpenTelemetry collector.")
            .bool(false);
    private static final Setting<String> DISTRIBUTED_TRACING_ADDRESS = TRACING.flag(
                    "distributed-tracing-address",
                    "Address of the OpenTelemetry collector: `HOST:PORT` or `unix:PATH`. The protocol is OTLP over gRPC, without TLS.")
            .structured()
            .text("localhost:4317");
    private static final Setting<String> DISTRIBUTED_TRACING_SERVICE_NAME = TRACING.flag(
                    "distributed-tracing-service-name", "Value of the `service.name` attribute in spans.")
            .text("etcd");
    private static final Setting<String> DISTRIBUTED_TRACING_INSTANCE_ID = TRACING.flag(
                    "distributed-tracing-instance-id",
                    "Value of the `service.instance.id` attribute in spans. Use a different one for each member.")
            .text("");
    private static final Setting<Integer> DISTRIBUTED_TRACING_SAMPLING_RATE = TRACING.flag(
                    "distributed-tracing-sampling-rate",
                    "Number of calls to sample per million. Applies to calls that have no `traceparent` header.")
            .number(0);
    private static final Setting<String> LOG_LEVEL = LOGGING.flag(
                    "log-level", "Minimum log level: `debug`, `info`, `warn` or `error`.")
            .structured()
            .text("info");
    private static final Setting<String> LOG_FORMAT = LOGGING.flag("log-format", "Log format: `json` or `console`.")
            .structured()
            .text("json");
    private static final Setting<List<String>> LOG_OUTPUTS = LOGGING.flag(
                    "log-outputs",
                    "Where to write the server log: file paths, `stdout`, `stderr` or `systemd/journal`. `default` means standard error.")
            .structured()
            .list("default");
    private static final Setting<Boolean> ENABLE_LOG_ROTATION = LOGGING.flag(
                    "enable-log-rotation", "Rotate the server log. `--log-outputs` must be a single file.")
            .bool(false);
    private static final Setting<String> LOG_ROTATION_CONFIG_JSON = LOGGING.flag(
                    "log-rotation-config-json",
                    "Log rotation settings as JSON. `maxsize` is the file size in MiB that triggers a rotation. `maxage` (in days) and `maxbackups` limit the rotated files; 0 means no limit. `localtime` uses local time in their names, and `compress` compresses them.")
            .text("{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}");
    private static final Setting<String> LOGGER = LOGGING.flag(
                    "logger",
                    "The only allowed value is `zap`. Log lines have the format of zap, etcd's logging library.")
            .structured()
            .text("zap");

    static {
        // The entry point reads the first two before it has any settings. The others have no effect.
        Declarations process = ALL.group("Process");
        process.flag(
                        "config-file",
                        "YAML configuration file. It excludes all other flags and their environment variables.")
                .withoutKey()
                .text("");
        process.flag("version", "Print the version and exit.").withoutKey().bool(false);
        process.flag("enable-pprof", "Profile with `jcmd` instead.")
                .without(Setting.Effect.REPLACED)
                .bool(false);
        process.flag("memory-mlock", "Disable swapping in the service manager instead.")
                .without(Setting.Effect.REPLACED)
                .bool(false);
        for (String name : OF_OLD_VERSIONS) {
            process.flag(name, "A flag of old versions of etcd.")
                    .withoutKey()
                    .without(Setting.Effect.IGNORED)
                    .text("");
        }
    }

    static ProcessFlags read(Map<String, String> given) {
        String fallback = DISCOVERY_FALLBACK.valueIn(given);
        refuseIf(
                fallback.equals("proxy"),
                "v2 proxy is deprecated, and --discovery-fallback can't be configured as \"proxy\"");
        return logging(given, tracing(given));
    }

    private static CallTracer.@Nullable Settings tracing(Map<String, String> given) {
        boolean enabled = ENABLE_DISTRIBUTED_TRACING.valueIn(given);
        String address = DISTRIBUTED_TRACING_ADDRESS.valueIn(given);
        String service = DISTRIBUTED_TRACING_SERVICE_NAME.valueIn(given);
        String instance = DISTRIBUTED_TRACING_INSTANCE_ID.valueIn(given);
        int rate = DISTRIBUTED_TRACING_SAMPLING_RATE.valueIn(given);
        if (!enabled) {
            return null;
        }
        refuseIf(
                rate < 0 || rate > CallTracer.MILLION, "--distributed-tracing-sampling-rate must be from 0 to 1000000");
        return new CallTracer.Settings(collector(address), service, instance, rate);
    }

    /** Takes the forms of gRPC, as etcd does, and the URL that other exporters take. */
    private static SocketAddress collector(String address) {
        if (address.matches("unix:(///|/)?[^/\\x00][^\\x00]*")) {
            return UnixDomainSocketAddress.of(address.replaceFirst("unix:(//)?", ""));
        }
        Matcher parts = Pattern.compile(
                        "(?:dns:(?:///)?|passthrough:///|http://)?(?:\\[([\\p{XDigit}:.]+)]|([\\w.-]*)):(\\d{1,5})/?")
                .matcher(address);
        int port = parts.matches() ? Integer.parseInt(parts.group(3)) : 0;
        refuseIf(
                port < 1 || port > 65_535,
                "--distributed-tracing-address must be a host and a port without TLS, such as localhost:4317, or"
                        + " unix:PATH, but is \"" + address + "\"");
        String host = Objects.requireNonNullElse(parts.group(1), parts.group(2));
        return InetSocketAddress.createUnresolved(host.isEmpty() ? "localhost" : host, port);
    }

    private static ProcessFlags logging(Map<String, String> given, CallTracer.@Nullable Settings tracing) {
        String level = LOG_LEVEL.valueIn(given);
        String format = LOG_FORMAT.valueIn(given);
        List<String> outputs = LOG_OUTPUTS.valueIn(given);
        boolean rotated = ENABLE_LOG_ROTATION.valueIn(given);
        String rotation = LOG_ROTATION_CONFIG_JSON.valueIn(given);
        String logger = LOGGER.valueIn(given);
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
        return new ProcessFlags(level, format, joined, rotated ? rotation : null, tracing);
    }
}
