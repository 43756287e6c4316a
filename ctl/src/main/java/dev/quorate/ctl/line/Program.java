/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeSet;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Runs a command line. Errors go to standard error, with the prefix {@code Error}. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class Program {
    private static final int SUGGESTION_DISTANCE_MAX = 2;

    private final Command root;
    private final Map<String, String> defaults;
    private final @Nullable Selector selector;

    /** Hands a command line to another program if the environment selects it. */
    @FunctionalInterface
    public interface Selector {
        /** Returns the exit code of the other program; empty if {@code regular} is to run the line. */
        OptionalInt run(Program regular, List<String> line, Console console);
    }

    /**
     * Creates a program.
     *
     * @param root command that has the name of the program
     */
    public Program(Command root) {
        this(root, Map.of());
    }

    /**
     * Creates a program with other default values.
     *
     * @param root command that has the name of the program
     * @param defaults raw values of flags that a command line does not set, by name
     */
    public Program(Command root, Map<String, String> defaults) {
        this(root, defaults, null);
    }

    private Program(Command root, Map<String, String> defaults, @Nullable Selector selector) {
        this.root = root;
        this.defaults = Map.copyOf(defaults);
        this.selector = selector;
    }

    Command root() {
        return root;
    }

    /** Returns a copy that first offers each command line to a selector. */
    public Program with(Selector first) {
        return new Program(root, defaults, first);
    }

    /** Returns whether raw words name a command of this program. */
    public boolean hasCommand(List<String> line) {
        return CommandFinder.find(root, line).command() != root;
    }

    /**
     * Runs a command.
     *
     * @param line raw words of the command line, without the name of the program
     * @param console streams and environment
     * @return exit code
     */
    public int run(List<String> line, Console console) {
        try {
            OptionalInt code = selector == null ? OptionalInt.empty() : selector.run(this, line, console);
            return code.isPresent() ? code.getAsInt() : find(line, console);
        } finally {
            console.resources().close();
            console.out().flush();
            console.err().flush();
        }
    }

    private int find(List<String> line, Console console) {
        CommandFinder found = CommandFinder.find(root, line);
        Command command = found.command();
        int unknown = command.action() == null ? CommandFinder.firstWord(command, found.rest()) : -1;
        if (unknown >= 0) {
            String word = ByteText.decode(found.rest().get(unknown));
            return word.equals("help")
                    ? help(
                            command,
                            found.rest().subList(unknown + 1, found.rest().size()),
                            console)
                    : unknown(command, word, console);
        }
        try {
            return run(command, found.rest(), console);
        } catch (UsageException e) {
            console.out().flush();
            console.err().println("Error: " + e.getMessage());
            Help.writeUsage(command, console.err());
            console.err().print("\n");
            return ExitException.FAILED;
        }
    }

    private int run(Command command, List<String> line, Console console) {
        Arguments arguments = command.parse(line).withDefaults(defaults);
        Action action = command.action();
        if (action == null && arguments.count() > 0) { // an empty word, or one after "--"
            return unknown(command, arguments.text(0), console);
        }
        if (command == root && arguments.isSet("version") && arguments.bool("version")) {
            return find(List.of("version"), console);
        }
        if (arguments.bool("help") || action == null) {
            Help.write(command, console.out());
            return 0;
        }
        TreeSet<String> missing = new TreeSet<>();
        for (Flag flag : command.localFlags().values()) {
            if (flag.required() && !arguments.isSet(flag.name())) {
                missing.add("\"" + flag.name() + "\"");
            }
        }
        if (!missing.isEmpty()) {
            throw new UsageException("required flag(s) " + String.join(", ", missing) + " not set");
        }
        try {
            action.run(arguments, console);
            return 0;
        } catch (ExitException e) {
            return fail(console, e.code(), e.text());
        } catch (EtcdException e) {
            return fail(console, ExitException.FAILED, ErrorText.of(e));
        } catch (NoSuchFileException e) {
            return fail(console, ExitException.FAILED, "open " + e.getFile() + ": no such file or directory");
        } catch (IOException | InvalidPathException | SnapshotException e) {
            return fail(console, ExitException.FAILED, FailureText.of(e));
        }
    }

    private static int fail(Console console, int code, String message) {
        console.out().flush();
        if (!message.isEmpty()) {
            console.err().println("Error: " + message);
        }
        return code;
    }

    /** Fails at every level. Below the first one, etcdctl prints its help and succeeds, which hides the mistake. */
    private int unknown(Command group, String word, Console console) {
        console.err()
                .println("Error: unknown command \"" + word + "\" for \"" + group.path() + "\"" + similar(group, word));
        console.err().println("Run '" + group.path() + " --help' for usage.");
        return ExitException.FAILED;
    }

    private int help(Command group, List<String> words, Console console) {
        CommandFinder found = CommandFinder.find(group, words);
        if (found.command() == root && CommandFinder.firstWord(root, found.rest()) >= 0) {
            console.err().println("Unknown help topic " + found.rest());
            Help.writeUsage(root, console.err());
        } else {
            Help.write(found.command(), console.out());
        }
        return 0;
    }

    /** Suggests commands by meaning, or else by spelling. Under etcd's names, only the spelling counts, as in etcd. */
    private String similar(Command group, String word) {
        List<String> children =
                group.shownChildren().stream().map(Command::name).toList();
        List<String> names = synonyms(word).stream()
                .filter(name -> root.name().equals("quoratectl") && children.contains(name.split(" ", 2)[0]))
                .toList();
        if (names.isEmpty()) {
            names = children.stream()
                    .filter(name -> name.startsWith(word) || distance(name, word) <= SUGGESTION_DISTANCE_MAX)
                    .toList();
        }
        return names.isEmpty() ? "" : "\n\nDid you mean this?\n\t" + String.join("\n\t", names) + "\n";
    }

    /** Returns the commands, of any group, that do what a word means in other programs. */
    private static List<String> synonyms(String word) {
        return switch (word) {
            case "ls", "list", "dir", "keys" -> List.of("tree", "list");
            case "cat", "read", "show" -> List.of("get");
            case "set", "write", "add", "create" -> List.of("put", "add", "grant");
            case "rm", "del", "delete", "remove" -> List.of("del", "delete", "remove", "revoke");
            case "cp", "copy", "mv", "rename", "dump", "load" -> List.of("export", "import");
            case "status", "health" -> List.of("endpoint " + word, "doctor");
            case "log", "diff" -> List.of("history");
            case "undo", "revert" -> List.of("rollback");
            default -> List.of();
        };
    }

    /** Returns the edit distance between two words. */
    private static int distance(String first, String second) {
        int[] previous = new int[second.length() + 1];
        for (int j = 0; j <= second.length(); j++) {
            previous[j] = j;
        }
        for (int i = 1; i <= first.length(); i++) {
            int[] row = new int[second.length() + 1];
            row[0] = i;
            for (int j = 1; j <= second.length(); j++) {
                int replaced = previous[j - 1] + (first.charAt(i - 1) == second.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replaced, Math.min(previous[j], row[j - 1]) + 1);
            }
            previous = row;
        }
        return previous[second.length()];
    }
}
