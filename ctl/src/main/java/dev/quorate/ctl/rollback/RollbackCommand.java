/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.rollback;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ShellText;
import dev.quorate.ctl.browse.KeySource;
import dev.quorate.ctl.browse.SpaceCheck;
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
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** {@code rollback}: returns keys to an earlier state, by ordinary writes. */
@API(status = API.Status.INTERNAL)
public final class RollbackCommand {
    private static final String DOUBTFUL = "include-doubtful";

    private final Arguments arguments;
    private final Console console;
    private final Rollback.Mode mode;

    private RollbackCommand(Arguments arguments, Console console) {
        this.arguments = arguments;
        this.console = console;
        this.mode = new Rollback.Mode(!arguments.bool("yes"), arguments.isSet("undo"), arguments.bool(DOUBTFUL));
    }

    public static Command create() {
        return new Command("rollback <key>", "Returns keys to their state at a revision or in a snapshot")
                .description("""
                    Returns keys to their state at a revision or in a snapshot. Without --yes, it only lists the keys
                    that it would restore, change and delete. It needs read and write permission for the keys.

                    A rollback adds revisions, and is not atomic. It writes in key order, in transactions of up to 128
                    keys or 1 MiB, and watchers see ordinary puts and deletes. A restored key has a new create
                    revision, and version 1. Users, roles and leases are not rolled back. It skips these keys:

                    - A key whose old lease is still alive. Do not restore a lock with --with-leases, because it would
                      block other clients until its lease expires.
                    - A key whose old lease is gone, even if a client had deleted the key before.
                      'export --skip-leased=false --rev N' still shows its value.
                    - A key that did not exist in the old state, and has a lease now. In contrast, a key that existed
                      without a lease gets its old value back, and loses its current lease.
                    - A key that another client changes after the rollback has read it. To overwrite the key, start a
                      new rollback.
                    - A key in doubt, whose last writer is unknown (docs/operators/undo.md#keys-in-doubt).

                    With --yes, it writes all other keys. The exit code is 1 if it has skipped a key for one of the
                    last two reasons, or if no key is back in its old state because of leases. It is also 1 if the key
                    or prefix exists neither in the old state nor in the history since then.

                    Before its first write, it checks that the writes fit the store's quota and the prefix quotas. The
                    check cannot foresee other clients' writes, and assumes that the store neither compresses values
                    nor reuses free space. Only root can read the prefix quotas, so other users fail at the first
                    transaction that exceeds one. The rollback also fails before its first write if an old or a current
                    value is within about 100 bytes of --max-request-bytes.

                    It first saves the current and the new values to a plan file, in which it then records each write.
                    The file must be writable, and works for one command at a time, with one cluster. To write exactly
                    the changes of a preview, run the preview with --plan, and then --resume with --yes. Repeating a
                    command with the same --plan resumes it. A new rollback needs another plan file.

                    A rollback or an undo is finished once it has written or skipped every key. If you run it again, it
                    writes nothing, and exits with code 0 unless keys are still in doubt. After an undo, --resume
                    fails. --resume and --undo check the history of a missing key, but restore it despite a deletion
                    that happens while the command runs, or while one of its timed-out transactions is still in flight.\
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
                        Flag.string("undo", "", "plan file whose changes to revert"),
                        Flag.bool(DOUBTFUL, "with --resume or --undo, also write keys whose last writer is unknown"))
                .runs((arguments, console) -> new RollbackCommand(arguments, console).run());
    }

    private void run() throws IOException {
        boolean planned = mode.undo() || arguments.isSet("resume");
        long modes = Stream.of("resume", "undo", "rev", "snapshot", "prefix", "only-deleted", "with-leases", "plan")
                .filter(arguments::isSet)
                .count();
        if (planned && (modes > 1 || arguments.count() > 0)) {
            throw ExitException.badArguments("`--resume` and `--undo` take only a plan file, and `--yes`");
        } else if (!planned && mode.withDoubtful()) {
            throw ExitException.badArguments("`--" + DOUBTFUL + "` needs `--resume` or `--undo`");
        }
        KeyRange range = planned ? null : range();
        Path file = planned ? Path.of(arguments.text(mode.undo() ? "undo" : "resume")) : newFile();
        if (range != null && !(arguments.isSet("plan") && Files.exists(file))) {
            start(file, range);
            return;
        }
        try (Plan plan = open(file, range)) {
            proceed(plan);
        }
    }

    /** @param range keys of a command that may only repeat the one that has saved the plan; otherwise null */
    private Plan open(Path file, @Nullable KeyRange range) throws IOException {
        if (range == null) {
            return Plan.open(file, !mode.dryRun());
        }
        Bytes request = request();
        try {
            Plan plan = Plan.open(file, !mode.dryRun());
            if (plan.header.range().equals(range) && plan.header.request().equals(request)) {
                return plan;
            }
            plan.close();
        } catch (Plan.InUseException e) {
            throw e;
        } catch (IOException e) {
            throw cannotSave(file + " already exists (" + FailureText.of(e) + ")");
        }
        throw cannotSave(file + " already exists (it is not the plan of this command; --resume would run that earlier"
                + " plan, with its own keys and flags)");
    }

    /** Returns what identifies the command, apart from its keys. A snapshot that is saved again is another source. */
    private Bytes request() throws IOException {
        String source = "";
        if (arguments.isSet("snapshot")) {
            Path snapshot = Path.of(arguments.text("snapshot"));
            source = " snapshot=" + snapshot.toRealPath() + " " + Files.size(snapshot) + " "
                    + Files.getLastModifiedTime(snapshot).toMillis();
        }
        return Bytes.utf8("rev=" + arguments.number("rev") + " only-deleted=" + arguments.bool("only-deleted")
                + " with-leases=" + arguments.bool("with-leases") + source);
    }

    private void start(Path file, KeyRange range) throws IOException {
        Session session = Session.of(arguments, console);
        Client client = session.timedCalls();
        // Verifying a snapshot takes time, in which the current revision could be compacted.
        KeySource source = KeySource.open(arguments, console, () -> client, range);
        PagedRange current = new PagedRange(client, range, false);
        boolean noOldKey = source.head() == null;
        if (noOldKey && arguments.isSet("snapshot") && arguments.bool("prefix")) {
            throw failure(source.whyEmpty());
        }
        Rollback rollback = new Rollback(session, console, client, current, mode);
        Plan.Changes changes =
                sink -> rollback.compare(source, arguments.bool("only-deleted"), arguments.bool("with-leases"), sink);
        boolean saved = !mode.dryRun() || arguments.isSet("plan");
        if (saved) {
            save(file, new Plan.Header(current.clusterId(), range, current.revision(), request()), rollback, changes);
        } else {
            changes.passTo(change -> {});
        }
        if (rollback.foundNothing()) {
            rollback.report();
            String text = "no key differs from the old state; check that it is from before the mistake"
                    + (arguments.bool("prefix") ? "" : ", and add --prefix for all keys with this prefix");
            // The name is probably mistyped, unless it had keys since then, as after a rollback that only deleted.
            if (!mode.dryRun()
                    && noOldKey
                    && rollback.deletions(range, arguments.number("rev"), current.revision())
                            .isEmpty()) {
                throw failure(text);
            }
            console.err().println(text).flush();
        } else if (mode.dryRun()) {
            preview(rollback, saved && !rollback.isEmpty() ? file : null);
        } else if (rollback.isEmpty()) {
            conclude(rollback, file);
        } else {
            try (Plan plan = Plan.open(file, true)) {
                if (plan.journal.rollback.mayHaveWritten()) {
                    throw failure("another command has begun to apply the plan " + file);
                }
                write(rollback, plan);
            }
        }
    }

    /** Resumes or undoes an existing plan. */
    private void proceed(Plan plan) throws IOException {
        Session session = Session.of(arguments, console);
        Client client = session.timedCalls();
        PagedRange current = new PagedRange(client, plan.header.range(), false);
        long revision = plan.revision();
        check(plan, Math.max(revision, plan.journal.lastRevision()), current);
        Rollback rollback = new Rollback(session, console, client, current, mode);
        if (rollback.direction(plan).isClosed()) {
            rollback.report();
            printFinished(plan);
            return;
        }
        rollback.compare(plan, revision);
        if (rollback.direction(plan).isFinished() && rollback.isEmpty()) {
            printFinished(plan);
        }
        if (mode.dryRun()) {
            preview(rollback, rollback.isEmpty() ? null : plan.file);
        } else {
            write(rollback, plan);
        }
    }

    private void printFinished(Plan plan) {
        console.out()
                .println("an earlier command has already finished the " + (mode.undo() ? "undo" : "rollback") + " of "
                        + plan.file + ", so this one writes nothing; a new rollback needs another file for --plan");
    }

    /** @param reached a revision that the plan's cluster had */
    private void check(Plan plan, long reached, PagedRange current) throws IOException {
        Journal journal = plan.journal;
        if (journal.tornBytes() > 0) {
            console.err()
                    .println("warning: ignoring the last " + journal.tornBytes() + " bytes of the plan " + plan.file
                            + ", which are not an intact record");
        }
        if (plan.header.clusterId() != current.clusterId()) {
            throw failure("the plan is for cluster " + Long.toHexString(plan.header.clusterId())
                    + ", but the endpoints belong to " + Long.toHexString(current.clusterId()));
        } else if (current.revision() < reached) {
            throw failure("the plan is from revision " + reached + ", but the cluster is at revision "
                    + current.revision() + ", so it was restored or is another cluster; start a new rollback");
        } else if (mode.undo() && !journal.rollback.mayHaveWritten()) {
            throw failure("the plan " + plan.file + " was never applied, so there is nothing to undo");
        } else if (!mode.undo() && (journal.undo.mayHaveWritten() || journal.undo.isFinished())) {
            throw failure("--undo has run on the plan " + plan.file + "; start a new rollback with another plan file");
        }
    }

    private static ExitException failure(String text) {
        return new ExitException(ExitException.FAILED, text);
    }

    /** Returns the command that writes the changes of a plan, without its connection flags. */
    private String next(Path file, boolean withDoubtful) {
        return "quoratectl rollback --yes " + (arguments.bool(SpaceCheck.IGNORE.name()) ? "--ignore-quotas " : "")
                + (withDoubtful ? "--" + DOUBTFUL + " " : "")
                + (mode.undo() ? "--undo " : "--resume ")
                + ShellText.quote(file.toString());
    }

    private String withConnectionFlags(String advice) {
        return GlobalFlags.inCommands(advice, arguments, console);
    }

    /** Includes the keys that a compaction would put in doubt, unless that would also include others. */
    private String makeRoom(SpaceCheck.Shortage shortage, Rollback rollback, Path file) {
        boolean withDoubtful = mode.withDoubtful() || (shortage.compacts() && rollback.doubtful() == 0);
        return shortage.advice(next(file, withDoubtful)) + (shortage.compacts() ? Rollback.AFTER_COMPACTION : "");
    }

    /** @param file the saved plan, if it has changes to write */
    private void preview(Rollback rollback, @Nullable Path file) {
        rollback.report();
        SpaceCheck.Shortage shortage = arguments.bool(SpaceCheck.IGNORE.name()) ? null : rollback.shortage();
        String advice = file == null
                ? "add --yes to write the changes"
                : "to write the changes, run `" + next(file, mode.withDoubtful()) + "`";
        if (shortage != null) { // a compaction would discard the old keys, unless a plan has them
            advice = file == null
                    ? shortage.cause() + ". Add --yes to save a plan, and to see the steps that make room"
                    : makeRoom(shortage, rollback, file);
        } else if (rollback.storeBytes() > 0) {
            console.err()
                    .println("the writes need about " + Numbers.size(rollback.storeBytes()))
                    .flush();
        }
        console.out().println("this was a dry run; " + withConnectionFlags(advice));
    }

    private void write(Rollback rollback, Plan plan) {
        if (plan.readOnly != null && rollback.isEmpty()) {
            conclude(rollback, plan.file);
            return;
        } else if (plan.readOnly != null) {
            throw failure("cannot record the writes in the plan: " + FailureText.of(plan.readOnly) + "; no key was"
                    + " written. Make the file writable, or move it to a place where it is");
        } else if (!rollback.isEmpty()) {
            // The plan stays after a failure, since the remedy for a full store compacts its source.
            SpaceCheck.Shortage shortage = arguments.bool(SpaceCheck.IGNORE.name()) ? null : rollback.shortage();
            if (shortage != null) {
                throw failure("no key was written: " + withConnectionFlags(makeRoom(shortage, rollback, plan.file)));
            }
            rollback.rehearse(withConnectionFlags(next(plan.file, mode.withDoubtful())));
        }
        try {
            plan.upgrade();
            rollback.apply(plan);
        } catch (EtcdException | IOException e) {
            rollback.report();
            String cause = e instanceof EtcdException call ? ErrorText.of(call) : plan.file + ": " + FailureText.of(e);
            boolean full = e instanceof EtcdException refusal && refusal.is(EtcdError.NO_SPACE);
            // The user's consent does not cover the keys that this failure has put in doubt.
            throw failure(cause + "; the rollback is incomplete. To continue it, run `"
                    + withConnectionFlags(next(plan.file, false)) + "`" + (full ? Rollback.AFTER_COMPACTION : ""));
        }
        conclude(rollback, plan.file);
    }

    private void conclude(Rollback rollback, Path file) {
        rollback.report();
        if (rollback.doubtful() > 0) {
            throw failure(rollback.doubtful() + " keys were skipped because another client may have written or deleted"
                    + " them last. If no client has, run `"
                    + withConnectionFlags(next(file, true)) + "`");
        } else if (rollback.conflicts() > 0) {
            throw failure("other clients have changed some keys, which were skipped");
        } else if (rollback.isInVain()) {
            throw failure("nothing was rolled back: each key that differs was skipped for its lease");
        }
    }

    private KeyRange range() {
        boolean prefix = arguments.bool("prefix");
        if (arguments.count() != 1 || (arguments.bytes(0).isEmpty() && !prefix)) {
            throw ExitException.badArguments("rollback command needs one key, or a prefix and `--prefix`");
        } else if (!arguments.isSet("rev") && !arguments.isSet("snapshot")) {
            throw ExitException.badArguments("rollback command needs `--rev` or `--snapshot`; see 'history --prefix'");
        }
        Bytes key = arguments.bytes(0);
        return prefix ? KeyRange.prefix(key) : new KeyRange(key, key.concat(KeyRange.FROM_KEY));
    }

    private Path newFile() {
        String name = "rollback-" + console.timer().wallMillis() + ".plan";
        return Path.of(arguments.isSet("plan") ? arguments.text("plan") : name);
    }

    private void save(Path file, Plan.Header header, Rollback rollback, Plan.Changes changes) throws IOException {
        try {
            Plan.write(file, header, changes);
        } catch (IOException e) {
            throw cannotSave(FailureText.of(e));
        }
        if (rollback.isEmpty()) {
            Files.delete(file);
        } else {
            console.out()
                    .println("saved the plan, for --resume and --undo: " + file)
                    .flush();
        }
    }

    private static ExitException cannotSave(String cause) {
        return failure("cannot save the plan: " + cause + "; no key was written. Choose another file with --plan");
    }
}
