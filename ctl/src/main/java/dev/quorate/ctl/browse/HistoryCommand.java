/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.github.difflib.algorithm.Change;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.text.KeyText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;
import dev.quorate.ctl.text.Quoted;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** {@code history}: prints the revisions of a key, or a line for each revision that has changed a prefix. */
final class HistoryCommand {
    private static final int KEYS_SHOWN = 3;

    private final Session session;
    private final Console console;
    private final Output out;
    private final boolean prefix;
    private Bytes previous = Bytes.EMPTY;
    private long printed; // the last revision of a key
    private boolean found;

    private HistoryCommand(Session session, Console console, boolean prefix) {
        this.session = session;
        this.console = console;
        this.out = console.out();
        this.prefix = prefix;
    }

    static Command create() {
        return new Command("history <key>", "Prints all uncompacted revisions of a key or a prefix")
                .description("""
                    Prints all uncompacted revisions of a key or a prefix.

                    For a key, lines that a revision removed begin with '-', and lines that it added begin with '+'.
                    If more than 2,000 lines differ, or fewer in a value of over 25,000 lines, a note says so, and all
                    lines from the first to the last difference follow.
                    A line with binary data is quoted. --prefix does not work through etcd's gRPC proxy.\
                    """)
                .flags(Flag.bool("prefix", "print one line for each revision that changed keys with this prefix"))
                .runs(HistoryCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("history command needs one key");
        }
        new HistoryCommand(Session.of(arguments, console), console, arguments.bool("prefix")).print(arguments.bytes(0));
    }

    private void print(Bytes key) {
        KeyRange range = prefix ? KeyRange.prefix(key) : KeyRange.single(key);
        Client client = session.client();
        RangeResponse current = client.within(session.commandDeadline())
                .range(RangeRequest.builder(range).countOnly(prefix).build());
        boolean exists = !current.kvs().isEmpty();
        long last =
                exists ? current.kvs().get(0).modRevision() : current.header().revision();
        long first = 1;
        long compacted = 0;
        while (first <= last) {
            try (Watcher watcher =
                    new Watcher(client.services(), WatchCreateRequest.of(range).from(first))) {
                WatchResponse end = printUpTo(last, watcher, exists);
                if (end == null) {
                    break;
                } else if (end.compactRevision() < first) {
                    throw new ExitException(ExitException.FAILED, "watch was canceled: " + end.cancelReason());
                }
                compacted = end.compactRevision();
                first = compacted + (compacted == first ? 1 : 0);
                if (!prefix) {
                    printValueAt(compacted, key, client);
                }
            }
        }
        if (exists && first > last) { // in case a further compaction has prevented the read
            print(new Event(EventType.PUT, current.kvs().get(0), null));
        }
        out.flush();
        if (!found) {
            console.err()
                    .println("no changes of " + Quoted.of(key) + (compacted > 0 ? " in the remaining history" : "")
                            + (prefix ? "" : "; for the keys with this prefix, add --prefix"));
        }
        if (compacted > 0) {
            console.err().println("the history before revision " + compacted + " is compacted; only a backup has it");
        }
    }

    /** A compaction keeps the value that a key has at its revision, but no watch returns that value. */
    private void printValueAt(long compacted, Bytes key, Client client) {
        try {
            client.within(session.commandDeadline())
                    .range(RangeRequest.builder(KeyRange.single(key))
                            .revision(compacted)
                            .build())
                    .kvs()
                    .forEach(kept -> print(new Event(EventType.PUT, kept, null)));
        } catch (EtcdException e) {
            if (!e.is(EtcdError.COMPACTED)) { // otherwise the next watch reports the later compaction
                throw e;
            }
        }
    }

    /**
     * Prints the events up to a revision. Returns the response that cancels the watch, or null at that revision.
     *
     * @param certain whether the last revision has an event; otherwise only a progress notification marks the end
     */
    private @Nullable WatchResponse printUpTo(long last, Watcher watcher, boolean certain) {
        while (true) {
            WatchResponse response = certain ? watcher.next() : nextOrProgress(watcher);
            if (response == null || response.canceled()) {
                return response;
            }
            long reached = response.events().isEmpty() ? response.header().revision() : 0;
            Map<Long, List<Event>> revisions = new TreeMap<>(); // a response has whole revisions
            for (Event event : response.events()) {
                reached = event.kv().modRevision();
                if (reached <= last) {
                    revisions.computeIfAbsent(reached, any -> new ArrayList<>()).add(event);
                }
            }
            revisions.values().forEach(prefix ? this::printSummary : events -> events.forEach(this::print));
            if (reached >= last) {
                return null;
            }
        }
    }

    private @Nullable WatchResponse nextOrProgress(Watcher watcher) {
        WatchResponse response = watcher.nextOrProgress(session.commandDeadline());
        if (response != null) {
            return response;
        }
        String doubt = "the server has not confirmed the end of the history within --command-timeout";
        if (prefix) {
            throw new ExitException(ExitException.FAILED, doubt);
        }
        console.err().println("warning: " + doubt); // etcd's gRPC proxy never does
        return null;
    }

    private void printSummary(List<Event> events) {
        long deleted = events.stream()
                .filter(event -> event.type() == EventType.DELETE)
                .count();
        long put = events.size() - deleted;
        String keys = events.stream()
                .limit(KEYS_SHOWN)
                .map(event -> KeyText.of(event.kv().key()))
                .collect(Collectors.joining(" ", ": ", events.size() > KEYS_SHOWN ? " ..." : ""));
        out.println("revision " + events.get(0).kv().modRevision() + count(" put ", put)
                + (put > 0 && deleted > 0 ? " and" : "") + count(" deleted ", deleted) + keys);
        found = true;
    }

    private static String count(String verb, long keys) {
        return keys == 0 ? "" : verb + keys + (keys == 1 ? " key" : " keys");
    }

    private void print(Event event) {
        if (event.kv().modRevision() <= printed) {
            return;
        }
        printed = event.kv().modRevision();
        String version = event.type() == EventType.DELETE
                ? ""
                : ", version " + event.kv().version();
        String lease = event.kv().lease() == 0
                ? ""
                : ", lease " + Numbers.hex16(event.kv().lease());
        out.println("revision " + printed + ": " + event.type() + version + lease);
        Bytes value = event.kv().value();
        List<String> before = lines(previous);
        List<String> after = lines(value);
        int start = 0;
        while (start < Math.min(before.size(), after.size())
                && before.get(start).equals(after.get(start))) {
            start++;
        }
        int end = 0;
        while (end < Math.min(before.size(), after.size()) - start
                && before.get(before.size() - 1 - end).equals(after.get(after.size() - 1 - end))) {
            end++;
        }
        printDifference(before.subList(start, before.size() - end), after.subList(start, after.size() - end));
        previous = value.compact();
        found = true;
    }

    private void printDifference(List<String> before, List<String> after) {
        if (before.isEmpty() || after.isEmpty()) {
            printReplacement(before, after);
            return;
        }
        List<Change> changes = LineDiff.changes(before, after);
        if (changes == null) {
            out.println("  (too many differences to compare; some of the following lines may be unchanged)");
            printReplacement(before, after);
            return;
        }
        for (int i = changes.size() - 1; i >= 0; i--) {
            Change change = changes.get(i);
            printReplacement(
                    before.subList(change.startOriginal, change.endOriginal),
                    after.subList(change.startRevised, change.endRevised));
        }
    }

    private void printReplacement(List<String> removed, List<String> added) {
        removed.forEach(line -> out.println("  - " + shown(line)));
        added.forEach(line -> out.println("  + " + shown(line)));
    }

    /** Returns the lines with one character for each byte, so that invalid UTF-8 is compared exactly. */
    private static List<String> lines(Bytes value) {
        return value.isEmpty() ? List.of() : List.of(new String(value.toArray(), ISO_8859_1).split("\n", -1));
    }

    /** Quotes a line that has bytes other than printable characters and tabs. */
    private static String shown(String line) {
        Bytes bytes = Bytes.wrap(line.getBytes(ISO_8859_1));
        String text = bytes.toUtf8();
        String quoted = Quoted.of(bytes);
        String escaped = text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\t", "\\t");
        return quoted.equals('"' + escaped + '"') ? text : quoted;
    }
}
