/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Command line in the syntax of Go's package {@code flag}, translated for {@link Program}. Each flag may have one or
 * two dashes, and an argument other than the first may begin with a dash, as in {@code set counter -1}.
 */
@API(status = API.Status.INTERNAL)
public final class GoFlagLine {
    private final List<String> flags = new ArrayList<>();
    private final List<String> arguments = new ArrayList<>();
    private Command command;
    private String name = "";
    private boolean known = true;

    /**
     * Reads a command line.
     *
     * @param root program whose commands have no subcommands
     * @param line raw words after the name of the program
     */
    public GoFlagLine(Command root, List<String> line) {
        command = root;
        boolean flagsEnded = false;
        for (Iterator<String> rest = line.iterator(); rest.hasNext(); ) {
            String word = rest.next();
            if (!flagsEnded && word.equals("--")) {
                flagsEnded = !name.isEmpty();
            } else if (!flagsEnded && isFlag(word)) {
                readFlag(word, rest);
            } else if (name.isEmpty() && !word.isEmpty()) {
                Command child = root.child(word);
                name = word;
                command = child == null ? root : child;
                known &= child != null && child.name().equals(word);
            } else {
                arguments.add(word);
            }
        }
    }

    private boolean isFlag(String word) {
        boolean valueExpected = !arguments.isEmpty() && arguments.size() < command.argumentsMax();
        return word.length() > 1
                && word.startsWith("-")
                && (!valueExpected || find(command.localFlags(), word) != null);
    }

    private void readFlag(String word, Iterator<String> rest) {
        Flag flag = find(command.allFlags(), word);
        int equals = word.indexOf('=');
        if (flag == null) {
            known = false;
            flags.add(word.startsWith("--") ? word : "-" + word);
        } else if (flag.kind() == Flag.Kind.BOOL) {
            flags.add("--" + flag.name() + (equals < 0 ? "" : word.substring(equals)));
        } else if (equals >= 0 || rest.hasNext()) {
            flags.add("--" + flag.name());
            flags.add(equals < 0 ? rest.next() : word.substring(equals + 1));
        } else {
            flags.add("--" + flag.name());
            arguments.clear(); // so that the parser misses the value, too
        }
    }

    private static @Nullable Flag find(Map<String, Flag> flags, String word) {
        String given = word.substring(word.startsWith("--") ? 2 : 1).split("=", 2)[0];
        for (Flag flag : flags.values()) {
            if (flag.name().equals(given) || (given.length() == 1 && flag.letter() == given.charAt(0))) {
                return flag;
            }
        }
        return null;
    }

    /** Returns the raw word that names the command; empty if there is none. */
    public String command() {
        return name;
    }

    /** Returns whether the program has the command and all flags of the line. */
    public boolean isKnown() {
        return known;
    }

    /** Returns the raw words for {@link Program#run}. */
    public List<String> words() {
        List<String> words = new ArrayList<>(name.isEmpty() ? List.of() : List.of(name));
        words.addAll(flags);
        if (!arguments.isEmpty()) {
            words.add("--");
            words.addAll(arguments);
        }
        return words;
    }
}
