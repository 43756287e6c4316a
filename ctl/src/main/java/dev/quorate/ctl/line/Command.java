/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import dev.quorate.ctl.io.Console;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** A command, or a group of commands. Not thread-safe; unchanged once a program runs. */
@API(status = API.Status.INTERNAL)
public final class Command {
    private static final Flag HELP = Flag.bool("help", "").letter('h');

    private final String name;
    private final String usage;
    private final String summary;
    private final List<Flag> flags = new ArrayList<>();
    private final List<Flag> inheritedFlags = new ArrayList<>();
    private final List<Command> children = new ArrayList<>();
    private String description = "";
    private String group = "";
    private boolean hidden;
    private boolean globalFlagsHidden;
    private @Nullable Action action;
    private @Nullable Command parent;
    private @Nullable Runnable addRest;

    /**
     * Creates a command.
     *
     * @param usage name, followed by the arguments as the help shows them
     * @param summary description in one line
     */
    public Command(String usage, String summary) {
        int space = usage.indexOf(' ');
        this.name = space < 0 ? usage : usage.substring(0, space);
        this.usage = usage;
        this.summary = summary;
    }

    /** Sets the text that the help of the command begins with. */
    public Command description(String text) {
        description = text;
        return this;
    }

    /** Sets the title that the help of the parent shows above the command. */
    public Command group(String title) {
        group = title;
        return this;
    }

    /** Omits the command from help and completion. */
    public Command hide() {
        hidden = true;
        return this;
    }

    /** Omits the inherited flags from the help of all commands, because a command lists them. */
    public Command hideGlobalFlags() {
        globalFlagsHidden = true;
        return this;
    }

    /** Adds flags. */
    public Command flags(Flag... more) {
        flags.addAll(List.of(more));
        return this;
    }

    /** Adds flags that all subcommands inherit. */
    public Command inheritedFlags(Flag... more) {
        inheritedFlags.addAll(List.of(more));
        return this;
    }

    /** Sets the implementation of the command. */
    public Command runs(Action code) {
        action = code;
        return this;
    }

    /** Adds subcommands. */
    public Command add(Command... more) {
        return add(List.of(more));
    }

    /** Adds subcommands. */
    public Command add(List<Command> more) {
        for (Command child : more) {
            child.parent = this;
            children.add(child);
        }
        return this;
    }

    /** Defers an action that adds further subcommands until one of them may be needed, which shortens the start. */
    public Command addLater(Runnable rest) {
        addRest = rest;
        return this;
    }

    /**
     * Parses words that do not come from the command line of the process.
     *
     * @param words raw words after the name of the command
     * @return flags and arguments
     * @throws UsageException if a flag is unknown or has an invalid value
     */
    public Arguments parse(List<String> words) {
        return FlagParser.parse(path().split(" ", 2)[0], allFlags(), words);
    }

    /**
     * Runs the command on behalf of another one.
     *
     * @param words raw words after the name of the command
     * @throws IOException if the command throws it
     */
    public void run(List<String> words, Console console) throws IOException {
        Objects.requireNonNull(action, name).run(parse(words), console);
    }

    /**
     * Returns the name.
     *
     * @return one word
     */
    public String name() {
        return name;
    }

    /** Returns the number of arguments that the usage shows. */
    public int argumentsMax() {
        return usage.split(" ", -1).length - 1;
    }

    String usage() {
        return usage;
    }

    String summary() {
        return summary;
    }

    String description() {
        return description;
    }

    String group() {
        return group;
    }

    @Nullable
    Action action() {
        return action;
    }

    @Nullable
    Command parent() {
        return parent;
    }

    List<Command> children() {
        Runnable pending = addRest;
        addRest = null;
        if (pending != null) {
            pending.run();
        }
        return children;
    }

    /** Returns the visible subcommands by name. */
    List<Command> shownChildren() {
        return children().stream()
                .filter(child -> !child.hidden)
                .sorted((a, b) -> a.name.compareTo(b.name))
                .toList();
    }

    /** Returns the names of all commands down to this one. */
    String path() {
        return parent == null ? name : parent.path() + " " + name;
    }

    /** Returns the flags that are declared here, by name, with {@code --help}. */
    Map<String, Flag> localFlags() {
        Map<String, Flag> local = new TreeMap<>();
        local.put("help", new Flag("help", 'h', Flag.Kind.BOOL, "false", "help for " + name, false));
        flags.forEach(flag -> local.put(flag.name(), flag));
        inheritedFlags.forEach(flag -> local.put(flag.name(), flag));
        return local;
    }

    /** Returns the inherited flags that the help shows. */
    Map<String, Flag> shownInheritedFlags() {
        Map<String, Flag> inherited = new TreeMap<>();
        for (Command above = parent; above != null; above = above.parent) {
            if (!above.globalFlagsHidden) {
                above.inheritedFlags.forEach(flag -> inherited.put(flag.name(), flag));
            }
        }
        return inherited;
    }

    boolean hidesGlobalFlags() {
        return globalFlagsHidden;
    }

    List<Flag> declaredInheritedFlags() {
        return inheritedFlags;
    }

    /** Returns all flags that the command accepts. */
    Map<String, Flag> allFlags() {
        Map<String, Flag> all = new java.util.HashMap<>();
        all.put(HELP.name(), HELP);
        for (Command each = this; each != null; each = each.parent) {
            each.inheritedFlags.forEach(flag -> all.put(flag.name(), flag));
        }
        flags.forEach(flag -> all.put(flag.name(), flag));
        return all;
    }

    /** Finds a subcommand by its name or by a unique prefix of it. */
    @Nullable
    Command child(String word) {
        for (Command child : children) {
            if (child.name.equals(word)) {
                return child;
            }
        }
        Command found = null;
        boolean unique = true;
        for (Command child : children()) {
            if (child.name.equals(word)) {
                return child;
            }
            if (child.name.startsWith(word) && !child.hidden) {
                unique = found == null;
                found = child;
            }
        }
        return unique ? found : null;
    }
}
