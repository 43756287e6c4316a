/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Finds the command that a command line names, wherever flags stand.
 *
 * <p>The flags of a command are unknown until the command is found. As in cobra, the word after an unknown flag counts
 * as its value.
 *
 * @param command the command; its parent if the name is unknown
 * @param rest the command line without the names of the commands
 */
record CommandFinder(Command command, List<String> rest) {
    static CommandFinder find(Command root, List<String> line) {
        Command command = root;
        List<String> rest = new ArrayList<>(line);
        while (true) {
            int at = firstWord(command, rest);
            Command next = at < 0 ? null : command.child(rest.get(at));
            if (next == null) {
                return new CommandFinder(command, rest);
            }
            rest.remove(at);
            command = next;
        }
    }

    /** Returns the index of the first word that is neither a flag nor the value of one, or -1. */
    static int firstWord(Command command, List<String> line) {
        Map<String, Flag> flags = command.allFlags();
        for (int i = 0; i < line.size(); i++) {
            String word = line.get(i);
            if (word.equals("--")) {
                return -1;
            }
            if (!word.startsWith("-")) {
                if (!word.isEmpty()) {
                    return i;
                }
            } else if (word.indexOf('=') < 0 && takesNext(flags, word)) {
                i++;
            }
        }
        return -1;
    }

    private static boolean takesNext(Map<String, Flag> flags, String word) {
        if (word.startsWith("--")) {
            Flag flag = flags.get(word.substring(2));
            return flag == null || flag.kind() != Flag.Kind.BOOL;
        }
        if (word.length() != 2) {
            return false;
        }
        for (Flag flag : flags.values()) {
            if (flag.letter() == word.charAt(1)) {
                return flag.kind() != Flag.Kind.BOOL;
            }
        }
        return true;
    }
}
