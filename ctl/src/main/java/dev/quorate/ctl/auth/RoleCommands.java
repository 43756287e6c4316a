/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.auth;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.AuthReports;
import dev.quorate.ctl.session.Session;
import java.util.Locale;

/** {@code role}: roles and their permissions. */
final class RoleCommands {
    private static final Flag PREFIX = Flag.bool("prefix", "all keys with this prefix");
    private static final Flag FROM_KEY =
            Flag.bool("from-key", "all keys greater than or equal to this one, in byte order");

    private RoleCommands() {}

    static Command create() {
        return new Command("role <subcommand>", "Manages roles and their permissions")
                .add(
                        new Command("add <role>", "Adds a role").runs(RoleCommands::add),
                        new Command("delete <role>", "Deletes a role").runs(RoleCommands::delete),
                        new Command("get <role>", "Prints the permissions of a role").runs(RoleCommands::get),
                        new Command("list", "Lists the roles").runs(RoleCommands::list),
                        new Command(
                                        "grant-permission <role> <read|write|readwrite> <key> [range_end]",
                                        "Grants access to a key or a range of keys")
                                .flags(PREFIX, FROM_KEY)
                                .runs(RoleCommands::grant),
                        new Command(
                                        "revoke-permission <role> <key> [range_end]",
                                        "Revokes access to a key or a range of keys")
                                .flags(PREFIX, FROM_KEY)
                                .runs(RoleCommands::revoke));
    }

    private static String name(Arguments arguments, String command) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("role " + command + " command requires role name as its argument");
        }
        return arguments.text(0);
    }

    private static void add(Arguments arguments, Console console) {
        String role = name(arguments, "add");
        Session session = Session.of(arguments, console);
        AuthResponse response = session.timedClient().auth(auth -> auth.roleAdd(role));
        session.display().show(AuthReports.changed(response, "Role " + role + " created"));
    }

    private static void delete(Arguments arguments, Console console) {
        String role = name(arguments, "delete");
        Session session = Session.of(arguments, console);
        AuthResponse response = session.timedClient().auth(auth -> auth.roleDelete(role));
        session.display().show(AuthReports.changed(response, "Role " + role + " deleted"));
    }

    private static void get(Arguments arguments, Console console) {
        String role = name(arguments, "get");
        Session session = Session.of(arguments, console);
        session.display().show(AuthReports.role(role, session.timedClient().auth(auth -> auth.roleGet(role))));
    }

    private static void list(Arguments arguments, Console console) {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("role list command requires no arguments");
        }
        Session session = Session.of(arguments, console);
        session.display().show(AuthReports.roles(session.timedClient().auth(Auth::roleList)));
    }

    private static void grant(Arguments arguments, Console console) {
        if (arguments.count() < 3) {
            throw ExitException.badArguments(
                    "role grant command requires role name, permission type, and key [endkey] as its argument");
        }
        PermissionType type = switch (arguments.text(1).toUpperCase(Locale.ROOT)) {
            case "READ" -> PermissionType.READ;
            case "WRITE" -> PermissionType.WRITE;
            case "READWRITE" -> PermissionType.READWRITE;
            default -> throw ExitException.badArguments("invalid permission type: " + arguments.text(1));
        };
        Permission permission = new Permission(type, range(arguments, 2));
        Session session = Session.of(arguments, console);
        AuthResponse response =
                session.timedClient().auth(auth -> auth.roleGrantPermission(arguments.text(0), permission));
        session.display().show(AuthReports.changed(response, "Role " + arguments.text(0) + " updated"));
    }

    private static void revoke(Arguments arguments, Console console) {
        if (arguments.count() < 2) {
            throw ExitException.badArguments(
                    "role revoke-permission command requires role name and key [endkey] as its argument");
        }
        String role = arguments.text(0);
        KeyRange range = range(arguments, 1);
        Session session = Session.of(arguments, console);
        AuthResponse response = session.timedClient().auth(auth -> auth.roleRevokePermission(role, range));
        String keys = "key " + arguments.text(1);
        if (range.isFromKey()) {
            keys = "range [" + arguments.text(1) + ", <open ended>";
        } else if (!range.isSingle()) {
            keys = "range [" + arguments.text(1) + ", " + range.end().toUtf8() + ")";
        }
        session.display()
                .show(AuthReports.changed(response, "Permission of " + keys + " is revoked from role " + role));
    }

    /** Returns the range of a permission. An empty key stands for the first possible one. */
    private static KeyRange range(Arguments arguments, int index) {
        Bytes key = arguments.bytes(index);
        boolean prefix = arguments.bool(PREFIX.name());
        boolean fromKey = arguments.bool(FROM_KEY.name());
        boolean hasEnd = arguments.count() > index + 1;
        if (prefix && fromKey && (key.isEmpty() || !hasEnd)) {
            throw ExitException.badArguments("--from-key and --prefix flags are mutually exclusive");
        } else if (key.isEmpty()) {
            return new KeyRange(KeyRange.FROM_KEY, prefix || fromKey ? KeyRange.FROM_KEY : Bytes.EMPTY);
        } else if (hasEnd && (prefix || fromKey)) {
            throw ExitException.badArguments(
                    "unexpected endkey argument with --" + (prefix ? PREFIX : FROM_KEY).name() + " flag");
        } else if (hasEnd) {
            return new KeyRange(key, arguments.bytes(index + 1));
        }
        return prefix ? KeyRange.prefix(key) : new KeyRange(key, fromKey ? KeyRange.FROM_KEY : Bytes.EMPTY);
    }
}
