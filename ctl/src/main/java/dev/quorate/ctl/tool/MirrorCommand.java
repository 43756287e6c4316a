/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.tool;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.OwnDefault;
import dev.quorate.ctl.channel.Certificates;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ClientSettings;
import dev.quorate.ctl.client.PagedRange;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.Session;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code make-mirror}: copies keys to another cluster and keeps the copy up to date. */
final class MirrorCommand {
    private static final long REPORT_NANOS = 30_000_000_000L;
    private static final long LOSS_CHECK_NANOS = 200_000_000;

    private final Client source;
    private final MirrorBatch batch;
    private final MirrorLeases leases;
    private final boolean withLeases;
    private final Bytes prefix;
    private final Bytes targetPrefix;

    private MirrorCommand(Client source, Client target, Arguments arguments, Console console) {
        this.source = source;
        this.prefix = arguments.bytes("prefix");
        Bytes given = arguments.bytes("dest-prefix");
        this.targetPrefix = given.isEmpty() && !arguments.bool("no-dest-prefix") ? prefix : given;
        this.withLeases = OwnDefault.MIRROR_LEASES.appliesTo(arguments.program());
        this.leases = new MirrorLeases(source, target);
        this.batch = new MirrorBatch(
                target,
                leases,
                Math.clamp(arguments.number("max-txn-ops"), 1, Integer.MAX_VALUE),
                text -> console.err().println("warning: " + text).flush());
    }

    static Command create() {
        return new Command("make-mirror [options] <endpoint>", "Copies keys to another cluster and follows all changes")
                .flags(
                        Flag.string("prefix", "", "prefix of the keys to copy"),
                        Flag.number("rev", 0, "copy only changes from this revision on"),
                        Flag.unsigned("max-txn-ops", 128, "maximum number of changes in a transaction"),
                        Flag.string("dest-prefix", "", "prefix that replaces --prefix in the destination cluster"),
                        Flag.bool("no-dest-prefix", "strip --prefix from the keys in the destination cluster"),
                        Flag.string("dest-cert", "", "client certificate file for the destination cluster"),
                        Flag.string("dest-key", "", "private key file for --dest-cert"),
                        Flag.string("dest-cacert", "", "CA bundle for verifying the destination cluster"),
                        Flag.bool("dest-insecure-transport", "connect to the destination cluster without TLS")
                                .byDefault(),
                        Flag.string("dest-user", "", "user name, or name:password, for the destination cluster"),
                        Flag.string("dest-password", "", "password for --dest-user"))
                .runs(MirrorCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("make-mirror takes one destination argument");
        }
        if (arguments.bool("no-dest-prefix") && !arguments.bytes("dest-prefix").isEmpty()) {
            throw ExitException.badArguments(
                    "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
        }
        Session session = Session.of(arguments, console);
        Client target = session.client(targetSettings(arguments, session, console));
        MirrorCommand mirror = new MirrorCommand(session.client(), target, arguments, console);
        mirror.report(console);
        try (mirror.leases) {
            mirror.copy(arguments.number("rev"), console);
        }
    }

    private static ClientSettings targetSettings(Arguments arguments, Session session, Console console) {
        Session.rejectUnusedTlsFiles(arguments, "dest-", List.of(arguments.text(0)));
        ClientSettings settings = session.settings();
        Certificates tls = new Certificates(
                arguments.text("dest-cert"),
                arguments.text("dest-key"),
                arguments.text("dest-cacert"),
                "",
                arguments.bool("dest-insecure-transport"),
                false);
        return new ClientSettings(
                List.of(arguments.text(0)),
                settings.channels().withTls(tls),
                Session.credentials(
                        arguments.text("dest-user"),
                        arguments.text("dest-password"),
                        "Destination Password: ",
                        console),
                settings.dialTimeoutNanos());
    }

    /** Prints the number of copied keys every 30 seconds. */
    private void report(Console console) {
        Thread thread = new Thread(
                () -> {
                    try {
                        while (true) {
                            console.timer().pause(REPORT_NANOS);
                            console.out()
                                    .println(String.valueOf(batch.written()))
                                    .flush();
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "report");
        thread.setDaemon(true);
        thread.start();
    }

    private void copy(long firstRevision, Console console) {
        long revision = firstRevision - 1;
        if (revision <= 0) {
            PagedRange pages = new PagedRange(source, KeyRange.prefix(prefix), false);
            revision = pages.revision();
            pages.forEach(new Progress(console, "copy"), each -> batch.add(List.of(put(each))));
        } else if (withLeases) {
            copyLeased(revision, console);
        }
        Watcher events = new Watcher(
                source.services(),
                WatchCreateRequest.of(KeyRange.prefix(prefix)).from(revision + 1));
        while (true) {
            if (leases.takeLoss()) {
                console.err()
                        .println(
                                "warning: a lease in the destination cluster was revoked, or not renewed within its TTL, so the keys with a lease are copied again")
                        .flush();
                copyLeased(revision, console);
            }
            WatchResponse response = events.poll();
            if (response == null) {
                batch.flush();
                response = nextOrNull(events);
            }
            if (response == null) {
                continue;
            }
            if (response.canceled()) {
                batch.flush();
                throw response.compactRevision() != 0
                        ? EtcdError.COMPACTED.exception()
                        : new ExitException(ExitException.FAILED, "watch was canceled: " + response.cancelReason());
            }
            apply(response.events());
            if (!response.events().isEmpty()) {
                revision = response.events().getLast().kv().modRevision();
            }
        }
    }

    private static @Nullable WatchResponse nextOrNull(Watcher events) {
        try {
            return events.next(LOSS_CHECK_NANOS);
        } catch (EtcdException e) {
            if (e.is(EtcdError.CONTEXT_DEADLINE_EXCEEDED)) {
                return null;
            }
            throw e;
        }
    }

    /**
     * Copies the leased keys that have not changed after a revision; the watch brings the later changes in their order.
     * Reads the current keys, because that revision may be compacted.
     */
    private void copyLeased(long revision, Console console) {
        new PagedRange(source, KeyRange.prefix(prefix), false).forEach(new Progress(console, "copy"), each -> {
            if (each.lease() != 0 && each.modRevision() <= revision) {
                batch.add(List.of(put(each)));
            }
        });
    }

    private MirrorBatch.Change put(KeyValue key) {
        return new MirrorBatch.Change(renamed(key.key()), key.value(), withLeases ? key.lease() : 0);
    }

    /** A response has whole revisions. One can delete a key and then store it, but a transaction names it once. */
    private void apply(List<Event> events) {
        Map<Long, Map<Bytes, MirrorBatch.Change>> revisions = new LinkedHashMap<>();
        for (Event event : events) {
            MirrorBatch.Change change = event.type() == EventType.DELETE
                    ? new MirrorBatch.Change(renamed(event.kv().key()), null, 0)
                    : put(event.kv());
            revisions
                    .computeIfAbsent(event.kv().modRevision(), _ -> new LinkedHashMap<>())
                    .put(change.key(), change);
        }
        revisions.values().forEach(changes -> batch.add(List.copyOf(changes.values())));
    }

    private Bytes renamed(Bytes key) {
        return targetPrefix.concat(key.slice(prefix.length(), key.length()));
    }
}
