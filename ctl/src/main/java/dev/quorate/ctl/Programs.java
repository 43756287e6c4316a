/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl;

import dev.quorate.ctl.auth.AuthCommands;
import dev.quorate.ctl.browse.BrowseCommands;
import dev.quorate.ctl.cluster.ClusterCommands;
import dev.quorate.ctl.cluster.SnapshotSave;
import dev.quorate.ctl.doctor.DoctorCommand;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.kv.KvCommands;
import dev.quorate.ctl.lease.LeaseCommands;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.line.Program;
import dev.quorate.ctl.offline.OfflineCommands;
import dev.quorate.ctl.recipe.RecipeCommands;
import dev.quorate.ctl.rollback.RollbackCommand;
import dev.quorate.ctl.session.GlobalFlags;
import dev.quorate.ctl.shell.ShellCommand;
import dev.quorate.ctl.tool.CompleteCommand;
import dev.quorate.ctl.tool.CompletionCommand;
import dev.quorate.ctl.tool.ToolCommands;
import dev.quorate.ctl.v2.V2Program;
import java.util.List;
import java.util.OptionalInt;
import org.apiguardian.api.API;

/** Defines the commands of {@code quoratectl}, {@code etcdctl} and {@code etcdutl}. */
@API(status = API.Status.INTERNAL)
public final class Programs {
    private static final String OWN_NAME = "quoratectl";

    private Programs() {}

    /**
     * Returns a program.
     *
     * @param name {@code quoratectl}, {@code etcdctl} or {@code etcdutl}
     */
    public static Program named(String name) {
        Program program = new Program(root(name));
        return name.equals("etcdutl")
                ? program
                : program.with((v3, line, console) -> selectApi(name, v3, line, console));
    }

    /**
     * Only {@code etcdctl} has v2 commands, so a variable that is set for it does not change {@code quoratectl get}.
     */
    private static OptionalInt selectApi(String name, Program v3, List<String> line, Console console) {
        String api =
                console.environment().getOrDefault(GlobalFlags.API_VARIABLE, "").replace("\r", "");
        if (api.isEmpty() || api.equals("3") || (!line.isEmpty() && line.get(0).startsWith("__complete"))) {
            return OptionalInt.empty();
        }
        OptionalInt code =
                api.equals("2") && !name.equals(OWN_NAME) ? V2Program.run(v3, line, console) : OptionalInt.empty();
        if (code.isEmpty()) {
            console.err()
                    .println(
                            "warning: this command uses the v3 API despite ETCDCTL_API=" + api
                                    + "; of v2, only the key commands of etcdctl are offered (see ETCDCTL_API=2 etcdctl --help)")
                    .flush();
        }
        return code;
    }

    private static Command root(String name) {
        return name.equals("etcdutl") ? offline(name) : online(name);
    }

    private static Command offline(String name) {
        return new Command(name, "Offline tools for Quorate and etcd")
                .inheritedFlags(OfflineCommands.globalFlags())
                .add(new Command("snapshot <subcommand>", "Checks and restores snapshots")
                        .add(OfflineCommands.snapshot(name)))
                .add(OfflineCommands.files())
                .add(
                        ToolCommands.version(name),
                        CompletionCommand.create(name),
                        CompleteCommand.create(() -> root(name)));
    }

    private static Command online(String name) {
        Command root = new Command(name, "Command-line client for Quorate and etcd")
                .inheritedFlags(GlobalFlags.all())
                .hideGlobalFlags();
        if (name.equals(OWN_NAME)) {
            root.flags(Flag.bool("version", "print the version"));
        }
        add(root, "Key-value commands", KvCommands.all());
        return root.addLater(() -> addOthers(root, name));
    }

    private static void addOthers(Command root, String name) {
        boolean own = name.equals(OWN_NAME);
        add(root, "Key-value commands", List.of(LeaseCommands.create()));
        add(root, "Cluster maintenance commands", ClusterCommands.all());
        Command snapshot = SnapshotSave.group(name).add(OfflineCommands.snapshot(name));
        add(root, "Cluster maintenance commands", List.of(own ? snapshot : snapshot.add(SnapshotSave.abbreviation())));
        add(root, "Cluster maintenance commands", List.of(OfflineCommands.migration(name)));
        add(root, "Concurrency commands", RecipeCommands.all());
        add(root, "Authentication commands", AuthCommands.all());
        if (own) {
            add(
                    root,
                    "Cluster maintenance commands",
                    List.of(
                            DoctorCommand.create(),
                            OfflineCommands.recovery(),
                            OfflineCommands.liftVerdict(),
                            ClusterCommands.discardHistory()));
            add(root, "Browse, export and import commands", BrowseCommands.all());
            add(root, "Browse, export and import commands", List.of(RollbackCommand.create()));
            add(
                    root,
                    "Offline commands",
                    List.of(
                            new Command("file <subcommand>", "Runs etcdutl's offline commands on data files")
                                    .add(OfflineCommands.files()),
                            OfflineCommands.storage(),
                            OfflineCommands.backup()));
            add(root, "Utility commands", List.of(ShellCommand.create(() -> root(name))));
        }
        add(root, "Utility commands", ToolCommands.load());
        add(
                root,
                "Utility commands",
                List.of(
                        ToolCommands.options(),
                        ToolCommands.version(name),
                        CompletionCommand.create(name),
                        CompleteCommand.create(() -> root(name))));
    }

    private static void add(Command root, String group, List<Command> commands) {
        commands.forEach(command -> command.group(group));
        root.add(commands);
    }
}
