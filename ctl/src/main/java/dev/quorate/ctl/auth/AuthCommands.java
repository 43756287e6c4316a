/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.auth;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Auth;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.print.AuthReports;
import dev.quorate.ctl.session.Session;
import java.util.List;
import org.apiguardian.api.API;

/** The commands for authentication, users and roles. */
@API(status = API.Status.INTERNAL)
public final class AuthCommands {
    private static final String ROOT = "root";

    private AuthCommands() {}

    public static List<Command> all() {
        Command auth = new Command("auth <subcommand>", "Enables and disables authentication")
                .add(
                        new Command("enable", "Enables authentication").runs(AuthCommands::enable),
                        new Command("disable", "Disables authentication").runs(AuthCommands::disable),
                        new Command("status", "Prints whether authentication is enabled").runs(AuthCommands::status));
        return List.of(auth, UserCommands.create(), RoleCommands.create());
    }

    private static Session session(Arguments arguments, Console console, String name) {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("auth " + name + " command does not accept any arguments");
        }
        return Session.of(arguments, console);
    }

    /** As in etcdctl, the user root gets the role root if only that is missing. */
    private static void enable(Arguments arguments, Console console) {
        Client client = session(arguments, console, "enable").timedClient();
        try {
            client.auth(Auth::enable);
        } catch (EtcdException e) {
            if (!e.is(EtcdError.ROOT_ROLE_NOT_EXIST)) {
                throw e;
            }
            client.auth(auth -> auth.roleAdd(ROOT));
            client.auth(auth -> auth.userGrantRole(ROOT, ROOT));
            client.auth(Auth::enable);
        }
        console.out().println("Authentication Enabled");
    }

    private static void disable(Arguments arguments, Console console) {
        session(arguments, console, "disable").timedClient().auth(Auth::disable);
        console.out().println("Authentication Disabled");
    }

    private static void status(Arguments arguments, Console console) {
        Session session = session(arguments, console, "status");
        session.display().show(AuthReports.status(session.timedClient().auth(Auth::status)));
    }
}
