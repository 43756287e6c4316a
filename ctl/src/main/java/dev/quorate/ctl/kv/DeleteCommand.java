/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.platform.OwnDefault;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.KvReports;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Quoted;

/** {@code del}: deletes keys. */
final class DeleteCommand {
    private static final String ONE_KEY =
            "del takes one key: quote a key that contains spaces, or run del for each key";

    private static final long PAUSE_NANOS = 2_000_000_000;

    private DeleteCommand() {}

    static Command create() {
        return new Command("del [options] <key> [range_end]", "Deletes a key or the keys from <key> up to <range_end>")
                .flags(
                        Flag.bool("prefix", "delete all keys with this prefix"),
                        Flag.bool("prev-kv", "return the deleted key-value pairs"),
                        Flag.bool("from-key", "delete all keys greater than or equal to this one, in byte order"),
                        Flag.bool("range", "confirm that the second argument is the end of a range"))
                .runs(DeleteCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        DeleteRangeRequest request = request(arguments.program(), arguments, console);
        Session session = Session.of(arguments, console);
        DeleteRangeResponse response = session.timedClient().kv(kv -> kv.deleteRange(request));
        session.display().show(KvReports.of(response));
    }

    static DeleteRangeRequest request(String program, Arguments arguments, Console console) {
        if (arguments.count() > 2 && OwnDefault.REJECT_SURPLUS_ARGUMENTS.appliesTo(program)) {
            throw ExitException.badArguments(ONE_KEY);
        } else if (arguments.count() == 0 || arguments.count() > 2) {
            throw ExitException.badArguments(
                    "del command needs one argument as key and an optional argument as range_end");
        }
        Ranges.checkFlags(arguments);
        DeleteRangeRequest request = new DeleteRangeRequest(Ranges.of(arguments), arguments.bool("prev-kv"));
        if (arguments.count() == 2 && !arguments.bool("range")) {
            if (OwnDefault.REJECT_SURPLUS_ARGUMENTS.appliesTo(program)) {
                throw ExitException.badArguments(ONE_KEY + ". To delete all keys from " + Quoted.of(arguments.bytes(0))
                        + " up to " + Quoted.of(arguments.bytes(1)) + ", add --range");
            }
            letUserInterrupt(arguments, console);
        }
        return request;
    }

    /** Two arguments may be a mistake: del takes several keys in other programs. */
    private static void letUserInterrupt(Arguments arguments, Console console) {
        console.err()
                .println("Warning: Keys between " + Quoted.of(arguments.bytes(0)) + " and "
                        + Quoted.of(arguments.bytes(1)) + " will be deleted. Please interrupt the command within next"
                        + " 2 seconds to cancel. You can provide `--range` flag to avoid the delay.")
                .flush();
        try {
            console.timer().pause(PAUSE_NANOS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExitException(ExitException.FAILED, "interrupted");
        }
    }
}
