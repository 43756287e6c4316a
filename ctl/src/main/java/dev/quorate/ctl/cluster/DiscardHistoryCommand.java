/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.print.Display.Format;
import dev.quorate.ctl.session.Session;

/** {@code discard-history}: ends all watches after a restore of the database. */
final class DiscardHistoryCommand {
    private DiscardHistoryCommand() {}

    static Command create() {
        return new Command("discard-history", "Ends all watches after a restore of the PostgreSQL database")
                .description("""
                    Raises the revision of a store in PostgreSQL, and compacts there. Run it after a restore of the
                    database, so that no client keeps a lost write in its cache.

                    It deletes all earlier versions of the keys, cancels all watches with the error for a compacted
                    revision, and invalidates all JWTs. Keys, leases and locks stay. It needs the role root. After a
                    timeout, it may still take effect.\
                    """)
                .runs(DiscardHistoryCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("discard-history takes no argument, and always affects all keys");
        }
        Session session = Session.of(arguments, console);
        if (session.display().format() != Format.SIMPLE) {
            throw ExitException.badArguments("discard-history supports only --write-out=simple");
        }
        try {
            long revision = session.timedClient()
                    .maintenance(Maintenance::discardHistory)
                    .header()
                    .revision();
            console.out().println("Discarded the history, and ended all watches. The revision is " + revision + ".");
        } catch (EtcdException e) {
            if (e.code() == StatusCode.UNIMPLEMENTED) {
                throw new ExitException(
                        ExitException.FAILED, "nothing was discarded: --endpoints must name an instance of Quorate");
            }
            throw e;
        }
    }
}
