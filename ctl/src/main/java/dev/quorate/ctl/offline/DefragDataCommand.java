/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.server.offline.StoppedMember;
import java.io.IOException;

/** {@code defrag}: defragments the storage of a stopped member. */
final class DefragDataCommand {
    private DefragDataCommand() {}

    static Command create() {
        return new Command("defrag", "Defragments the storage of a stopped member")
                .flags(
                        DataDirs.DATA_DIR.mandatory(),
                        DataDirs.WAL_DIR,
                        Flag.bool("dry-run", "open the store without changing it"))
                .runs(DefragDataCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        String dataDir = arguments.text(DataDirs.DATA_DIR.name());
        boolean dryRun = arguments.bool("dry-run");
        Failures.report("Failed to defragment etcd data[" + dataDir + "] (", ")", () -> {
            try (StoppedMember member = DataDirs.open(arguments, console)) {
                if (!dryRun) {
                    member.defragment();
                }
            }
        });
        console.err().println((dryRun ? "would defragment" : "finished defragmenting") + " directory " + dataDir);
    }
}
