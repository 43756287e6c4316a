/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.session;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.platform.OwnDefault;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.api.text.ShellText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Flag;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import org.apiguardian.api.API;

/**
 * Flags that all commands accept, also as environment variables such as {@code ETCDCTL_ENDPOINTS}. A flag beside its
 * variable is refused, as in etcdctl, since either could pick the wrong user. Only {@code quoratectl} lets
 * {@code --endpoints} win.
 */
@API(status = API.Status.INTERNAL)
public final class GlobalFlags {
    /** The variable that selects the version of the API. It has no flag. */
    public static final String API_VARIABLE = "ETCDCTL_API";

    private static final String PREFIX = "ETCDCTL_";

    private static final List<String> FREE_TEXTS =
            List.of("cert", "key", "cacert", "user", "password", "discovery-srv-name");

    private static final List<String> CONNECTION = List.of(
            "endpoints",
            "discovery-srv",
            "discovery-srv-name",
            "insecure-discovery",
            "cacert",
            "cert",
            "key",
            "insecure-transport",
            "insecure-skip-tls-verify",
            "user",
            "max-request-bytes");

    private GlobalFlags() {}

    /**
     * Returns the flags.
     *
     * @return the flags of etcdctl
     */
    public static Flag[] all() {
        return new Flag[] {
            Flag.strings("endpoints", "127.0.0.1:2379", "comma-separated server addresses"),
            Flag.bool("debug", "print the client settings"),
            Flag.string("write-out", "simple", "output format: fields, json, protobuf, simple or table")
                    .proposing("fields", "json", "protobuf", "simple", "table")
                    .letter('w'),
            Flag.bool("hex", "print keys, values and IDs in hexadecimal"),
            Flag.duration("dial-timeout", "2s", "timeout for logging in, and for connecting if it exceeds 5s"),
            Flag.duration("command-timeout", "5s", "timeout for commands that do not wait for events"),
            Flag.duration("keepalive-time", "2s", "idle time before a keepalive ping is sent to the server"),
            Flag.duration("keepalive-timeout", "6s", "timeout for a keepalive ping"),
            Flag.number("max-request-bytes", 0, "maximum request size in bytes (0 means 2 MiB)"),
            Flag.number("max-recv-bytes", 0, "maximum response size in bytes (0 means 2 GiB)"),
            Flag.bool("insecure-transport", "connect without TLS, unless a certificate or an https endpoint is given")
                    .byDefault(),
            Flag.bool("insecure-discovery", "accept endpoints without TLS from DNS SRV records")
                    .byDefault(),
            Flag.bool("insecure-skip-tls-verify", "do not verify server certificates (for tests only)"),
            Flag.string("cert", "", "client certificate file (mTLS)"),
            Flag.string("key", "", "private key file for the client certificate"),
            Flag.string("cacert", "", "CA bundle for verifying server certificates"),
            Flag.string("auth-jwt-token", "", "JWT to authenticate with, instead of --user and --password"),
            Flag.string("user", "", "user name, or name:password; prompts for the password if none is given"),
            Flag.string("password", "", "password for --user"),
            Flag.string("discovery-srv", "", "DNS domain whose SRV records list the endpoints")
                    .letter('d'),
            Flag.string("discovery-srv-name", "", "suffix of the service name in the SRV records")
        };
    }

    /**
     * Adds the flags that reach the same cluster to each {@code quoratectl} command in a text. Passwords and tokens are
     * left out. So are settings from environment variables, which the command reads itself.
     */
    public static String inCommands(String text, Arguments arguments, Console console) {
        StringBuilder command = new StringBuilder("quoratectl ");
        for (String flag : CONNECTION) {
            if (arguments.isSet(flag)) {
                String value = flag.equals("user") ? arguments.text(flag).split(":", 2)[0] : arguments.text(flag);
                command.append(ShellText.quote("--" + flag + "=" + value)).append(' ');
            }
        }
        boolean timed = console.environment().containsKey(PREFIX + "COMMAND_TIMEOUT");
        return (timed ? text.replaceAll(" --command-timeout=\\w+", "") : text)
                .replaceAll("(?<=^|`|&& |; )quoratectl ", Matcher.quoteReplacement(command.toString()));
    }

    /** Returns the limit of a request on standard input, which leaves room for escape sequences. */
    public static ReadLimit inputLimit(Arguments arguments, Console console) {
        long requestBytes = withEnvironment(arguments, console, warning -> {}).number("max-request-bytes");
        long mebibytes = (Math.clamp(requestBytes, 0, Integer.MAX_VALUE) * 8L) >> 20;
        return mebibytes > ReadLimit.REQUEST.mebibytes() ? new ReadLimit((int) mebibytes) : ReadLimit.REQUEST;
    }

    /** Returns the arguments with the values of environment variables. */
    static Arguments withEnvironment(Arguments arguments, Console console) {
        return withEnvironment(arguments, console, console.err()::println);
    }

    private static Arguments withEnvironment(Arguments arguments, Console console, Consumer<String> warnings) {
        Map<String, String> values = new HashMap<>();
        boolean overrides =
                OwnDefault.OVERRIDE_ENDPOINTS_VARIABLE.appliesTo(arguments.program()) && arguments.isSet("endpoints");
        if (overrides
                && !console.environment()
                        .getOrDefault(PREFIX + "DISCOVERY_SRV", "")
                        .isBlank()) {
            throw new ExitException(
                    ExitException.FAILED,
                    "--endpoints conflicts with the environment variable ETCDCTL_DISCOVERY_SRV, whose SRV records would"
                            + " replace it: unset the variable, or omit the flag");
        }
        for (Map.Entry<String, String> variable : console.environment().entrySet()) {
            String name = variable.getKey();
            if (!name.startsWith(PREFIX)
                    || List.of(API_VARIABLE, "ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END")
                            .contains(name)) {
                continue;
            }
            String flag =
                    name.substring(PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '-');
            if (!isGlobal(flag)) {
                warnings.accept("warning: unrecognized environment variable " + name);
                continue;
            } else if (overrides && flag.equals("endpoints")) {
                continue;
            } else if (arguments.isSet(flag)) {
                throw new ExitException(
                        ExitException.FAILED,
                        "conflicting environment variable " + name + " is shadowed by corresponding command-line flag"
                                + " (either unset environment variable or disable flag)");
            }
            String value = variable.getValue();
            if (value.endsWith("\r") && FREE_TEXTS.contains(flag)) {
                warnings.accept("warning: " + name + " ends with a carriage return, which counts as part of its value");
            } else if (value.endsWith("\r")) { // from a file with CR LF
                value = value.substring(0, value.length() - 1);
            }
            if (!value.isEmpty()) {
                values.put(flag, ByteText.encode(value));
            }
        }
        try {
            return values.isEmpty() ? arguments : arguments.withDefaults(values);
        } catch (IllegalArgumentException e) {
            throw new ExitException(ExitException.FAILED, "invalid environment variable: " + e.getMessage());
        }
    }

    private static boolean isGlobal(String name) {
        for (Flag flag : all()) {
            if (flag.name().equals(name)) {
                return true;
            }
        }
        return false;
    }
}
