/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;

/** {@code compaction}: discards old revisions. */
final class CompactionCommand {
    private CompactionCommand() {}

    static Command create() {
        return new Command("compaction [options] <revision>", "Compacts the key history up to the given revision")
                .flags(Flag.bool("physical", "wait until the old revisions are deleted from storage"))
                .runs(CompactionCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("compaction command needs 1 argument");
        }
        long revision;
        try {
            revision = Numbers.signed(arguments.text(0), 10);
        } catch (IllegalArgumentException e) {
            throw new ExitException(ExitException.FAILED, FailureText.of(e));
        }
        Session session = Session.of(arguments, console);
        CompactionRequest request = new CompactionRequest(revision, arguments.bool("physical"));
        session.timedClient().kv(kv -> kv.compact(request));
        console.out().println("compacted revision " + revision);
    }
}
