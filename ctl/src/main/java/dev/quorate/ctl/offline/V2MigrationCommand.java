/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.ChildProcess;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.migrate.LiveMigration;
import dev.quorate.ctl.text.Quoted;
import dev.quorate.migrate.Migration;
import dev.quorate.migrate.MigrationReport;
import dev.quorate.migrate.MigrationReport.Reason;
import dev.quorate.migrate.ProgramTransformer;
import dev.quorate.migrate.TtlMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** {@code migrate}: converts the keys of etcd's v2 API. */
final class V2MigrationCommand {
    private V2MigrationCommand() {}

    static Command create() {
        return new Command("migrate", "Migrates keys in a v2 store to a mvcc store")
                .description("""
                    Converts the data of a stopped etcd member, versions 2.0 to 3.5, to keys of the v3 API.

                    Stop all members of the cluster first, and migrate each of them. The old data is kept in member.v2.

                    With --from, copies the keys of a running server to the cluster at --endpoints, and follows all
                    changes until the command is stopped.\
                    """)
                .flags(
                        Flag.string("data-dir", "", "Path to the data directory"),
                        Flag.string("wal-dir", "", "Path to the WAL directory"),
                        Flag.bool("no-ttl", "Do not convert TTL keys"),
                        Flag.string("transformer", "", "Path to the user-provided transformer program"),
                        Flag.string("to", "", "data directory to create; by default, the new data replaces the old"),
                        Flag.string("storage", "bbolt", "storage engine of the new data: rocksdb, h2 or bbolt"),
                        Flag.string(
                                "ttl",
                                "keep",
                                "keys with a TTL: keep them without it, give them a lease, or drop them"),
                        Flag.string("prefix", "", "migrate only keys with this prefix"),
                        Flag.bool("with-auth", "migrate users and roles of the v2 API, too"),
                        Flag.strings("from", "", "client URLs of a running cluster with the v2 API"),
                        Flag.string("report", "", "file for the list of everything that is not migrated"),
                        Flag.bool("dry-run", "read and convert the data, but write nothing"))
                .runs(V2MigrationCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("migrate command accepts no arguments");
        }
        if (!arguments.text("from").isEmpty()) {
            Failures.report("", "", () -> LiveMigration.run(arguments, console, ttl(arguments)));
            return;
        }
        String dataDir = arguments.text("data-dir");
        if (dataDir.isEmpty()) {
            throw ExitException.badArguments("--data-dir or --from is required");
        }
        Migration migration = migration(arguments, console, Path.of(dataDir));
        Progress progress = new Progress(console, "migrate");
        Failures.report("", "", () -> {
            if (migration.isUnnecessary()) {
                console.out().println("no v2 keys to migrate");
                console.err().println("all keys of " + dataDir + " are in the v3 store already; nothing was changed");
                return;
            }
            MigrationReport report = arguments.bool("dry-run")
                    ? migration.dryRun(keys -> progress.update(keys, 0))
                    : migration.run(keys -> progress.update(keys, 0));
            progress.end();
            console.out().println(report.keys() == 0 ? "no v2 keys to migrate" : "finished transforming keys");
            if (!arguments.text("report").isEmpty()) {
                write(report, Path.of(arguments.text("report")));
            }
            summarize(report, arguments, console);
        });
    }

    private static Migration migration(Arguments arguments, Console console, Path dataDir) {
        Migration migration = Migration.of(dataDir, console.timer())
                .storage(arguments.text("storage"))
                .ttl(ttl(arguments))
                .prefix(arguments.bytes("prefix"))
                .auth(arguments.bool("with-auth"));
        if (!arguments.text("wal-dir").isEmpty()) {
            migration.walDir(Path.of(arguments.text("wal-dir")));
        }
        if (!arguments.text("to").isEmpty()) {
            migration.target(Path.of(arguments.text("to")));
        }
        String transformer = arguments.text("transformer");
        if (transformer.isEmpty()) {
            console.out().println("using default transformer");
        } else {
            ProgramTransformer program =
                    new ProgramTransformer(ChildProcess.prepare(List.of(transformer)), console.timer());
            migration.transformer((nodes, keys) -> {
                try {
                    program.transform(nodes, keys);
                } catch (IOException e) {
                    console.out().println("failed to transform keys");
                    throw new ExitException(ExitException.FAILED, String.valueOf(e.getMessage()));
                }
            });
        }
        return migration;
    }

    private static TtlMode ttl(Arguments arguments) {
        if (arguments.bool("no-ttl")) {
            return TtlMode.DROP;
        }
        return switch (arguments.text("ttl")) {
            case "keep" -> TtlMode.KEEP;
            case "lease" -> TtlMode.LEASE;
            case "drop" -> TtlMode.DROP;
            default ->
                throw ExitException.badArguments(
                        "invalid value " + Quoted.of(arguments.text("ttl")) + " for --ttl: use keep, lease or drop");
        };
    }

    private static void write(MigrationReport report, Path file) throws IOException {
        Files.write(
                file,
                report.omitted().stream()
                        .map(each -> each.reason().text() + "\t" + each.name())
                        .toList());
    }

    /** Prints the result on standard error, since standard output has only what etcdctl prints. */
    private static void summarize(MigrationReport report, Arguments arguments, Console console) {
        console.err()
                .println((arguments.bool("dry-run") ? "would migrate " : "migrated ") + report.keys()
                        + " keys of a v2 store with index " + report.index());
        List<String> omitted = new ArrayList<>();
        for (Reason reason : Reason.values()) {
            if (report.count(reason) > 0) {
                omitted.add(reason.text() + " " + report.count(reason));
            }
        }
        if (!omitted.isEmpty()) {
            console.err().println("not migrated: " + String.join(", ", omitted) + " (--report lists them)");
        }
        if (report.mayLackPuts()) {
            console.err()
                    .println("warning: the member was killed, and its last writes of the v3 API may be missing;"
                            + " start and stop it with etcd first");
        }
    }
}
