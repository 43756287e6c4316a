/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.text.KeyText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.PagedRange;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.Session;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/** {@code tree}: prints keys as a tree of their slash-separated segments. */
final class TreeCommand {
    private TreeCommand() {}

    static Command create() {
        return new Command("tree [prefix]", "Prints keys as a tree, split at slashes")
                .flags(Flag.number("depth", 0, "number of levels to print; 0 for all"))
                .runs(TreeCommand::run);
    }

    /** Node of the tree: one segment of a key, with one character per byte. */
    static final class Node {
        final Map<String, Node> children = new TreeMap<>();
        private boolean key;
        private boolean folded; // has keys below the depth, which are only counted
        private int keys;

        void add(String path, long depth) {
            Node node = this;
            node.keys++;
            int start = 0;
            for (int level = 0; start < path.length(); level++) {
                if (depth > 0 && level == depth) {
                    node.folded = true;
                    return;
                }
                int slash = path.indexOf('/', start + 1);
                int end = slash < 0 ? path.length() : slash;
                node = node.children.computeIfAbsent(path.substring(start, end), any -> new Node());
                node.keys++;
                start = end;
            }
            node.key = true;
        }

        /** The lines already show where a segment begins, except for the first slash of a key. */
        private static String shown(String part, String indent) {
            return KeyText.of(ByteText.bytes(part.startsWith("/") && !indent.isEmpty() ? part.substring(1) : part));
        }

        void print(Output out, String indent) {
            Iterator<Map.Entry<String, Node>> rest = children.entrySet().iterator();
            while (rest.hasNext()) {
                Map.Entry<String, Node> entry = rest.next();
                Node child = entry.getValue();
                boolean last = !rest.hasNext();
                out.print(indent)
                        .print(last ? "\u2514\u2500\u2500 " : "\u251c\u2500\u2500 ")
                        .print(shown(entry.getKey(), indent));
                out.println(child.folded ? "/ (" + child.keys + " keys)" : child.key ? "" : "/");
                child.print(out, indent + (last ? "    " : "\u2502   "));
            }
        }
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() > 1) {
            throw ExitException.badArguments("tree command needs at most one prefix");
        }
        Bytes prefix = arguments.count() == 0 ? Bytes.EMPTY : arguments.bytes(0);
        Client client = Session.of(arguments, console).timedCalls();
        long depth = arguments.number("depth");
        Node root = new Node();
        new PagedRange(client, KeyRange.prefix(prefix), true)
                .forEach(
                        new Progress(console, "tree"),
                        each -> root.add(ByteText.raw(each.key()).substring(prefix.length()), depth));
        console.out().println(prefix.isEmpty() ? "." : KeyText.of(prefix));
        root.print(console.out(), "");
        console.out().println(root.keys + " keys");
    }
}
