/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.shell;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.line.Program;
import dev.quorate.ctl.session.GlobalFlags;
import dev.quorate.ctl.text.Words;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** {@code shell}: runs many commands in one process. */
@API(status = API.Status.INTERNAL)
public final class ShellCommand {
    private final Supplier<Command> root;

    private ShellCommand(Supplier<Command> root) {
        this.root = root;
    }

    /**
     * Creates the command.
     *
     * @param root creates the commands that the shell runs
     */
    public static Command create(Supplier<Command> root) {
        return new Command("shell", "Runs commands interactively or from a script, one per line")
                .description("""
                    Runs commands interactively or from a script, one per line. Omit the program name.
                    Global flags such as --endpoints apply to each command that does not set them.

                    On a terminal, the shell has a history and completes commands, flags and keys. Otherwise it reads
                    standard input, and exits with code 1 if any command failed.\
                    """)
                .runs(new ShellCommand(root)::run);
    }

    private void run(Arguments arguments, Console console) throws IOException {
        Command commands = root.get();
        Map<String, String> globalFlags = new HashMap<>();
        for (Flag flag : GlobalFlags.all()) {
            if (arguments.isSet(flag.name())) {
                globalFlags.put(flag.name(), ByteText.raw(arguments.bytes(flag.name())));
            }
        }
        Program program = new Program(commands, globalFlags);
        if (console.user().isAtTerminal()) {
            new TerminalShell(commands, globalFlags, console).run(line -> runLine(program, line, console));
            return;
        }
        Console script = inScript(console);
        int failed = 0;
        for (String line = console.readLine(); line != null; line = console.readLine()) {
            failed += runLine(program, line, script) == 0 ? 0 : 1;
        }
        if (failed > 0) {
            throw new ExitException(ExitException.FAILED, failed + " commands failed");
        }
    }

    /** Returns a console on which a command can read further lines, but not take all of them as its value. */
    private static Console inScript(Console console) {
        InputStream lines = new FilterInputStream(console.in()) {
            @Override
            public int readNBytes(byte[] target, int offset, int length) { // called by Console.readAll
                throw ExitException.badArguments("the value is missing; standard input holds the commands");
            }
        };
        return new Console(
                lines,
                console.out(),
                console.err(),
                console.environment(),
                console.timer(),
                console.user(),
                console.resources());
    }

    private static int runLine(Program program, String line, Console console) {
        if (line.stripLeading().startsWith("#")) {
            return 0;
        }
        List<String> words;
        try {
            words = Words.splitWhole(line);
        } catch (IllegalArgumentException e) {
            console.err().println("Error: " + e.getMessage()).flush();
            return ExitException.INVALID_INPUT;
        }
        int code = words.isEmpty() ? 0 : program.run(words, console);
        if (!console.user().removeEndActions()) {
            throw new ExitException(ExitException.FAILED, "a signal has ended the shell");
        }
        return code;
    }
}
