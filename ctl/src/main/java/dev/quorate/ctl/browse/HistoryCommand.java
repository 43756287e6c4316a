/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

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
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.session.Session;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code history}: prints the revisions of a key. */
final class HistoryCommand {
    /** Time to wait for a further event of a key that does not exist, since the last of them is not known. */
    private static final long DELETED_NANOS = 1_000_000_000;

    private final Client client;
    private final Output out;
    private Bytes previous = Bytes.EMPTY;
    /** Whether an event must follow: the key exists, or the last event has not deleted it. */
    private boolean pending;

    private HistoryCommand(Client client, Output out) {
        this.client = client;
        this.out = out;
    }

    static Command create() {
        return new Command("history <key>", "Prints all uncompacted revisions of a key")
                .description("""
                    Prints all uncompacted revisions of a key.

                    Lines that a revision removed begin with '-', and lines that it added begin with '+'.\
                    """)
                .runs(HistoryCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("history command needs one key");
        }
        Bytes key = arguments.bytes(0);
        Session session = Session.of(arguments, console);
        Client client = session.client();
        RangeResponse current = client.within(session.commandDeadline()).range(RangeRequest.of(key));
        new HistoryCommand(client, console.out()).print(key, current);
    }

    /** Prints the events up to the revision of a response. */
    private void print(Bytes key, RangeResponse current) {
        boolean exists = !current.kvs().isEmpty();
        long last =
                exists ? current.kvs().get(0).modRevision() : current.header().revision();
        pending = exists;
        long first = 1;
        while (first <= last) {
            try (Watcher watcher = new Watcher(
                    client.services(),
                    WatchCreateRequest.of(KeyRange.single(key)).from(first))) {
                WatchResponse response = next(watcher);
                for (; response != null && !response.canceled(); response = next(watcher)) {
                    for (Event event : response.events()) {
                        if (event.kv().modRevision() <= last) {
                            print(event);
                            pending = exists || event.type() != EventType.DELETE;
                        }
                        if (event.kv().modRevision() >= last) {
                            return;
                        }
                    }
                }
                if (response == null) {
                    return;
                } else if (response.compactRevision() < first) {
                    throw new ExitException(ExitException.FAILED, "watch was canceled: " + response.cancelReason());
                }
                first = response.compactRevision() + (response.compactRevision() == first ? 1 : 0);
                pending = exists;
            }
        }
        if (exists) { // a compaction keeps the current value, but no watch returns it
            print(new Event(EventType.PUT, current.kvs().get(0), null));
        }
    }

    /** Returns null if no event must follow and none arrives. */
    private @Nullable WatchResponse next(Watcher watcher) {
        try {
            return pending ? watcher.next() : watcher.next(DELETED_NANOS);
        } catch (EtcdException e) {
            if (pending || !e.is(EtcdError.CONTEXT_DEADLINE_EXCEEDED)) {
                throw e;
            }
            return null;
        }
    }

    private void print(Event event) {
        String version = event.type() == EventType.DELETE
                ? ""
                : ", version " + event.kv().version();
        out.println("revision " + event.kv().modRevision() + ": " + event.type() + version);
        List<String> before =
                previous.isEmpty() ? List.of() : List.of(previous.toUtf8().split("\n", -1));
        Bytes value = event.kv().value();
        List<String> after =
                value.isEmpty() ? List.of() : List.of(value.toUtf8().split("\n", -1));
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
        before.subList(start, before.size() - end).forEach(line -> out.println("  - " + line));
        after.subList(start, after.size() - end).forEach(line -> out.println("  + " + line));
        previous = value.compact();
    }
}
