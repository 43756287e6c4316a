/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apiguardian.api.API;

/** Proposes the next word of a command line. */
@API(status = API.Status.INTERNAL)
public final class Completion {
    private final Command command;
    private final Arguments known;
    private final Map<String, String> candidates = new TreeMap<>();
    private boolean atValue;

    private Completion(Command command, Arguments known) {
        this.command = command;
        this.known = known;
    }

    /**
     * Completes the last word.
     *
     * @param root the program
     * @param line raw words of the command line; the last one is incomplete and may be empty
     * @return the proposals
     */
    public static Completion of(Command root, List<String> line) {
        String word = line.isEmpty() ? "" : line.getLast();
        List<String> before = new ArrayList<>(line.subList(0, Math.max(0, line.size() - 1)));
        CommandFinder found = CommandFinder.find(root, before);
        Command command = found.command();
        Arguments known;
        try {
            known = command.parse(found.rest());
        } catch (UsageException e) {
            known = command.parse(List.of()); // a flag still lacks its value
        }
        Completion completion = new Completion(command, known);
        if (!before.contains("--") && completion.addValues(before, word)) {
            completion.atValue = true;
        } else if (word.startsWith("-")) {
            completion.addFlags(word);
        } else if (known.count() == 0) {
            for (Command child : command.shownChildren()) {
                completion.add(child.name(), child.summary(), word);
            }
        }
        return completion;
    }

    /** If the last word is the value of a flag, adds the choices of that flag and returns true. */
    private boolean addValues(List<String> before, String word) {
        String attached = word.startsWith("-") ? word.substring(0, word.indexOf('=') + 1) : "";
        int at = before.size() - (before.lastIndexOf("=") == before.size() - 1 ? 2 : 1); // Bash makes "=" a word
        String name = attached.isEmpty() && at >= 0 ? before.get(at) : attached.replace("=", "");
        for (Flag flag : command.allFlags().values()) {
            if (flag.kind() != Flag.Kind.BOOL
                    && (name.equals("--" + flag.name()) || name.equals("-" + flag.letter()))) {
                flag.choices().forEach(choice -> add(attached + choice, flag.name(), word.equals("=") ? "" : word));
                return true;
            }
        }
        return false;
    }

    private void addFlags(String word) {
        for (Flag flag : command.allFlags().values()) {
            add("--" + flag.name(), flag.summary(), word);
        }
    }

    private void add(String candidate, String description, String word) {
        if (candidate.startsWith(word)) {
            candidates.put(candidate, description);
        }
    }

    /** Returns whether the last word is the value of a flag. */
    public boolean atValue() {
        return atValue;
    }

    /** Returns the command whose arguments follow. */
    public Command command() {
        return command;
    }

    /** Returns the complete flags and arguments of the command. */
    public Arguments known() {
        return known;
    }

    /**
     * Returns the proposals.
     *
     * @return description by word
     */
    public Map<String, String> candidates() {
        return candidates;
    }
}
