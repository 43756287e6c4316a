/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.migrate.live.V2Client.Request;
import java.io.IOException;
import java.util.List;

/** The commands for keys and directories. Source: etcd v3.5.35, {@code etcdctl/ctlv2/command}. */
final class KeyCommands {
    private static final Flag TTL = Flag.number("ttl", 0, "time to live in seconds");
    private static final Flag SORT = Flag.bool("sort", "sort the result");
    private static final Flag QUORUM =
            Flag.bool("quorum", "perform a linearizable (quorum) read").letter('q');
    private static final Flag RECURSIVE =
            Flag.bool("recursive", "include all keys below a directory").letter('r');

    private final Arguments arguments;
    private final Console console;
    private final V2Session session;

    private interface Step {
        void run(KeyCommands commands) throws IOException;
    }

    private KeyCommands(Arguments arguments, Console console) {
        this.arguments = arguments;
        this.console = console;
        this.session = new V2Session(arguments, console);
    }

    static List<Command> all() {
        return List.of(
                command("set <key> <value>", "Sets the value of a key", KeyCommands::set)
                        .flags(
                                TTL,
                                Flag.string("swap-with-value", "", "value that the key must have"),
                                Flag.number("swap-with-index", 0, "index that the key must have")),
                command("mk <key> <value>", "Creates a key that does not exist", KeyCommands::make)
                        .flags(TTL, Flag.bool("in-order", "create a numbered key in the directory <key>")),
                command("update <key> <value>", "Sets the value of a key that exists", KeyCommands::update)
                        .flags(TTL),
                command("mkdir <key>", "Creates a directory", each -> each.putDirectory("false"))
                        .flags(TTL),
                command("setdir <key>", "Creates a directory, also in place of a key", each -> each.putDirectory(""))
                        .flags(TTL),
                command("updatedir <key>", "Sets the TTL of a directory", each -> each.putDirectory("true"))
                        .flags(TTL),
                command("get <key>", "Prints the value of a key", KeyCommands::get)
                        .flags(SORT, QUORUM),
                command("ls [key]", "Lists a directory", KeyCommands::list)
                        .flags(
                                SORT,
                                QUORUM,
                                RECURSIVE,
                                Flag.bool("p", "append a slash to directories").letter('p')),
                command("rm <key>", "Removes a key or a directory", KeyCommands::remove)
                        .flags(
                                RECURSIVE,
                                Flag.bool("dir", "allow removing an empty directory"),
                                Flag.string("with-value", "", "value that the key must have"),
                                Flag.number("with-index", 0, "index that the key must have")),
                command("rmdir <key>", "Removes an empty directory or a key", KeyCommands::removeDirectory),
                command("watch <key>", "Prints the next change of a key", KeyCommands::watch)
                        .flags(
                                RECURSIVE,
                                Flag.bool("forever", "print all changes until the command is stopped")
                                        .letter('f'),
                                Flag.number("after-index", 0, "begin with the changes after this index")));
    }

    private static Command command(String usage, String summary, Step step) {
        Command command = new Command(usage, summary);
        return command.runs((arguments, console) -> {
            if (arguments.count() > command.argumentsMax()) { // the old program ignores them silently
                console.err().println("warning: ignoring the arguments " + arguments.textsFrom(command.argumentsMax()));
            }
            step.run(new KeyCommands(arguments, console));
        });
    }

    private void set() throws IOException {
        print(session.write(compared(valued("PUT"), "swap-with-value", "swap-with-index")));
    }

    private void make() throws IOException {
        print(session.write(
                arguments.bool("in-order") ? valued("POST") : valued("PUT").query("prevExist", "false")));
    }

    private void update() throws IOException {
        print(session.write(valued("PUT").query("prevExist", "true")));
    }

    /** Writes a directory that must exist ("true"), must not exist ("false"), or either (empty). */
    private void putDirectory(String exists) {
        Request request = limited(new Request("PUT", key())).query("dir", "true");
        printUnlessDirectory(session.write(exists.isEmpty() ? request : request.query("prevExist", exists)));
    }

    private void get() {
        V2Event event = session.read(reading(key()));
        if (event.node().dir()) {
            console.err().println(event.node().key() + ": is a directory");
            throw new ExitException(ExitException.FAILED, "");
        }
        print(event);
    }

    private void list() {
        V2Event event = session.read(switched(reading(arguments.count() == 0 ? Bytes.utf8("/") : key()), "recursive"));
        if (!isSimple()) {
            print(event);
        } else if (event.node().dir()) {
            listBelow(event.node(), arguments.bool("p") ? "/" : "");
        } else {
            console.out().println(event.node().key());
        }
    }

    private void listBelow(V2Event.Node directory, String mark) {
        for (V2Event.Node node : directory.nodes()) {
            console.out().println(node.dir() ? node.key() + mark : node.key());
            listBelow(node, mark);
        }
    }

    private void remove() {
        Request request = switched(switched(new Request("DELETE", key()), "dir"), "recursive");
        printUnlessDirectory(session.write(compared(request, "with-value", "with-index")));
    }

    private void removeDirectory() {
        printUnlessDirectory(session.write(new Request("DELETE", key()).query("dir", "true")));
    }

    private void watch() {
        Request request = switched(new Request("GET", key()), "recursive").query("wait", "true");
        long after = arguments.number("after-index");
        while (true) {
            V2Event event =
                    session.await(after == 0 ? request : request.query("waitIndex", Long.toUnsignedString(after + 1)));
            after = event.node().modifiedIndex();
            if (event.node().dir()) {
                continue;
            }
            if (arguments.bool("recursive")) {
                console.out().println("[" + event.action() + "] " + event.node().key());
            }
            print(event);
            console.out().flush();
            if (!arguments.bool("forever")) {
                return;
            }
        }
    }

    private Bytes key() {
        if (arguments.count() == 0) {
            throw V2Session.failure(ExitException.FAILED, "key required");
        }
        return arguments.bytes(0);
    }

    /** Returns a request with the value of the command line, or else of standard input. */
    private Request valued(String method) throws IOException {
        Request request = limited(new Request(method, key()));
        if (arguments.count() > 1) {
            return request.form("value", arguments.bytes(1));
        }
        Bytes input = console.readAll(ReadLimit.REQUEST);
        if (input.isEmpty()) {
            throw V2Session.failure(ExitException.FAILED, "value required");
        }
        return request.form("value", input);
    }

    private Request limited(Request request) {
        long seconds = arguments.number(TTL.name());
        return seconds > 0 ? request.form("ttl", Long.toString(seconds)) : request;
    }

    private Request compared(Request request, String valueFlag, String indexFlag) {
        if (!arguments.bytes(valueFlag).isEmpty()) {
            request.query("prevValue", arguments.bytes(valueFlag));
        }
        long index = arguments.number(indexFlag);
        return index == 0 ? request : request.query("prevIndex", Long.toUnsignedString(index));
    }

    private Request reading(Bytes key) {
        return switched(new Request("GET", key), "quorum").query("sorted", Boolean.toString(arguments.bool("sort")));
    }

    /** Passes a flag as the parameter of the same name. */
    private Request switched(Request request, String flag) {
        return arguments.bool(flag) ? request.query(flag, "true") : request;
    }

    private boolean isSimple() {
        return arguments.text("output").equals("simple");
    }

    private void printUnlessDirectory(V2Event event) {
        if (!event.node().dir() || !isSimple()) {
            print(event);
        }
    }

    private void print(V2Event event) {
        switch (arguments.text("output")) {
            case "simple" -> event.printSimple(console.out());
            case "extended" -> event.printExtended(console.out());
            case "json" -> event.printJson(console.out());
            default -> console.err().println("Unsupported output format: " + arguments.text("output"));
        }
    }
}
