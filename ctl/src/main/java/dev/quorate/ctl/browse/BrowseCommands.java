/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.ctl.line.Command;
import java.util.List;
import org.apiguardian.api.API;

/** Commands that browse, export and import keys. */
@API(status = API.Status.INTERNAL)
public final class BrowseCommands {
    private BrowseCommands() {}

    public static List<Command> all() {
        return List.of(
                TreeCommand.create(),
                DuCommand.create(),
                HistoryCommand.create(),
                ExportCommand.create(),
                ImportCommand.create());
    }
}
