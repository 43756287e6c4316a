/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.line.UsageException;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Quoted;
import dev.quorate.ctl.text.Words;
import java.util.ArrayList;
import java.util.List;

/** {@code watch}: prints events, or runs a program for each of them. */
final class WatchCommand {
    private static final String KEY_VARIABLE = "ETCDCTL_WATCH_KEY";
    private static final String END_VARIABLE = "ETCDCTL_WATCH_RANGE_END";
    private static final String WRONG_COUNT = "bad number of arguments";

    private WatchCommand() {}

    static Command create() {
        return new Command(
                        "watch [options] <key> [range_end] [-- <program> <arguments>...]",
                        "Prints the events of a key or a range of keys")
                .description("""
                    Prints the events of a key or a range of keys.

                    A program given after '--' runs once for each event. It receives the event in the environment
                    variables ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE, ETCD_WATCH_KEY and ETCD_WATCH_VALUE.

                    You can set ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END instead of passing the arguments.\
                    """)
                .flags(
                        Flag.bool("interactive", "read watch and progress commands from standard input")
                                .letter('i'),
                        Flag.bool("prefix", "watch all keys with this prefix"),
                        Flag.number("rev", 0, "first revision to print; 0 for the next one"),
                        Flag.bool("prev-kv", "also print the previous key-value pair"),
                        Flag.bool("progress-notify", "print periodic progress notifications with the current revision"))
                .runs(WatchCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (console.environment().getOrDefault(KEY_VARIABLE, "").isEmpty()
                && !console.environment().getOrDefault(END_VARIABLE, "").isEmpty()) {
            throw ExitException.badArguments("ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END="
                    + Quoted.of(console.environment().getOrDefault(END_VARIABLE, "")));
        }
        if (arguments.bool("interactive")) {
            runInteractively(arguments, console);
            return;
        }
        Target target = target(arguments, console);
        Session session = Session.of(arguments, console);
        WatchCreateRequest request = request(target.range(), arguments);
        new EventPrinter(console, session.display(), target.program()).print(watch(session.client(), request));
        if (!Thread.currentThread().isInterrupted()) { // by Ctrl-C in the shell
            throw new ExitException(ExitException.INTERRUPTED, "watch is canceled by the server");
        }
    }

    /**
     * Keys to watch, and the program to run.
     *
     * @param range key, and the end of the range if there is one
     * @param program program and arguments; may be empty
     */
    private record Target(List<Bytes> range, List<Bytes> program) {}

    private static Target target(Arguments arguments, Console console) {
        int dashes = arguments.countBeforeDashes();
        int count = dashes < 0 ? arguments.count() : dashes;
        if (dashes >= 0 && dashes == arguments.count()) {
            throw ExitException.badArguments(WRONG_COUNT + " (found separator --, but no commands)");
        }
        List<Bytes> range = new ArrayList<>();
        for (String variable : new String[] {KEY_VARIABLE, END_VARIABLE}) {
            String value = console.environment().getOrDefault(variable, "");
            if (!value.isEmpty()) {
                range.add(Bytes.utf8(value));
            }
        }
        if (count > 0 && !range.isEmpty()) {
            throw ExitException.badArguments(WRONG_COUNT + " (found conflicting environment key)");
        }
        for (int i = 0; i < count; i++) {
            range.add(arguments.bytes(i));
        }
        if (range.isEmpty()) {
            throw ExitException.badArguments(WRONG_COUNT);
        }
        return new Target(range, dashes < 0 ? List.of() : arguments.bytesFrom(dashes));
    }

    private static WatchCreateRequest request(List<Bytes> words, Arguments arguments) {
        boolean prefix = arguments.bool("prefix");
        if (words.size() == 2 && prefix) {
            throw ExitException.badArguments("`range_end` and `--prefix` are mutually exclusive");
        }
        KeyRange range = prefix
                ? KeyRange.prefix(words.get(0))
                : new KeyRange(words.get(0), words.size() == 2 ? words.get(1) : Bytes.EMPTY);
        return new WatchCreateRequest(
                range,
                arguments.number("rev"),
                arguments.bool("progress-notify"),
                List.of(),
                arguments.bool("prev-kv"),
                0,
                false);
    }

    /** As in etcdctl, the watch ends if no endpoint has a leader. */
    private static Watcher watch(Client client, WatchCreateRequest request) {
        return new Watcher(client.services().failingWithoutLeader(), request);
    }

    private static void runInteractively(Arguments arguments, Console console) {
        Session session = Session.of(arguments, console);
        Client client = session.client();
        List<Watcher> watchers = new ArrayList<>();
        while (true) {
            String line = console.readEndedLine();
            if (line == null) {
                throw new ExitException(ExitException.INVALID_INPUT, "error reading watch request line: EOF");
            }
            String shown = ByteText.decode(line);
            List<String> words = split(line);
            if (words.isEmpty()) {
                complain(console, "Invalid command: " + shown + " (watch and progress supported)");
            } else if (words.get(0).equals("progress")) {
                watchers.forEach(Watcher::requestProgress);
            } else if (!words.get(0).equals("watch")) {
                complain(console, "Invalid command " + shown + " (only support watch)");
            } else if (words.size() < 2
                    && console.environment().getOrDefault(KEY_VARIABLE, "").isEmpty()) {
                complain(console, "Invalid command " + shown + " (command type or key is not provided)");
            } else {
                start(words.subList(1, words.size()), client, session, console, watchers);
            }
        }
    }

    private static List<String> split(String line) {
        try {
            return Words.split(line);
        } catch (IllegalArgumentException e) {
            throw new ExitException(ExitException.INVALID_INPUT, FailureText.of(e));
        }
    }

    private static void start(
            List<String> words, Client client, Session session, Console console, List<Watcher> watchers) {
        Target target;
        WatchCreateRequest request;
        try {
            Arguments arguments = create().parse(words);
            target = target(arguments, console);
            request = request(target.range(), arguments);
        } catch (UsageException e) {
            throw ExitException.badArguments(FailureText.of(e));
        }
        Watcher watcher = watch(client, request);
        watchers.add(watcher);
        EventPrinter printer = new EventPrinter(console, session.display(), target.program());
        Thread thread = new Thread(() -> printer.print(watcher), "watch-" + watchers.size());
        thread.setDaemon(true);
        thread.start();
    }

    private static void complain(Console console, String problem) {
        console.err().println(problem).flush();
    }
}
