/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.model.DowngradeAction;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.print.EndpointReports;
import dev.quorate.ctl.session.Session;

/** {@code downgrade}: prepares a cluster for members of the previous minor version. */
final class DowngradeCommands {
    private DowngradeCommands() {}

    static Command create() {
        return new Command("downgrade <subcommand>", "Prepares the cluster for the previous minor version")
                .add(
                        new Command("validate <version>", "Checks whether a downgrade is possible")
                                .runs((arguments, console) ->
                                        run(arguments, console, DowngradeAction.VALIDATE, version(arguments))),
                        new Command("enable <version>", "Starts a downgrade")
                                .runs((arguments, console) ->
                                        run(arguments, console, DowngradeAction.ENABLE, version(arguments))),
                        new Command("cancel", "Cancels the current downgrade")
                                .runs((arguments, console) -> run(arguments, console, DowngradeAction.CANCEL, "")));
    }

    private static String version(Arguments arguments) {
        if (arguments.count() < 1) {
            throw ExitException.badArguments("TARGET_VERSION not provided");
        }
        if (arguments.count() > 1) {
            throw ExitException.badArguments("too many arguments");
        }
        if (arguments.text(0).isEmpty()) {
            throw ExitException.badArguments("target version not provided");
        }
        return arguments.text(0);
    }

    private static void run(Arguments arguments, Console console, DowngradeAction action, String version) {
        Session session = Session.of(arguments, console);
        String step = action.name().toLowerCase(java.util.Locale.ROOT);
        session.display()
                .show(EndpointReports.downgrade(
                        step, session.timedClient().maintenance(member -> member.downgrade(action, version))));
    }
}
