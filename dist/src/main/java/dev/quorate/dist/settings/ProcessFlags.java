/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import static dev.quorate.server.config.ConfigRules.refuseIf;

import dev.quorate.api.transport.CallTracer;
import dev.quorate.server.config.text.Declarations;
import dev.quorate.server.config.text.Setting;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.List;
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

    static ProcessFlags read(Declarations in) {
        in.group("Discovery");
        String fallback = in.flag(
                        "discovery-fallback", "What to do if discovery fails. The only allowed value is `exit`.")
                .withoutKey()
                .choice("exit", "exit", "proxy");
        refuseIf(
                fallback.equals("proxy"),
                "v2 proxy is deprecated, and --discovery-fallback can't be configured as \"proxy\"");
        ProcessFlags logging = logging(in, tracing(in));
        in.group("Process");
        in.flag("config-file", "YAML configuration file. It excludes all other flags and their environment variables.")
                .withoutKey()
                .text("");
        in.flag("version", "Print the version and exit.").withoutKey().bool(false);
        replaced(in, "enable-pprof", "Profile with `jcmd` instead.").bool(false);
        replaced(in, "memory-mlock", "Disable swapping in the service manager instead.")
                .bool(false);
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

    private static CallTracer.@Nullable Settings tracing(Declarations in) {
        in.group("Tracing");
        boolean enabled = in.flag(
                        "enable-distributed-tracing",
                        "Trace client calls, and export the spans to an OpenTelemetry collector.")
                .bool(false);
        String address = in.flag(
                        "distributed-tracing-address",
                        "Address of the OpenTelemetry collector: `HOST:PORT` or `unix:PATH`. The protocol is OTLP over gRPC, without TLS.")
                .text("localhost:4317");
        String service = in.flag("distributed-tracing-service-name", "Value of the `service.name` attribute in spans.")
                .text("etcd");
        String instance = in.flag(
                        "distributed-tracing-instance-id",
                        "Value of the `service.instance.id` attribute in spans. Use a different one for each member.")
                .text("");
        int rate = in.flag(
                        "distributed-tracing-sampling-rate",
                        "Number of calls to sample per million. Applies to calls that have no `traceparent` header.")
                .number(0);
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

    private static ProcessFlags logging(Declarations in, CallTracer.@Nullable Settings tracing) {
        in.group("Logging");
        String level = in.flag("log-level", "Minimum log level: `debug`, `info`, `warn` or `error`.")
                .text("info");
        String format =
                in.flag("log-format", "Log format: `json` or `console`.").text("json");
        List<String> outputs = in.flag(
                        "log-outputs",
                        "Where to write the server log: file paths, `stdout`, `stderr` or `systemd/journal`. `default` means standard error.")
                .list(List.of("default"));
        boolean rotated = in.flag(
                        "enable-log-rotation", "Rotate the server log. `--log-outputs` must be a single file.")
                .bool(false);
        String rotation = in.flag(
                        "log-rotation-config-json",
                        "Log rotation settings as JSON. `maxsize` is the file size in MiB that triggers a rotation. `maxage` (in days) and `maxbackups` limit the rotated files; 0 means no limit. `localtime` uses local time in their names, and `compress` compresses them.")
                .text(
                        "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}");
        String logger = in.flag(
                        "logger",
                        "The only allowed value is `zap`. Log lines have the format of zap, etcd's logging library.")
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
        return new ProcessFlags(level, format, joined, rotated ? rotation : null, tracing);
    }
}
