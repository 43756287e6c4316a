/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.print.EndpointReports;
import dev.quorate.ctl.session.Session;
import java.util.ArrayList;
import java.util.List;

/** {@code alarm}: lists and deactivates alarms. */
final class AlarmCommands {
    private AlarmCommands() {}

    static Command create() {
        return new Command("alarm <subcommand>", "Lists and disarms alarms")
                .add(
                        new Command("list", "Lists the active alarms").runs(AlarmCommands::list),
                        new Command("disarm", "Disarms all alarms").runs(AlarmCommands::disarm));
    }

    static AlarmResponse active(Client client) {
        return client.maintenance(member -> member.alarm(new AlarmRequest(AlarmAction.GET, 0, AlarmType.NONE)));
    }

    private static void list(Arguments arguments, Console console) {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("alarm list command accepts no arguments");
        }
        Session session = Session.of(arguments, console);
        session.display().show(EndpointReports.alarms(active(session.timedClient())));
    }

    private static void disarm(Arguments arguments, Console console) {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("alarm disarm command accepts no arguments");
        }
        Session session = Session.of(arguments, console);
        Client client = session.timedClient();
        List<AlarmMember> disarmed = new ArrayList<>();
        for (AlarmMember alarm : active(client).alarms()) {
            AlarmRequest request = new AlarmRequest(AlarmAction.DEACTIVATE, alarm.memberId(), alarm.alarm());
            disarmed.addAll(client.maintenance(member -> member.alarm(request)).alarms());
        }
        session.display().show(EndpointReports.alarms(new AlarmResponse(new ResponseHeader(0, 0, 0, 0), disarmed)));
    }
}
