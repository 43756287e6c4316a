/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import java.util.List;
import org.apiguardian.api.API;

/** The commands for keys. */
@API(status = API.Status.INTERNAL)
public final class KvCommands {
    private KvCommands() {}

    public static List<Command> all() {
        return List.of(
                GetCommand.create(),
                PutCommand.create(),
                DeleteCommand.create(),
                TxnCommand.create(),
                CompactionCommand.create(),
                WatchCommand.create());
    }

    /**
     * Warns of the arguments after the second, which etcdctl ignores silently. They may be secret, so it only counts.
     */
    static void warnOfSurplus(String program, String command, Arguments arguments, Console console) {
        if (arguments.count() > 2 && program.equals("quoratectl")) {
            console.err()
                    .println("warning: " + command + " ignores " + (arguments.count() - 2) + " of its "
                            + arguments.count()
                            + " arguments, and uses the first two; quote a key or value that contains spaces")
                    .flush();
        }
    }
}
