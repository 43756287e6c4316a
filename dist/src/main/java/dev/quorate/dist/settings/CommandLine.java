/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.Setting;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;

/**
 * Parses the command line of the server or a proxy. A value follows its flag after {@code =} or as the next argument;
 * boolean flags need none. The last occurrence of a flag wins.
 *
 * <p>As in etcd, the server has the rules and messages of Go's package flag: a flag has one or two dashes, and feature
 * gates add up. The proxies have those of pflag: a flag has two dashes and may precede the command, and lists add up.
 */
@API(status = API.Status.INTERNAL)
public final class CommandLine {
    private final Declarations flags;
    private final boolean proxy;
    private final Deque<String> rest;
    private final Map<String, String> values = new LinkedHashMap<>();

    private CommandLine(Declarations flags, boolean proxy, List<String> arguments) {
        this.flags = flags;
        this.proxy = proxy;
        rest = new ArrayDeque<>(arguments);
    }

    /** Returns the values of the server's flags by name, or throws a {@link UsageException}. */
    public static Map<String, String> ofServer(Declarations flags, List<String> arguments) {
        CommandLine line = new CommandLine(flags, false, arguments);
        for (String word = line.rest.poll(); word != null; word = line.rest.poll()) {
            if (word.equals("--") && line.rest.isEmpty()) {
                break; // "--" ends the flags; no argument may follow
            } else if (!word.startsWith("-") || word.equals("-") || word.equals("--")) {
                throw new UsageException(
                        1, "\"" + (word.equals("--") ? line.rest.peek() : word) + "\" is not a valid flag");
            }
            line.readFlag(word.substring(word.startsWith("--") ? 2 : 1));
        }
        return line.values;
    }

    /**
     * Returns the values of a proxy's flags by name, or throws a {@link UsageException}.
     *
     * @param arguments those after the name of the proxy; without {@code start}, they ask for help
     */
    public static Map<String, String> ofProxy(Declarations flags, List<String> arguments) {
        CommandLine line = new CommandLine(flags, true, arguments);
        List<String> words = new ArrayList<>();
        for (String word = line.rest.poll(); word != null; word = line.rest.poll()) {
            if (word.equals("--help") || word.equals("-h")) {
                throw new UsageException(0, "");
            } else if (!word.startsWith("-") || word.equals("-")) {
                words.add(word);
            } else if (word.startsWith("--")) {
                line.readFlag(word.substring(2));
            } else {
                throw new UsageException(1, "unknown shorthand flag: '" + word.charAt(1) + "' in " + word);
            }
        }
        if (words.isEmpty() || !words.get(0).equals("start")) {
            throw new UsageException(0, "");
        }
        return line.values;
    }

    private void readFlag(String body) {
        int equals = body.indexOf('=');
        String name = equals < 0 ? body : body.substring(0, equals);
        if (!proxy && (name.equals("h") || name.equals("help"))) {
            throw new UsageException(0, "");
        }
        Setting<?> flag = flags.find(name);
        if (flag == null || flag.isKeyOnly()) {
            throw invalid(
                    "flag provided but not defined: -" + name + flags.adviceFor(name, false),
                    "unknown flag: --" + name);
        }
        boolean bool = flag.type() == Setting.Type.BOOL;
        boolean bare = bool || flag.effect() == Setting.Effect.IGNORED;
        String value = equals >= 0 ? body.substring(equals + 1) : bare ? "true" : rest.poll();
        if (value == null) {
            throw invalid("flag needs an argument: -" + name, "flag needs an argument: --" + name);
        }
        try {
            flag.check(value);
        } catch (IllegalArgumentException e) {
            throw invalid(
                    (bool ? "invalid boolean value \"" : "invalid value \"") + value + "\" for "
                            + (bool ? "-" : "flag -") + name + ": " + e.getMessage(),
                    "invalid argument \"" + value + "\" for \"--" + name + "\" flag: " + e.getMessage());
        }
        boolean adds = values.containsKey(name) && flag.type() == (proxy ? Setting.Type.STRINGS : Setting.Type.GATES);
        values.put(name, adds ? values.get(name) + "," + value : value);
    }

    private UsageException invalid(String ofServer, String ofProxy) {
        return proxy ? new UsageException(1, ofProxy) : new UsageException(2, ofServer);
    }

    /** Thrown when the command line is invalid or asks for help. */
    public static final class UsageException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final int exitCode;

        UsageException(int exitCode, String message) {
            super(message);
            this.exitCode = exitCode;
        }

        /** Returns the exit code, which is 0 for help. */
        public int exitCode() {
            return exitCode;
        }
    }
}
