/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.print.EndpointReports;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;

/** {@code move-leader}: transfers the leadership to another member. */
final class MoveLeaderCommand {
    private MoveLeaderCommand() {}

    static Command create() {
        return new Command("move-leader <member id>", "Transfers leadership to another member")
                .runs(MoveLeaderCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("move-leader command needs 1 argument");
        }
        long target;
        try {
            target = Numbers.unsigned(arguments.text(0), 16);
        } catch (IllegalArgumentException e) {
            throw ExitException.badArguments(FailureText.of(e));
        }
        Session session = Session.of(arguments, console);
        Deadline deadline = session.commandDeadline();
        for (String endpoint : session.endpoints()) {
            try (Client client = session.client(endpoint).within(deadline)) {

                StatusResponse status = client.maintenance(Maintenance::status);
                if (status.leader() == status.header().memberId()) {
                    client.maintenance(member -> member.moveLeader(target));
                    session.display().show(EndpointReports.leaderMoved(status.leader(), target));
                    return;
                }
            }
        }
        throw ExitException.badArguments("no leader endpoint given at [" + String.join(" ", session.endpoints()) + "]");
    }
}
