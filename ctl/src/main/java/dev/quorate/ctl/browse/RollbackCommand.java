/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ShellText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.client.PagedRange;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.GlobalFlags;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** {@code rollback}: returns keys to an earlier state, by ordinary writes. */
final class RollbackCommand {
    private RollbackCommand() {}

    static Command create() {
        return new Command("rollback <key>", "Returns keys to their state at a revision or in a snapshot")
                .description("""
                    Returns keys to their state at a revision or in a snapshot. Without --yes, it only lists the keys
                    that it would restore, change and delete.

                    It skips keys that had a lease, and keys that another client changes while it runs. Before its first
                    write, it saves the old and the new values to a plan file, for --resume and --undo, and checks that
                    they fit the quotas.\
                    """)
                .flags(
                        KeySource.REVISION,
                        KeySource.SNAPSHOT,
                        Flag.bool("prefix", "roll back all keys with the given prefix"),
                        Flag.bool("only-deleted", "only restore missing keys; change and delete none"),
                        Flag.bool("with-leases", "also restore keys whose lease is still alive, with that lease"),
                        SpaceCheck.IGNORE,
                        Flag.bool("yes", "write the changes"),
                        Flag.string("plan", "", "name of the new plan file (default rollback-TIME.plan)"),
                        Flag.string("resume", "", "plan file whose remaining changes to make"),
                        Flag.string("undo", "", "plan file whose changes to revert"))
                .runs(RollbackCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        boolean yes = arguments.bool("yes");
        boolean undo = arguments.isSet("undo");
        boolean planned = undo || arguments.isSet("resume");
        long modes = Stream.of("resume", "undo", "rev", "snapshot", "prefix", "only-deleted", "with-leases", "plan")
                .filter(arguments::isSet)
                .count();
        if (planned && (modes > 1 || arguments.count() > 0)) {
            throw ExitException.badArguments("`--resume` and `--undo` take only a plan file, and `--yes`");
        }
        Plan old = planned ? Plan.read(Path.of(arguments.text(undo ? "undo" : "resume"))) : null;
        KeyRange range = old == null ? range(arguments) : old.range();
        Session session = Session.of(arguments, console);
        Client client = session.timedCalls();
        SpaceCheck space = new SpaceCheck(session, client, console);
        // Verifying a snapshot takes time, in which the current revision could be compacted.
        KeySource source = old == null ? KeySource.open(arguments, console, () -> client, range) : null;
        PagedRange current = new PagedRange(client, range, false);
        Plan plan = old == null ? new Plan(newFile(arguments, console), current.clusterId(), range) : old;
        if (plan.clusterId() != current.clusterId()) {
            throw new ExitException(
                    ExitException.FAILED,
                    "the plan is for cluster " + Long.toHexString(plan.clusterId()) + ", but the endpoints belong to "
                            + Long.toHexString(current.clusterId()));
        }
        if (undo && !plan.isStarted()) {
            throw new ExitException(
                    ExitException.FAILED,
                    "the plan " + plan.file() + " was never applied, so there is nothing to undo");
        } else if (source != null && source.head == null && arguments.isSet("snapshot") && arguments.bool("prefix")) {
            throw new ExitException(ExitException.FAILED, source.whyEmpty());
        }
        Rollback rollback = new Rollback(console, client, current, space, !yes, undo);
        boolean noOldKey = source != null && source.head == null;
        boolean saved = source == null || yes || arguments.isSet("plan");
        Plan.Changes changes = source == null
                ? sink -> rollback.compare(plan)
                : sink -> rollback.compare(source, arguments.bool("only-deleted"), arguments.bool("with-leases"), sink);
        if (source != null && saved) {
            save(plan, rollback, changes, console);
        } else {
            changes.passTo(change -> {});
        }
        if (source != null && rollback.foundNothing()) {
            rollback.report();
            String text = "no key differs from the old state; check that it is from before the mistake"
                    + (arguments.bool("prefix") ? "" : ", and add --prefix for all keys with this prefix");
            if (yes && noOldKey) {
                throw new ExitException(ExitException.FAILED, text);
            }
            console.err().println(text).flush();
        } else if (yes) {
            write(rollback, plan, arguments, console);
        } else {
            preview(rollback, saved && !rollback.isEmpty() ? next(plan, arguments) : "", arguments, console);
        }
    }

    /** Returns the command that writes the changes of a plan, without its connection flags. */
    private static String next(Plan plan, Arguments arguments) {
        return "quoratectl rollback --yes " + (arguments.bool(SpaceCheck.IGNORE.name()) ? "--ignore-quotas " : "")
                + (arguments.isSet("undo") ? "--undo " : "--resume ")
                + ShellText.quote(plan.file().toString());
    }

    /** @param next the command that applies the saved plan; empty without a plan */
    private static void preview(Rollback rollback, String next, Arguments arguments, Console console) {
        rollback.report();
        SpaceCheck.Shortage shortage = arguments.bool(SpaceCheck.IGNORE.name()) ? null : rollback.shortage();
        String advice = next.isEmpty() ? "add --yes to write the changes" : "to write the changes, run `" + next + "`";
        if (shortage != null) { // a compaction would discard the old keys, unless a plan has them
            advice = next.isEmpty()
                    ? shortage.cause() + ". Add --yes to save a plan, and to see the steps that make room"
                    : shortage.advice(next);
        } else if (rollback.storeBytes() > 0) {
            console.err()
                    .println("the writes need about " + Numbers.size(rollback.storeBytes()))
                    .flush();
        }
        console.out().println("this was a dry run; " + GlobalFlags.inCommands(advice, arguments, console));
    }

    private static void write(Rollback rollback, Plan plan, Arguments arguments, Console console) throws IOException {
        String next = GlobalFlags.inCommands(next(plan, arguments), arguments, console);
        if (!rollback.isEmpty()) {
            // The plan stays after a failure, since the remedy for a full store compacts its source.
            SpaceCheck.Shortage shortage = arguments.bool(SpaceCheck.IGNORE.name()) ? null : rollback.shortage();
            if (shortage != null) {
                throw new ExitException(
                        ExitException.FAILED,
                        "no key was written: "
                                + GlobalFlags.inCommands(shortage.advice(next(plan, arguments)), arguments, console));
            }
            rollback.rehearse(next);
            boolean started = plan.isStarted();
            plan.setStarted(true);
            apply(rollback, plan, next);
            plan.setStarted(started || rollback.hasWritten()); // another rollback may have made the same changes
        }
        if (rollback.report() > 0) {
            throw new ExitException(ExitException.FAILED, "other clients have changed some keys, which were skipped");
        } else if (rollback.hasSkippedLeases() && !rollback.hasWritten()) {
            throw new ExitException(
                    ExitException.FAILED, "nothing was rolled back: each key that differs was skipped for its lease");
        }
    }

    private static KeyRange range(Arguments arguments) {
        boolean prefix = arguments.bool("prefix");
        if (arguments.count() != 1 || (arguments.bytes(0).isEmpty() && !prefix)) {
            throw ExitException.badArguments("rollback command needs one key, or a prefix and `--prefix`");
        } else if (!arguments.isSet("rev") && !arguments.isSet("snapshot")) {
            throw ExitException.badArguments("rollback command needs `--rev` or `--snapshot`; see 'history --prefix'");
        }
        Bytes key = arguments.bytes(0);
        return prefix ? KeyRange.prefix(key) : new KeyRange(key, key.concat(KeyRange.FROM_KEY));
    }

    private static Path newFile(Arguments arguments, Console console) {
        String name = "rollback-" + console.timer().wallMillis() + ".plan";
        return Path.of(arguments.isSet("plan") ? arguments.text("plan") : name);
    }

    private static void save(Plan plan, Rollback rollback, Plan.Changes changes, Console console) throws IOException {
        try {
            plan.write(changes);
        } catch (IOException e) {
            throw new ExitException(
                    ExitException.FAILED,
                    "cannot save the plan: " + FailureText.of(e) + "; no key was written. Choose another file with"
                            + " --plan, or continue an existing plan with --resume");
        }
        if (rollback.isEmpty()) {
            Files.delete(plan.file());
        } else {
            console.out()
                    .println("saved the plan, for --resume and --undo: " + plan.file())
                    .flush();
        }
    }

    private static void apply(Rollback rollback, Plan plan, String next) throws IOException {
        try {
            rollback.apply(plan);
        } catch (EtcdException e) {
            rollback.report();
            throw new ExitException(
                    ExitException.FAILED,
                    ErrorText.of(e) + "; the rollback is incomplete. To continue it, run `" + next + "`");
        }
    }
}
