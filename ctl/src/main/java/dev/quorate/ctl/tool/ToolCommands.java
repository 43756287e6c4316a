/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.tool;

import dev.quorate.api.model.EtcdVersion;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.line.Help;
import dev.quorate.ctl.session.GlobalFlags;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apiguardian.api.API;

/** Commands that work without keys. */
@API(status = API.Status.INTERNAL)
public final class ToolCommands {
    private ToolCommands() {}

    /** Creates the commands that put load on a cluster. */
    public static List<Command> load() {
        return List.of(MirrorCommand.create(), CheckCommands.create());
    }

    /**
     * Creates the command that prints versions.
     *
     * @param program name of the program
     */
    public static Command version(String program) {
        return new Command("version", "Prints the version of " + program).runs((arguments, console) -> {
            String version = EtcdVersion.SERVER;
            console.out()
                    .println(program + " version: " + version)
                    .println("API version: " + version.substring(0, version.lastIndexOf('.')));
            if (program.equals("quoratectl")) { // under etcd's names, the output is etcd's
                console.out().println("Quorate Version: " + System.getProperty("quorate.version", "unknown"));
            }
        });
    }

    /** Creates the command that lists the flags of all commands. */
    public static Command options() {
        return new Command("options", "Lists the flags that all commands accept").runs(ToolCommands::printOptions);
    }

    private static void printOptions(Arguments arguments, Console console) {
        Map<String, Flag> flags = new TreeMap<>();
        for (Flag flag : List.of(GlobalFlags.all())) {
            flags.put(flag.name(), flag);
        }
        console.out().println("The following options can be passed to any command:\n");
        Help.writeFlags(flags, console.out());
    }
}
