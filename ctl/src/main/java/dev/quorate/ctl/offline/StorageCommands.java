/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.server.offline.StoreConversion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code storage}: checks and converts the storage of stopped members. */
final class StorageCommands {
    private StorageCommands() {}

    static Command create() {
        return new Command("storage <subcommand>", "Checks and converts the storage of stopped members")
                .add(
                        new Command("check [data-dir]", "Verifies all checksums of a data directory")
                                .description("""
                                    Verifies the checksums of the store, and of the WAL since the last Raft snapshot.
                                    It fails if the WAL is missing or truncated, but tolerates an incomplete last
                                    write.\
                                    """)
                                .flags(DataDirs.DATA_DIR, DataDirs.WAL_DIR)
                                .runs(StorageCommands::check),
                        new Command("convert [data-dir]", "Changes the storage engine of a data directory")
                                .description("""
                                    Changes the storage engine of a Quorate or etcd data directory. It needs room for
                                    the old and the new store at the same time. With --to=rocksdb, it also gives an
                                    older rocksdb store the current layout.

                                    If the command is interrupted, the member starts with either the old or the new
                                    store. If the directory holds two stores, the newer one is converted and the other
                                    is renamed.\
                                    """)
                                .flags(
                                        DataDirs.DATA_DIR,
                                        DataDirs.WAL_DIR,
                                        Flag.string(
                                                "from",
                                                "",
                                                "expected current engine; the command fails if the store uses another one"),
                                        Flag.string("to", "", "new engine: rocksdb, h2, bbolt or one in lib/ext")
                                                .mandatory(),
                                        Flag.bool("dry-run", "verify the checksums without changing anything"))
                                .runs(StorageCommands::convert));
    }

    /** Returns the directory, which is either the argument or the value of {@code --data-dir}. */
    private static Path dataDir(Arguments arguments) {
        boolean flag = arguments.isSet(DataDirs.DATA_DIR.name());
        if (arguments.count() != (flag ? 0 : 1)) {
            throw ExitException.badArguments("name one data directory, as the argument or with --data-dir");
        }
        return flag ? DataDirs.named(arguments) : Failures.existing(arguments.text(0));
    }

    private static void check(Arguments arguments, Console console) throws IOException {
        Failures.report("", "", () -> {
            try (StoppedMember member = StoppedMember.openReadOnly(dataDir(arguments), DataDirs.walDir(arguments))) {
                check(member, console);
            }
        });
    }

    private static void check(StoppedMember member, Console console) {
        Progress progress = new Progress(console, "check");
        List<String> warnings = new ArrayList<>();
        long rows = member.check(bytes -> progress.update(bytes, 0), warnings::add);
        progress.end();
        warnings.forEach(console.out()::println);
        String damage = warnings.isEmpty() ? "no damage" : "no other damage";
        console.out().println(damage + " found in the log and in " + rows + " rows");
    }

    /** A conversion needs no log, but the store may lack writes that only the log has. */
    private static void warnOfLog(Path dataDir, @Nullable Path walDir, Console console) {
        try (StoppedMember member = StoppedMember.openReadOnly(dataDir, walDir)) {
            try {
                member.checkLog(console.out()::println);
            } catch (StorageException | UncheckedIOException e) {
                console.err()
                        .println("Warning: the store has the writes up to entry " + member.appliedIndex()
                                + ". Later ones are only in the log, which cannot be read: " + FailureText.of(e));
            }
        } catch (BootException | StorageException e) { // for example, etcd has started
            console.err()
                    .println("Warning: the conversion is complete, but its log was not checked: " + FailureText.of(e));
        }
    }

    private static void convert(Arguments arguments, Console console) throws IOException {
        String engine = arguments.text("to");
        String from = arguments.text("from");
        Failures.report("", "", () -> {
            Path dataDir = dataDir(arguments);
            Path walDir = DataDirs.walDir(arguments);
            String current = StoreConversion.check(dataDir, from, engine);
            String change = dataDir + " from " + current + " to " + engine;
            if (arguments.bool("dry-run")) {
                try (StoppedMember member = StoreConversion.openSource(dataDir, walDir, from, engine)) {
                    check(member, console);
                }
                console.out().println("would convert " + change);
                return;
            }
            Progress progress = new Progress(console, "convert");
            List<String> warnings = new ArrayList<>();
            // The total is an estimate, and the new store is read back after the copy.
            List<Path> unused = StoreConversion.convert(
                    dataDir,
                    walDir,
                    from,
                    engine,
                    (copied, total) -> progress.update(Math.min(copied, total * 99 / 100), total),
                    warnings::add);
            progress.end();
            warnings.forEach(warning -> console.err().println("Warning: " + warning));
            console.out().println("converted " + change);
            for (Path store : unused) {
                console.out().println("kept the unused store as " + store + "; delete it once the member runs well");
            }
            warnOfLog(dataDir, walDir, console);
        });
    }
}
