/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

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
}
