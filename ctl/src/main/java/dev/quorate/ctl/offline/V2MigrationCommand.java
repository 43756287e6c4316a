/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.platform.OwnDefault;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.io.ChildProcess;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.migrate.LiveMigration;
import dev.quorate.ctl.text.Quoted;
import dev.quorate.migrate.Differences;
import dev.quorate.migrate.Migration;
import dev.quorate.migrate.MigrationReport;
import dev.quorate.migrate.MigrationReport.Omitted;
import dev.quorate.migrate.MigrationResult;
import dev.quorate.migrate.ProgramTransformer;
import dev.quorate.migrate.TtlMode;
import dev.quorate.server.datadir.DataDir;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** {@code migrate}: converts the keys of etcd's v2 API. */
final class V2MigrationCommand {
    private V2MigrationCommand() {}

    static Command create(String program) {
        boolean keepsAll = OwnDefault.MIGRATE_TTLS_AND_HIDDEN_KEYS.appliesTo(program);
        Flag hidden = Flag.bool("with-hidden", "migrate hidden keys and directories, whose names begin with _");
        return new Command("migrate", "Migrates keys in a v2 store to a mvcc store")
                .description("""
                    Converts the v2 data of a stopped etcd member (etcd 2.0 to 3.5) to v3 keys. Stop all members of the
                    cluster first, and migrate each of them. The old data is kept in member.v2, and all v3 data stays.
                    See docs/operators/migrating-from-v2.md.

                    - Each v2 key with a value becomes a v3 key. Bytes that are not valid UTF-8 become U+FFFD.
                    - The created index and the modified index become the create revision and the mod revision. If the
                      v3 store was ever written to, its latest revision is added to both.
                    - With --ttl=lease, a key with a TTL gets a lease with the time that was left when etcd stopped.
                      With --ttl=keep or a --transformer, it no longer expires. --ttl=drop leaves the key out.
                    - Empty directories disappear. --report lists them, and quotes a name that has a space or a special
                      character.
                    - --with-auth keeps authentication enabled, for v3 clients too, but v3 has no anonymous guest
                      access. If the v3 store has authentication enabled, it stays enabled and covers the migrated
                      keys, and --with-auth is refused if it would add a user or role.
                    - The keys outside --prefix, which has no wildcards, cannot be migrated in a second run.

                    With --from, it instead copies the keys of a running v2 cluster to the cluster at --endpoints, and
                    follows all changes until it is stopped. It tries the URLs in turn. Several copies can run if their
                    prefixes do not overlap. A copied key is deleted when its original expires, and --ttl=lease grants
                    the leases when the copy ends.

                    --user, --cacert, --cert and --key apply to the new cluster. The user needs read and write
                    permission on the copied prefix, and on the prefix "quorate.migrate-v2", where the command saves
                    its progress. Directories with a TTL also need it on "_v2" followed by the copied prefix.\
                    """)
                .flags(
                        Flag.string("data-dir", "", "Path to the data directory"),
                        Flag.string("wal-dir", "", "Path to the WAL directory"),
                        Flag.bool("no-ttl", "Do not convert TTL keys"),
                        Flag.string("transformer", "", "Path to the user-provided transformer program"),
                        Flag.string(
                                "to", "", "new data directory to create; by default, the data is migrated in place"),
                        Flag.string("storage", "bbolt", "storage engine of the new data: rocksdb, h2 or bbolt"),
                        Flag.string(
                                "ttl",
                                keepsAll ? "lease" : "keep",
                                "what to do with keys that have a TTL: keep (without the TTL), lease or drop"),
                        Flag.string("prefix", "", "migrate only keys with this prefix"),
                        Flag.bool(
                                "with-auth",
                                "keep v2 authentication, users and roles; =false lets v2 keys lose their protection"),
                        keepsAll ? hidden.byDefault() : hidden,
                        Flag.strings("from", "", "client URLs of a running v2 cluster to copy from"),
                        Flag.string("from-cacert", "", "CA bundle of the v2 cluster; defaults to the system's CAs"),
                        Flag.string("from-cert", "", "client certificate file for the v2 cluster"),
                        Flag.string("from-key", "", "private key file for --from-cert"),
                        Flag.string("report", "", "write a list of everything that is not migrated to this file"),
                        Flag.bool("dry-run", "read and convert the data, but write nothing"))
                .runs(V2MigrationCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("migrate command accepts no arguments");
        }
        refuseFlagsWithoutEffect(arguments);
        if (!arguments.text("from").isEmpty()) {
            Failures.report("", "", () -> LiveMigration.run(arguments, console, ttl(arguments)));
            return;
        }
        LiveMigration.refuseLiveFlags(arguments);
        String dataDir = arguments.text("data-dir");
        if (dataDir.isEmpty()) {
            throw ExitException.badArguments("--data-dir or --from is required");
        }
        Migration migration = migration(arguments, console, Path.of(dataDir));
        Progress progress = new Progress(console, "migrate");
        Failures.report("", "", () -> {
            if (migration.isUnnecessary()) {
                explainUnnecessary(Path.of(dataDir), arguments, console);
                return;
            }
            MigrationResult result = arguments.bool("dry-run")
                    ? migration.resultOfDryRun(keys -> progress.update(keys, 0))
                    : migration.resultOfRun(keys -> progress.update(keys, 0));
            progress.end();
            console.out().println(result.report().keys() == 0 ? "no v2 keys to migrate" : "finished transforming keys");
            summarize(result, migration.differences(), arguments, console);
            console.err().println(destination(Path.of(dataDir).toAbsolutePath(), arguments));
            writeReport(result.report().omitted(), arguments);
        });
        if (arguments.isSet("endpoints")) { // etcd's guide to the migration passes that flag
            console.err()
                    .println("sent nothing to --endpoints, because --data-dir converts only that directory; to copy"
                            + " keys into a running cluster, use --from");
        }
    }

    private static void refuseFlagsWithoutEffect(Arguments arguments) {
        if (arguments.bool("no-ttl")
                && arguments.isSet("ttl")
                && !arguments.text("ttl").equals("drop")) {
            throw ExitException.badArguments(
                    "--no-ttl contradicts --ttl=" + arguments.text("ttl") + ": give one of them");
        }
        if (ttl(arguments) == TtlMode.LEASE && !arguments.text("transformer").isEmpty()) {
            throw ExitException.badArguments("--ttl=lease has no effect with --transformer, whose keys get no leases");
        }
        if (!arguments.text("report").isEmpty()) { // it is written after the replacement
            Path report = Path.of(arguments.text("report")).toAbsolutePath();
            Path folder = report.resolveSibling(".");
            boolean writable = Files.exists(report)
                    ? Files.isWritable(report) && !Files.isDirectory(report)
                    : Files.isDirectory(folder) && Files.isWritable(folder);
            if (!writable) {
                throw ExitException.badArguments("cannot write the file " + report + " of --report");
            }
        }
    }

    private static void explainUnnecessary(Path dataDir, Arguments arguments, Console console) throws IOException {
        String storage = arguments.text("storage");
        if (arguments.isSet("storage")
                && !DataDir.storedEngine(dataDir).orElse(storage).equals(storage)) {
            throw ExitException.badArguments("--storage has no effect, since there is nothing to migrate: run"
                    + " \"quoratectl storage convert --data-dir=" + dataDir + " --to=" + storage + "\"");
        }
        console.out().println("no v2 keys to migrate").flush();
        Path kept = DataDir.keptMember(dataDir);
        if (Files.exists(kept)) { // the report of that migration stays
            console.err()
                    .println(dataDir + " was migrated before, its old data is in " + kept + "; nothing was changed");
        } else {
            console.err().println("all keys of " + dataDir + " are in the v3 store already; nothing was changed");
            writeReport(List.of(), arguments);
        }
    }

    private static Migration migration(Arguments arguments, Console console, Path dataDir) {
        Migration migration = Migration.of(dataDir, console.timer())
                .storage(arguments.text("storage"))
                .ttl(ttl(arguments))
                .prefix(arguments.bytes("prefix"))
                .hidden(arguments.bool("with-hidden"));
        if (arguments.isSet("with-auth")) {
            migration.auth(arguments.bool("with-auth"));
        }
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
                    throw new ExitException(ExitException.FAILED, FailureText.of(e));
                }
            });
        }
        return migration;
    }

    private static TtlMode ttl(Arguments arguments) {
        if (arguments.bool("no-ttl")) {
            return TtlMode.DROP;
        } else if (!arguments.isSet("ttl") && !arguments.text("transformer").isEmpty()) {
            return TtlMode.KEEP;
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

    private static void writeReport(List<Omitted> omitted, Arguments arguments) throws IOException {
        if (!arguments.text("report").isEmpty()) {
            Files.write(
                    Path.of(arguments.text("report")),
                    omitted.stream()
                            .map(each -> LiveMigration.reportLine(each.reason().text(), each.name()))
                            .toList());
        }
    }

    /** Says where the data is, and how to get a different result. */
    private static String destination(Path source, Arguments arguments) {
        boolean inPlace = arguments.text("to").isEmpty();
        Path member = (inPlace ? source : Path.of(arguments.text("to")).toAbsolutePath()).resolve("member");
        String store = "the new " + arguments.text("storage") + " store ";
        if (arguments.bool("dry-run")) {
            return store + "would be in " + member + "; --report=FILE lists the names of omitted data";
        }
        Path kept = DataDir.keptMember(source);
        return store + "is in " + member + "\nto go back, or before a run with other flags: stop the member, "
                + (inPlace
                        ? "delete " + member + " and rename " + kept + " to " + member
                        : "delete " + member + " and use " + source + ", which is unchanged")
                + "; that discards all writes since this migration";
    }

    /** Prints the result on standard error, since standard output has only what etcdctl prints. */
    private static void summarize(
            MigrationResult result, Differences differences, Arguments arguments, Console console) {
        MigrationReport report = result.report();
        MigrationResult.Counts counts = result.counts();
        console.err()
                .println((arguments.bool("dry-run") ? "would migrate " : "migrated ") + report.keys()
                        + " keys of a v2 store with index " + report.index());
        console.err()
                .println("compared with the source: " + counts.keys() + " keys (" + counts.v2Keys() + " of v2, "
                        + counts.v3Keys() + " of v3), " + counts.leases() + " leases, " + counts.users() + " users, "
                        + counts.roles() + " roles");
        console.err()
                .println("cluster " + Long.toHexString(result.clusterId()) + ", log index " + result.logIndex()
                        + ", hash " + result.hash());
        differences.warnings().forEach(console.err()::println);
        if (result.unconfirmedEntries() > 0) {
            console.err()
                    .println("warning: the cluster may not have accepted the last " + result.unconfirmedEntries()
                            + " log entries of this member; if no other member prints the same log index, start this"
                            + " member first, with just enough members for a majority");
        }
    }
}
