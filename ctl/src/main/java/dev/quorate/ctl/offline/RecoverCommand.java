/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.server.offline.RecoverRequest;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** {@code recover}: asks the instance of a data directory to continue a cluster that has lost its quorum. */
final class RecoverCommand {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private RecoverCommand() {}

    static Command create() {
        return new Command("recover", "Continues a cluster that has lost its quorum from one survivor")
                .description("""
                    Continues a cluster with the autopilot from one survivor, after its quorum is lost for good.
                    Run it on the machine of that instance. It needs no login, only write access to the data directory.

                    Without --yes, it shows the log of each reachable instance and changes nothing. It fails if a
                    leader or a newer log is reachable. If the instance is stopped, its next startup does the recovery.
                    An instance that is not a seed writes a snapshot for --initial-snapshot instead.\
                    """)
                .flags(
                        Flag.string("data-dir", "", "data directory of the survivor, which may be running")
                                .mandatory(),
                        Flag.bool("yes", "recover, and give up the writes that have not reached this instance"),
                        Flag.duration(
                                "timeout", "30s", "how long to wait for the first response of a running instance"))
                .runs(RecoverCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("recover takes no arguments; name the survivor with --data-dir");
        }
        boolean confirmed = arguments.bool("yes");
        Failures.report("", "", () -> {
            RecoverRequest request = new RecoverRequest(
                    Path.of(arguments.text("data-dir")),
                    confirmed,
                    console.timer()::wallMillis,
                    line -> console.out().println(line).flush(),
                    console.err()::println);
            Deadline deadline = Deadline.after(console.timer(), arguments.nanos("timeout"));
            for (boolean done = request.submit(); !done; done = request.poll(deadline.hasPassed())) {
                try {
                    console.timer().pause(POLL_NANOS);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new InterruptedIOException("interrupted; the instance goes on by itself");
                }
            }
            if (!confirmed) {
                console.out().println("Nothing was changed. To recover, repeat the command with --yes.");
            }
        });
    }
}
