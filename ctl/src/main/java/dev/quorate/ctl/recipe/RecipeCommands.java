/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.ctl.line.Command;
import java.util.List;
import org.apiguardian.api.API;

/** The commands for locks and elections. */
@API(status = API.Status.INTERNAL)
public final class RecipeCommands {
    private RecipeCommands() {}

    public static List<Command> all() {
        return List.of(LockCommand.create(), ElectCommand.create());
    }
}
