/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.auth;

import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthNamesResponse;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.platform.OwnDefault;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.AuthReports;
import dev.quorate.ctl.session.Session;

/** {@code user}: users and their roles. */
final class UserCommands {
    private static final Flag INTERACTIVE = Flag.bool(
                    "interactive", "prompt for the password twice; if false, read it from standard input")
            .byDefault();

    private UserCommands() {}

    static Command create() {
        return new Command("user <subcommand>", "Manages users")
                .add(
                        new Command("add <name or name:password>", "Adds a user")
                                .flags(
                                        INTERACTIVE,
                                        Flag.string("new-user-password", "", "password of the new user"),
                                        Flag.bool(
                                                "no-password",
                                                "add a user who can log in only with a client certificate"))
                                .runs(UserCommands::add),
                        new Command("delete <name>", "Deletes a user").runs(UserCommands::delete),
                        new Command("get <name>", "Prints the roles of a user")
                                .flags(Flag.bool("detail", "also print the permissions of the user's roles"))
                                .runs(UserCommands::get),
                        new Command("list", "Lists the users").runs(UserCommands::list),
                        new Command("passwd <name>", "Changes the password of a user")
                                .flags(INTERACTIVE)
                                .runs(UserCommands::changePassword),
                        new Command("grant-role <name> <role>", "Grants a role to a user")
                                .runs(UserCommands::grantRole),
                        new Command("revoke-role <name> <role>", "Revokes a role from a user")
                                .runs(UserCommands::revokeRole));
    }

    private static void require(Arguments arguments, int count, String problem) {
        if (arguments.count() != count) {
            throw ExitException.badArguments(problem);
        }
    }

    private static void add(Arguments arguments, Console console) {
        require(arguments, 1, "user add command requires user name as its argument");
        AuthUserAddRequest request = addRequest(arguments, console);
        if (!arguments.bool("no-password")) {
            checkPassword(request.password(), arguments, console);
        }
        Session session = Session.of(arguments, console);
        session.display()
                .show(AuthReports.changed(
                        session.timedClient().auth(auth -> auth.userAdd(request)),
                        "User " + request.name() + " created"));
    }

    private static AuthUserAddRequest addRequest(Arguments arguments, Console console) {
        String name = arguments.text(0);
        if (arguments.bool("no-password")) {
            return new AuthUserAddRequest(name, "", true);
        }
        String password = arguments.text("new-user-password");
        int colon = name.indexOf(':');
        if (!password.isEmpty()) {
            return new AuthUserAddRequest(name, password, false);
        } else if (colon < 0) {
            return new AuthUserAddRequest(name, password(arguments, console), false);
        } else if (colon == 0) {
            throw ExitException.badArguments("empty user name is not allowed");
        }
        return new AuthUserAddRequest(name.substring(0, colon), name.substring(colon + 1), false);
    }

    private static String password(Arguments arguments, Console console) {
        String password =
                arguments.bool(INTERACTIVE.name()) ? askTwice(arguments.text(0), console) : firstLine(console);
        if (password.indexOf('\ufffd') >= 0 || password.indexOf('\0') >= 0) {
            throw ExitException.badArguments(
                    "the password is not UTF-8 text: convert it with iconv -f ENCODING -t UTF-8");
        }
        return password;
    }

    /** Unlike etcdctl, refuses an input without any line: it is the result of a missing secret. */
    private static String firstLine(Console console) {
        String line = console.readPasswordLine();
        if (line == null) {
            throw ExitException.badArguments("standard input is empty: its first line must contain the password");
        }
        return line.strip();
    }

    /** An empty password is the usual result of an unset variable, and would lock its user out. */
    private static void checkPassword(String password, Arguments arguments, Console console) {
        String problem = "the password is empty, and no login accepts an empty password";
        if (password.isEmpty() && OwnDefault.REJECT_EMPTY_PASSWORD.appliesTo(arguments.program())) {
            throw ExitException.badArguments(
                    problem + ": give one, or add a user who logs in with a certificate with --no-password");
        } else if (password.isEmpty()) {
            console.err().println("warning: " + problem);
        }
    }

    private static String askTwice(String name, Console console) {
        String first = console.user().askPassword(console, "Password of " + name + ": ");
        if (first.isEmpty()) {
            throw ExitException.badArguments("empty password");
        }
        String second = console.user().askPassword(console, "Type password of " + name + " again for confirmation: ");
        if (!first.equals(second)) {
            throw ExitException.badArguments("given passwords are different");
        }
        return first;
    }

    private static void delete(Arguments arguments, Console console) {
        require(arguments, 1, "user delete command requires user name as its argument");
        Session session = Session.of(arguments, console);
        String name = arguments.text(0);
        session.display()
                .show(AuthReports.changed(
                        session.timedClient().auth(auth -> auth.userDelete(name)), "User " + name + " deleted"));
    }

    private static void get(Arguments arguments, Console console) {
        require(arguments, 1, "user get command requires user name as its argument");
        Session session = Session.of(arguments, console);
        Client client = session.timedClient();
        String name = arguments.text(0);
        AuthNamesResponse response = client.auth(auth -> auth.userGet(name));
        if (!arguments.bool("detail")) {
            session.display().show(AuthReports.user(name, response));
            return;
        }
        console.out().println("User: " + name);
        for (String role : response.names()) {
            console.out().print("\n");
            session.display().show(AuthReports.role(role, client.auth(auth -> auth.roleGet(role))));
        }
    }

    private static void list(Arguments arguments, Console console) {
        require(arguments, 0, "user list command requires no arguments");
        Session session = Session.of(arguments, console);
        session.display().show(AuthReports.users(session.timedClient().auth(Auth::userList)));
    }

    private static void changePassword(Arguments arguments, Console console) {
        require(arguments, 1, "user passwd command requires user name as its argument");
        String password = password(arguments, console);
        checkPassword(password, arguments, console);
        AuthUserChangePasswordRequest request = new AuthUserChangePasswordRequest(arguments.text(0), password, "");
        Session session = Session.of(arguments, console);
        session.display()
                .show(AuthReports.changed(
                        session.timedClient().auth(auth -> auth.userChangePassword(request)), "Password updated"));
    }

    private static void grantRole(Arguments arguments, Console console) {
        require(arguments, 2, "user grant command requires user name and role name as its argument");
        Session session = Session.of(arguments, console);
        String user = arguments.text(0);
        String role = arguments.text(1);
        session.display()
                .show(AuthReports.changed(
                        session.timedClient().auth(auth -> auth.userGrantRole(user, role)),
                        "Role " + role + " is granted to user " + user));
    }

    private static void revokeRole(Arguments arguments, Console console) {
        require(arguments, 2, "user revoke-role requires user name and role name as its argument");
        Session session = Session.of(arguments, console);
        String user = arguments.text(0);
        String role = arguments.text(1);
        session.display()
                .show(AuthReports.changed(
                        session.timedClient().auth(auth -> auth.userRevokeRole(user, role)),
                        "Role " + role + " is revoked from user " + user));
    }
}
