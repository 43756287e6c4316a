/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.platform.OwnDefault;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.UrlLists;
import dev.quorate.server.offline.DatabaseRestore;
import dev.quorate.server.offline.SnapshotRestore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** {@code snapshot restore}: creates the data directory of a new cluster from a snapshot. */
final class SnapshotRestoreCommand {
    private static final List<String> DATABASE_FLAGS =
            List.of("database-url", "database-password-file", "database-schema");
    private static final List<String> MEMBER_FLAGS = List.of(
            "data-dir",
            "wal-dir",
            "initial-cluster",
            "initial-cluster-token",
            "initial-advertise-peer-urls",
            "name",
            "restore-id",
            "storage",
            "initial-memory-map-size");

    /** The default quota of an instance in memory. */
    private static final int SMALL_QUOTA_MIB = 32;

    /** The rows of an instance in memory may take 15 % of its heap. */
    private static final int HEAP_PER_QUOTA = 7;

    private SnapshotRestoreCommand() {}

    static Command create(String program) {
        boolean own = OwnDefault.BUMP_RESTORED_REVISION.appliesTo(program);
        Command command = new Command("restore <file>", "Creates the data directory of a new cluster from a snapshot")
                .description("""
                    Creates the data directory of a new cluster from a snapshot of etcd or Quorate.

                    Restore each member of the new cluster from the same file, with its own --name and
                    --initial-advertise-peer-urls, and with the same --initial-cluster. If the command is interrupted,
                    run it again. Quorate rejects a half-restored directory, but etcd would start on it with no data.

                    quoratectl raises the revision to a value from the clock, and all earlier revisions count as
                    compacted, so that watchers reload their keys, and fencing tokens do not fall. For several members,
                    it needs the output of "snapshot restore-id" in --restore-id.

                    --bump-revision adds a fixed amount instead, and needs no ID. A second restore can then repeat
                    revisions and IDs. --bump-revision 0 keeps the history, and is safe only if no write has followed
                    the snapshot.

                    With --database-url, it instead restores into a store in PostgreSQL that was never written, and
                    rejects the flags of a data directory. Run it once, before any instance starts.

                    - Current keys keep their revisions. Users and roles are kept, and leases get their full TTL.
                      History, members, alarms and a pending downgrade are dropped.
                    - The store's revision exceeds the snapshot's, plus --bump-revision if you give that flag.
                    - An interrupted restore leaves the store empty or complete. --dry-run does not contact the
                      database.
                    - The quota is at least twice the data's size, unless an instance sets --quota-backend-bytes. Above
                      32 MiB, the command prints the heap that an instance needs without a storage engine on disk.\
                    """)
                .flags(
                        Flag.string(
                                "data-dir",
                                "",
                                "data directory to create; defaults to the member name followed by .etcd"),
                        Flag.string("wal-dir", "", "WAL directory; by default, the WAL is in the data directory"),
                        Flag.string("initial-cluster", "default=http://localhost:2380", "members of the new cluster"),
                        Flag.string("initial-cluster-token", "etcd-cluster", "token of the new cluster"),
                        Flag.string("initial-advertise-peer-urls", "http://localhost:2380", "peer URLs of this member"),
                        Flag.string("name", "default", "name of this member"),
                        Flag.string("storage", "bbolt", "storage engine of the new data directory"),
                        Flag.string(
                                "database-url",
                                "",
                                "restore into this PostgreSQL database instead of a data directory"),
                        Flag.string("database-password-file", "", "file with the database password"),
                        Flag.string("database-schema", "quorate", "database schema of the store"),
                        Flag.bool("dry-run", "check the flags and the snapshot without writing anything"),
                        Flag.bool("skip-hash-check", "accept a file without a hash, such as a copy of member/snap/db"),
                        Flag.unsigned("initial-memory-map-size", 10737418240L, "accepted for compatibility"),
                        Flag.unsigned("bump-revision", 0, "amount to add to the snapshot's latest revision"),
                        Flag.bool(
                                "mark-compacted",
                                !own
                                        ? "mark all revisions of the snapshot as compacted; use with --bump-revision"
                                        : "accepted for compatibility; a restore that raises the revision implies it"))
                .runs(SnapshotRestoreCommand::run);
        return own
                ? command.flags(
                        Flag.string("restore-id", "", "output of \"snapshot restore-id\", the same for all members"))
                : command;
    }

    static Command createRestoreId() {
        return new Command("restore-id <file>", "Prints the ID for a restore of several members")
                .description("""
                    Prints the ID for a restore of several members. Run it on one machine, once for each attempt, and
                    give its output to each member's restore in --restore-id. The ID is valid for an hour, and only for
                    this file. The new cluster's revision and IDs follow from it, so never use it for a second attempt.\
                    """)
                .runs((arguments, console) -> {
                    if (arguments.count() != 1) {
                        throw ExitException.badArguments("snapshot restore-id requires exactly one argument");
                    }
                    Path file = Path.of(arguments.text(0));
                    Failures.requireFile(file);
                    Failures.report(
                            "",
                            "",
                            () -> console.out()
                                    .println(SnapshotRestore.newId(
                                            file, console.timer().wallMillis())));
                });
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("snapshot restore requires exactly one argument");
        }
        boolean database = DATABASE_FLAGS.stream().anyMatch(arguments::isSet);
        boolean own = OwnDefault.BUMP_RESTORED_REVISION.appliesTo(arguments.program());
        boolean byClock = own && !database && !arguments.isSet("bump-revision");
        long bump = arguments.number("bump-revision");
        if ((byClock || bump != 0) != arguments.bool("mark-compacted")) {
            if (!own) {
                throw ExitException.badArguments("--mark-compacted required if --revision-bump > 0");
            } else if (arguments.isSet("mark-compacted")) {
                throw ExitException.badArguments("--mark-compacted contradicts --bump-revision or its default:"
                        + " omit it, because a restore compacts exactly if it raises the revision");
            }
        }
        if (database) {
            LoggedWarnings warnings = LoggedWarnings.printTo(console);
            try {
                intoDatabase(arguments, console, bump);
            } finally {
                warnings.close();
            }
        } else {
            intoDirectory(arguments, console, byClock, bump);
        }
    }

    private static void intoDirectory(Arguments arguments, Console console, boolean byClock, long bump)
            throws IOException {
        String name = arguments.text("name");
        String dataDir = arguments.text("data-dir");
        Path target = Path.of(dataDir.isEmpty() ? name + ".etcd" : dataDir);
        Path file = Path.of(arguments.text(0));
        Map<String, List<String>> cluster = cluster(arguments, name);
        if (!file.toFile().exists() && !(byClock && cluster.size() > 1)) { // that restore marks its target first
            throw new ExitException(ExitException.FAILED, "open " + file + ": no such file or directory");
        }
        Failures.report("", "", () -> {
            SnapshotRestore.warningFor(file).ifPresent(text -> console.err().println("warning: " + text));
            Progress progress = new Progress(console, "restore");
            long fileBytes = file.toFile().length();
            SnapshotRestore restore = SnapshotRestore.of(file, target)
                    .storage(arguments.text("storage"))
                    .name(name)
                    .initialCluster(cluster)
                    .token(arguments.text("initial-cluster-token"))
                    .skipHashCheck(arguments.bool("skip-hash-check"))
                    .clock(console.timer()::wallMillis)
                    .idsFromSnapshot(OwnDefault.IDS_FROM_SNAPSHOT.appliesTo(arguments.program()))
                    .dryRun(arguments.bool("dry-run"))
                    .progress(bytes -> progress.update(Math.min(bytes, fileBytes), fileBytes));
            if (!arguments.text("wal-dir").isEmpty()) {
                restore.walDir(Path.of(arguments.text("wal-dir")));
            }
            if (!byClock) {
                restore.bumpRevision(bump);
            }
            if (arguments.isSet("restore-id")) {
                restore.restoreId(arguments.text("restore-id"));
            }
            SnapshotRestore.Result result = restore.run();
            progress.end();
            result.warning().ifPresent(text -> console.err().println("warning: " + text));
            if (arguments.bool("dry-run")) {
                console.err().println("would restore " + file + " to " + target);
                return;
            }
            cluster.forEach((member, urls) ->
                    console.err().println("added member " + member + " with peer URLs " + String.join(",", urls)));
            if (byClock) {
                console.err()
                        .println("raised the revision to " + result.byClock()
                                + " and compacted the history; --bump-revision 0 keeps both");
            }
            console.err().println("restored " + file + " to " + target);
        });
    }

    private static void intoDatabase(Arguments arguments, Console console, long bump) throws IOException {
        List<String> unused = MEMBER_FLAGS.stream().filter(arguments::isSet).toList();
        if (arguments.text("database-url").isBlank()) {
            throw ExitException.badArguments("a restore into a database needs --database-url");
        } else if (!unused.isEmpty()) {
            throw ExitException.badArguments(
                    "a restore into a database creates no member: remove --" + String.join(", --", unused));
        }
        Path file = Path.of(arguments.text(0));
        Failures.requireFile(file);
        boolean dryRun = arguments.bool("dry-run");
        Failures.report("", "", () -> {
            SnapshotRestore.warningFor(file).ifPresent(text -> console.err().println("warning: " + text));
            MemberConfig config = MemberConfig.DEFAULTS.withTexts(
                    DATABASE_FLAGS.stream().collect(Collectors.toMap(flag -> flag, arguments::text)));
            Progress progress = new Progress(console, "restore");
            long fileBytes = Files.size(file);
            DatabaseRestore.Result result = new DatabaseRestore(config, arguments.bool("skip-hash-check"), bump, dryRun)
                    .run(file, share -> progress.update((long) (share * fileBytes), fileBytes));
            progress.end();
            console.err()
                    .println((dryRun ? "would restore " : "restored ") + result.keys() + " keys at revision "
                            + result.revision() + " from " + file + " to " + result.database()
                            + (dryRun ? ", which was not contacted" : ""));
            long quota = result.quotaBytes() >> 20;
            if (quota > SMALL_QUOTA_MIB) {
                console.err()
                        .println("the store gets a quota of at least " + quota
                                + " MiB, so each instance needs a storage engine on disk (--storage), or a heap of about "
                                + HEAP_PER_QUOTA * quota + " MiB");
            }
        });
    }

    /** Parses the members and checks that the URLs of this one are among them. */
    private static Map<String, List<String>> cluster(Arguments arguments, String name) {
        List<String> advertised;
        Map<String, List<String>> cluster;
        try {
            advertised = MemberUrl.list(List.of(
                            arguments.text("initial-advertise-peer-urls").split(",", -1)))
                    .stream()
                    .map(MemberUrl::text)
                    .toList();
            cluster = InitialCluster.parse(arguments.text("initial-cluster"))
                    .normalized()
                    .members();
        } catch (IllegalArgumentException e) {
            throw new ExitException(ExitException.FAILED, FailureText.of(e));
        }
        List<String> own = cluster.get(name);
        if (own == null) {
            throw new ExitException(
                    ExitException.FAILED,
                    "couldn't find local name \"" + name + "\" in the initial cluster configuration");
        }
        Optional<String> difference = UrlLists.difference(advertised, own);
        if (difference.isPresent()) {
            throw new ExitException(
                    ExitException.FAILED,
                    "--initial-cluster has " + name + "=" + String.join("," + name + "=", own)
                            + " but missing from --initial-advertise-peer-urls=" + String.join(",", advertised)
                            + " (" + difference.get() + ")");
        }
        return cluster;
    }
}
