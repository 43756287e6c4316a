/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.platform.DurationText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.offline.OfflineCommands;
import dev.quorate.ctl.session.Endpoints;
import dev.quorate.ctl.session.Session;
import java.io.IOException;
import java.util.List;

/** {@code defrag}: defragments the storage of each endpoint, or of a stopped member as in etcdctl 3.5. */
final class DefragCommand {
    private static final Flag RUNNING =
            Flag.bool("running-voters", "like --cluster, but skip learners and members that do not respond");

    private DefragCommand() {}

    static Command create() {
        return new Command("defrag", "Defragments the storage of each endpoint")
                .flags(
                        Endpoints.FLAG,
                        RUNNING,
                        Flag.string(
                                "data-dir",
                                "",
                                "defragment this data directory of a stopped member, instead of the endpoints"))
                .runs(DefragCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        Bytes dataDir = arguments.bytes("data-dir");
        if (!dataDir.isEmpty()) {
            for (Flag online : List.of(Endpoints.FLAG, RUNNING)) {
                if (arguments.bool(online.name())) {
                    throw ExitException.badArguments(
                            "--" + online.name() + " and --data-dir cannot be set at the same time");
                }
            }
            OfflineCommands.defragmentation().run(List.of("--data-dir", ByteText.raw(dataDir)), console);
            return;
        }
        Session session = Session.of(arguments, console);
        boolean succeeded = true;
        if (arguments.bool(RUNNING.name())) {
            succeeded = new RunningVoters(session, console)
                    .visit((url, client) -> defragment(url, client, session, console));
        } else {
            for (String endpoint : Endpoints.of(session, arguments, console)) {
                try (Client client = session.client(endpoint)) {
                    succeeded &= defragment(endpoint, client, session, console);
                }
            }
        }
        if (!succeeded) {
            throw new ExitException(ExitException.FAILED, "");
        }
    }

    private static boolean defragment(String endpoint, Client client, Session session, Console console) {
        long start = console.timer().monotonicNanos();
        try {
            client.within(session.commandDeadline()).maintenance(Maintenance::defragment);
            console.out()
                    .println("Finished defragmenting etcd member[" + endpoint + "]. took "
                            + DurationText.format(console.timer().monotonicNanos() - start))
                    .flush();
            return true;
        } catch (EtcdException e) {
            console.err()
                    .println("Failed to defragment etcd member[" + endpoint + "]. took "
                            + DurationText.format(console.timer().monotonicNanos() - start) + ". ("
                            + ErrorText.of(e) + ")");
            return false;
        }
    }
}
