/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.Display;
import dev.quorate.ctl.print.Json;
import dev.quorate.ctl.print.Table;
import dev.quorate.server.feature.backup.BackupTimelines;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.offline.BackupFetch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;

/** {@code backup}: reads a backup directory or a bucket, without a cluster. */
final class BackupCommands {
    private BackupCommands() {}

    static Command create() {
        Flag[] state = {
            Flag.string("time", "", "time to restore, such as \"2026-05-01 14:05\" (local) or 2026-05-01T12:05:00Z"),
            Flag.number("rev", 0, "revision to restore"),
            Flag.string("timeline", "", "timeline to restore, as \"backup list\" prints it")
        };
        return new Command("backup <subcommand>", "Lists, verifies and fetches scheduled backups")
                .description("""
                    Lists, verifies and fetches scheduled backups.

                    A location is a backup directory, or 's3://BUCKET/PREFIX[?NAME=VALUE&...]'.
                    The parameters are endpoint, region, addressing-style, ca-file, sse and sse-kms-key-id.
                    Credentials come from the usual sources of AWS, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.\
                    """)
                .inheritedFlags(Flag.string("backup-key-file", "", "file with the age keys of a bucket"))
                .add(
                        new Command("list <location>", "Prints the times and revisions that can be restored")
                                .runs(BackupCommands::list),
                        new Command("verify <location>", "Restores into a temporary directory, as a rehearsal")
                                .description("""
                                    Restores the latest state, or that of --time or --rev, into a temporary directory.
                                    It fails if an object of that state is missing, truncated or altered, or if any
                                    full backup is missing.

                                    With --endpoints, it also compares the hash of the keys with the cluster's hash,
                                    and waits for the log archive to reach the cluster's revision. It waits three times
                                    the interval between segments, but at least 1 minute and at most 15. It fails if
                                    the archive does not catch up, if the hashes differ, or if they cannot be compared,
                                    for example while the cluster's last compaction is not archived yet.\
                                    """)
                                .flags(state)
                                .flags(Flag.string(
                                        "temp-dir", "", "directory with room for twice the store; defaults to $TMPDIR"))
                                .runs((arguments, console) -> new BackupRestore(arguments, console).verify()),
                        new Command("fetch <location> <file>", "Writes a state of the cluster to a new snapshot file")
                                .description("""
                                    Writes the latest state, or that of --time or --rev, to a new snapshot file.

                                    The directory of the file needs room for twice the store.\
                                    """)
                                .flags(state)
                                .flags(Flag.bool(
                                        "accept-suspect", "fetch a state that may have the data of an outvoted member"))
                                .runs((arguments, console) -> new BackupRestore(arguments, console).fetch()));
    }

    static BackupStore open(Arguments arguments) throws IOException {
        boolean encrypted = arguments.isSet("backup-key-file");
        return BackupFetch.open(arguments.text(0), encrypted ? Path.of(arguments.text("backup-key-file")) : null);
    }

    private static void list(Arguments arguments, Console console) throws IOException {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("backup list expects one argument <location>");
        }
        String name = arguments.text("write-out");
        Display.Format format =
                Display.of(console.out(), console.err(), name, false).format();
        Failures.report("", "", () -> {
            try (BackupStore store = open(arguments)) {
                switch (format) {
                    case SIMPLE, TABLE -> table(new BackupTimelines(store), store.locate(""), console);
                    case JSON -> json(new BackupTimelines(store), new Json(console.out()));
                    default ->
                        throw new ExitException(ExitException.BAD_FEATURE, name + " not supported as output format");
                }
            }
        });
    }

    private static void table(BackupTimelines timelines, String location, Console console) {
        Table table = new Table("timeline", "from", "to", "revisions", "backups", "segments");
        for (BackupTimelines.Span span : timelines.spans()) {
            table.row(
                    span.timeline().toString(),
                    time(span.first().millis()),
                    time(span.last().millis()),
                    span.first().revision() + "-" + span.last().revision(),
                    Integer.toString(span.backups()),
                    Integer.toString(span.segments()));
        }
        if (timelines.spans().isEmpty()) {
            console.out().println(location + " has no backup with a record");
        } else {
            table.writeBoxed(console.out());
        }
        timelines.faults().forEach(fault -> console.out().println("fault: " + fault));
        timelines.outvoted().forEach(backup -> console.out().println("warning: " + backup));
        timelines.others().forEach(other -> console.out().println("note: " + other));
    }

    private static void json(BackupTimelines timelines, Json out) {
        out.open("{").name("spans").open("[");
        for (BackupTimelines.Span span : timelines.spans()) {
            out.open("{").text("history", span.timeline().toString());
            out.text("firstTime", time(span.first().millis()));
            out.text("lastTime", time(span.last().millis()));
            out.number("firstRevision", span.first().revision());
            out.number("lastRevision", span.last().revision());
            out.number("firstIndex", span.first().index());
            out.number("lastIndex", span.last().index());
            out.number("backups", span.backups());
            out.name("segments").literal(Integer.toString(span.segments())).close("}");
        }
        out.close("]").name("faults").open("[");
        timelines.faults().forEach(out::textValue);
        out.close("]").name("others").open("[");
        timelines.others().forEach(out::textValue);
        out.close("]").name("outvoted").open("[");
        timelines.outvoted().forEach(out::textValue);
        out.close("]").close("}").endLine();
    }

    /** Keeps the milliseconds, so that {@code --time} with this text gives the same state. */
    static String time(long millis) {
        return Instant.ofEpochMilli(millis).toString();
    }
}
