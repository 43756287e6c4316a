/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.session;

import dev.quorate.ctl.io.ByteText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Flag;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apiguardian.api.API;

/** Flags that all commands accept, also as environment variables such as {@code ETCDCTL_ENDPOINTS}. */
@API(status = API.Status.INTERNAL)
public final class GlobalFlags {
    /** The variable that selects the version of the API. It has no flag. */
    public static final String API_VARIABLE = "ETCDCTL_API";

    private static final String PREFIX = "ETCDCTL_";

    private static final List<String> FREE_TEXTS =
            List.of("cert", "key", "cacert", "user", "password", "discovery-srv-name");

    private GlobalFlags() {}

    /**
     * Returns the flags.
     *
     * @return the flags of etcdctl
     */
    public static Flag[] all() {
        return new Flag[] {
            Flag.strings("endpoints", "127.0.0.1:2379", "addresses of the servers"),
            Flag.bool("debug", "print the settings of the client"),
            Flag.string("write-out", "simple", "output format: fields, json, protobuf, simple or table")
                    .letter('w'),
            Flag.bool("hex", "print keys, values and ids in hexadecimal"),
            Flag.duration("dial-timeout", "2s", "time limit of the authentication"),
            Flag.duration("command-timeout", "5s", "time limit of a command that does not wait for events"),
            Flag.duration("keepalive-time", "2s", "silence after which the server is asked for a sign of life"),
            Flag.duration("keepalive-timeout", "6s", "time limit of that sign of life"),
            Flag.number("max-request-bytes", 0, "size limit of requests in bytes (0: 2 MiB)"),
            Flag.number("max-recv-bytes", 0, "size limit of responses in bytes (0: 2 GiB)"),
            Flag.bool("insecure-transport", "connect without TLS if neither certificate nor https is given")
                    .byDefault(),
            Flag.bool("insecure-discovery", "use endpoints without TLS that DNS names")
                    .byDefault(),
            Flag.bool("insecure-skip-tls-verify", "accept any certificate of a server (for tests only)"),
            Flag.string("cert", "", "file with the certificate of the client"),
            Flag.string("key", "", "file with the private key of the client"),
            Flag.string("cacert", "", "file with the certificate authorities that servers are verified against"),
            Flag.string("auth-jwt-token", "", "signed token that replaces --user and --password"),
            Flag.string("user", "", "user name, or name:password; without a password, the command asks for it"),
            Flag.string("password", "", "password of --user"),
            Flag.string("discovery-srv", "", "domain whose SRV records name the endpoints")
                    .letter('d'),
            Flag.string("discovery-srv-name", "", "suffix of the service name in those records")
        };
    }

    /** Returns the arguments with the values of environment variables. */
    static Arguments withEnvironment(Arguments arguments, Console console) {
        Map<String, String> values = new HashMap<>();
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
                console.err().println("warning: unrecognized environment variable " + name);
                continue;
            } else if (arguments.isSet(flag)) {
                throw new ExitException(
                        ExitException.FAILED,
                        "conflicting environment variable " + name + " is shadowed by corresponding command-line flag"
                                + " (either unset environment variable or disable flag)");
            }
            String value = variable.getValue();
            if (value.endsWith("\r") && FREE_TEXTS.contains(flag)) {
                console.err()
                        .println(
                                "warning: " + name + " ends with a carriage return, which counts as part of its value");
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
