/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.print.Display;
import dev.quorate.ctl.print.FileReports;
import dev.quorate.server.offline.SnapshotStatus;
import java.io.IOException;
import java.nio.file.Path;

/** {@code snapshot status}: prints hash, revision, key count and size of a snapshot file. */
final class SnapshotStatusCommand {
    private SnapshotStatusCommand() {}

    /** Creates the command. etcdctl 3.4 and 3.5 do not print the storage version, and etcdutl does. */
    static Command create(boolean withVersion) {
        return new Command("status <file>", "Verifies a snapshot file and prints its statistics")
                .description("""
                    Verifies a snapshot file and prints its statistics.

                    The simple format has the columns hash, revision, number of keys and size. quoratectl and etcdutl
                    also print the storage version.\
                    """)
                .runs((arguments, console) -> run(arguments, console, withVersion));
    }

    private static void run(Arguments arguments, Console console, boolean withVersion) throws IOException {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("snapshot status requires exactly one argument");
        }
        Path file = Path.of(arguments.text(0));
        Failures.requireFile(file);
        Display display = Display.of(console.out(), console.err(), arguments.text("write-out"), false);
        Failures.report("", "", () -> {
            SnapshotStatus status = SnapshotStatus.of(file);
            display.show(FileReports.status(new FileReports.Status(
                    status.hash(),
                    status.revision(),
                    status.totalKeys(),
                    status.sizeBytes(),
                    withVersion ? status.version() : null)));
        });
    }
}
