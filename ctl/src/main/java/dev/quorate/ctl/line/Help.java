/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.text.Quoted;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;

/** Help texts, in the shape of those of etcdctl. */
@API(status = API.Status.INTERNAL)
public final class Help {
    private static final int NAME_WIDTH_MIN = 11;

    private Help() {}

    /** Writes the help of a command. */
    static void write(Command command, Output out) {
        String text = command.description().isEmpty() ? command.summary() : command.description();
        out.println(text).print("\n");
        writeUsage(command, out);
        for (Command above = command; above != null; above = above.parent()) {
            if (above.hidesGlobalFlags()) {
                out.println("Use \"" + above.name() + " options\" for the flags that all commands accept.");
            }
        }
    }

    /** Writes the usage of a command. */
    static void writeUsage(Command command, Output out) {
        out.println("Usage:");
        List<Command> children = command.shownChildren();
        if (command.action() != null) {
            String parent = command.parent() == null ? "" : command.parent().path() + " ";
            out.println("  " + parent + command.usage() + " [flags]");
        }
        if (!children.isEmpty()) {
            out.println("  " + command.path() + " [command]");
            writeChildren(children, out);
        }
        Map<String, Flag> local = command.localFlags();
        if (command.hidesGlobalFlags()) {
            command.declaredInheritedFlags().forEach(flag -> local.remove(flag.name()));
            local.remove("help");
        }
        if (!local.isEmpty()) {
            out.println("\nFlags:");
            writeFlags(local, out);
        }
        Map<String, Flag> inherited = command.shownInheritedFlags();
        if (!inherited.isEmpty()) {
            out.println("\nGlobal Flags:");
            writeFlags(inherited, out);
        }
        if (!children.isEmpty()) {
            out.println("\nUse \"" + command.path() + " [command] --help\" for more information about a command.");
        }
    }

    private static void writeChildren(List<Command> children, Output out) {
        int width = NAME_WIDTH_MIN;
        Map<String, List<Command>> groups = new LinkedHashMap<>();
        for (Command child : children) {
            width = Math.max(width, child.name().length());
        }
        // Groups appear in the order in which the parent declares them.
        Command parent = children.get(0).parent();
        if (parent != null) {
            parent.children().forEach(child -> groups.put(child.group(), new ArrayList<>()));
        }
        children.forEach(child ->
                groups.computeIfAbsent(child.group(), any -> new ArrayList<>()).add(child));
        int padded = width;
        groups.forEach((title, members) -> {
            if (!members.isEmpty()) {
                out.println("\n" + (title.isEmpty() ? "Available Commands:" : title));
                members.forEach(child -> out.println(
                        "  " + child.name() + " ".repeat(padded - child.name().length() + 1) + child.summary()));
            }
        });
    }

    /**
     * Writes a line for each flag.
     *
     * @param flags flags by name, in the order of the lines
     */
    public static void writeFlags(Map<String, Flag> flags, Output out) {
        List<String> starts = new ArrayList<>();
        int width = 0;
        for (Flag flag : flags.values()) {
            String letter = flag.letter() == 0 ? "      --" : "  -" + flag.letter() + ", --";
            String kind = flag.kind().shown();
            String start = letter + flag.name() + (kind.isEmpty() ? "" : " " + kind);
            starts.add(start);
            width = Math.max(width, start.length());
        }
        int i = 0;
        for (Flag flag : flags.values()) {
            String start = starts.get(i++);
            out.println(start + " ".repeat(width - start.length() + 3) + flag.summary() + shownDefault(flag));
        }
    }

    private static String shownDefault(Flag flag) {
        return switch (flag.value()) {
            case "", "0", "0s", "false" -> "";
            default ->
                switch (flag.kind()) {
                    case STRING -> " (default " + Quoted.of(flag.value()) + ")";
                    case STRINGS -> " (default [" + flag.value() + "])";
                    default -> " (default " + flag.value() + ")";
                };
        };
    }
}
