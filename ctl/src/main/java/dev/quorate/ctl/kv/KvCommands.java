/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.api.platform.OwnDefault;
import dev.quorate.ctl.io.ExitException;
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

    /** Rejects the arguments after the second, which etcdctl ignores. They may be secret, so it only counts them. */
    static void rejectSurplus(String program, String command, Arguments arguments) {
        if (arguments.count() > 2 && OwnDefault.REJECT_SURPLUS_ARGUMENTS.appliesTo(program)) {
            throw ExitException.badArguments(command + " takes at most two arguments, but has " + arguments.count()
                    + ": quote a key or value that contains spaces");
        }
    }
}
