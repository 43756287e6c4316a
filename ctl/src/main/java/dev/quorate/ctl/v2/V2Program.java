/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.v2;

import dev.quorate.api.model.EtcdVersion;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.GoFlagLine;
import dev.quorate.ctl.line.Program;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.apiguardian.api.API;

/** {@code ETCDCTL_API=2 etcdctl}: decides whether a command line is one of the v2 API, and runs it. */
@API(status = API.Status.INTERNAL)
public final class V2Program {
    /** Commands of the old program that have no v3 command of the same name, and their replacements. */
    private static final Map<String, String> NOT_OFFERED = Map.of(
            "backup", "snapshot save FILE",
            "cluster-health", "endpoint health --cluster",
            "exec-watch", "watch KEY -- PROGRAM");

    private V2Program() {}

    /**
     * Runs a command line, unless only the v3 program understands it.
     *
     * @param v3 the program that runs without the variable
     * @param line raw words after the name of the program
     * @return the exit code; empty if the line is left to the v3 program
     */
    public static OptionalInt run(Program v3, List<String> line, Console console) {
        List<String> words = line.size() == 2 && line.get(0).equals("help") ? List.of(line.get(1), "--help") : line;
        if (words.equals(List.of("help"))) {
            words = List.of();
        } else if (words.equals(List.of("--version")) || words.equals(List.of("-v"))) {
            console.out().println("etcdctl version: " + EtcdVersion.SERVER).println("API version: 2");
            return OptionalInt.of(0);
        }
        Command root = new Command("etcdctl", "Command-line client for the v2 API of Quorate and etcd")
                .description("""
                    Command line for the keys of the v2 API. The server needs --enable-v2.

                    All other commands, such as member, user, role and auth, are those of the v3 API.\
                    """)
                .inheritedFlags(V2Session.flags())
                .add(KeyCommands.all());
        GoFlagLine parsed = new GoFlagLine(root, words);
        Program v2 = new Program(root);
        List<String> name = List.of(parsed.command());
        boolean onlyV3 = !v2.hasCommand(name) && v3.hasCommand(name);
        if (onlyV3 || (!parsed.isKnown() && v3.hasCommand(words))) {
            return OptionalInt.empty();
        }
        String replacement = NOT_OFFERED.get(parsed.command());
        if (replacement != null) {
            console.err()
                    .println("Error: the v2 command " + parsed.command() + " is not offered: use ETCDCTL_API=3 etcdctl "
                            + replacement);
            return OptionalInt.of(ExitException.FAILED);
        }
        return OptionalInt.of(v2.run(parsed.words(), console));
    }
}
