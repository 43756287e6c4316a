/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.KvReports;
import dev.quorate.ctl.session.GlobalFlags;
import dev.quorate.ctl.session.Ids;
import dev.quorate.ctl.session.Session;

/** {@code put}: stores a value. */
final class PutCommand {
    private PutCommand() {}

    static Command create() {
        return new Command("put [options] <key> <value> (or the value on standard input)", "Stores a value under a key")
                .description("""
                    Stores a value under a key.

                    If the key or value begins with '-', put '--' before it:

                      put -- <key> <value>

                    Without <value>, the command stores all bytes of standard input, unless --ignore-value is set:

                      put <key> < file\
                    """)
                .flags(
                        Flag.string("lease", "0", "ID of the lease to attach to the key, in hexadecimal"),
                        Flag.bool("prev-kv", "return the previous key-value pair"),
                        Flag.bool("ignore-value", "keep the current value"),
                        Flag.bool("ignore-lease", "keep the current lease"))
                .runs(PutCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        PutRequest request = request(arguments, console, GlobalFlags.inputLimit(arguments, console));
        KvCommands.rejectSurplus(arguments.program(), "put", arguments);
        Session session = Session.of(arguments, console);
        PutResponse response = session.timedClient().kv(kv -> kv.put(request));
        session.display().show(KvReports.of(response));
    }

    static PutRequest request(Arguments arguments, Console console, ReadLimit limit) {
        if (arguments.count() == 0) {
            throw missingValue();
        }
        boolean ignoreValue = arguments.bool("ignore-value");
        Bytes value = Bytes.EMPTY;
        if (ignoreValue) {
            if (arguments.count() > 1) {
                throw ExitException.badArguments("put command needs only 1 argument when 'ignore-value' is set");
            }
        } else if (arguments.count() > 1) {
            value = arguments.bytes(1);
        } else {
            value = console.readAll(limit);
            if (value.isEmpty()) {
                throw missingValue();
            }
        }
        return new PutRequest(
                arguments.bytes(0),
                value,
                Ids.lease(arguments.text("lease"), "bad lease ID"),
                arguments.bool("prev-kv"),
                ignoreValue,
                arguments.bool("ignore-lease"));
    }

    private static ExitException missingValue() {
        return ExitException.badArguments("put command needs 1 argument and input from stdin or 2 arguments");
    }
}
