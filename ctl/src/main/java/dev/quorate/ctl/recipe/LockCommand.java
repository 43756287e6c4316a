/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.platform.OwnDefault;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.io.ChildProcess;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.Session;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** {@code lock}: holds a lock until a signal, or while a program runs. */
final class LockCommand {
    private static final String LOST = "the lock is lost, because its key was deleted or its lease was not renewed in"
            + " time, and another client may hold it now. If the cluster was unreachable, use a larger --ttl";

    /** A lease counts as lost a tenth of its TTL before it can expire. */
    private static final long GRACE_MILLIS_PER_TTL_SECOND = 100;

    private LockCommand() {}

    static Command create() {
        return new Command(
                        "lock <name> [<program> <arguments>...]",
                        "Acquires a lock, and optionally runs a program while holding it")
                .description("""
                    Acquires a lock, and optionally runs a program while holding it.

                    Without a program, the command prints the lock key and holds the lock until SIGINT or SIGTERM.

                    A program receives the key and its revision in the environment variables ETCD_LOCK_KEY and
                    ETCD_LOCK_REV, and the command exits with the program's exit code. After a signal, the command keeps
                    the lock until the program exits. A second signal kills the program.
                    If the lock is lost, quoratectl sends SIGTERM to the program and its descendants, kills them after a
                    tenth of the TTL, and exits with 1. Except on Windows, they are also stopped if quoratectl is killed.
                    etcdctl lets the program continue.\
                    """)
                .flags(Flag.number(
                        "ttl", 10, "lease TTL in seconds, after which the lock is released if this process dies"))
                .runs(LockCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        if (arguments.count() == 0) {
            throw ExitException.badArguments("lock takes a lock name argument and an optional command to execute");
        }
        Session session = Session.of(arguments, console);
        long ttl = arguments.number("ttl") > 0 ? arguments.number("ttl") : 60;
        Candidacy lock = Candidacy.win(session.client(), console, arguments.bytes(0), Bytes.EMPTY, ttl);
        if (arguments.count() > 1) {
            runProgram(arguments, console, lock, ttl);
        } else {
            lock.hold(session.display(), "session expired");
        }
    }

    private static void runProgram(Arguments arguments, Console console, Candidacy lock, long ttl) {
        RangeResponse own = lock.key();
        Map<String, Bytes> variables = Map.of(
                "ETCD_LOCK_KEY", own.kvs().get(0).key(),
                "ETCD_LOCK_REV", Bytes.utf8(Long.toString(own.header().revision())));
        boolean stops = OwnDefault.STOP_PROGRAM_WITHOUT_LOCK.appliesTo(arguments.program());
        ExitException failure;
        long graceMillis = ttl * GRACE_MILLIS_PER_TTL_SECOND;
        try (Watchdog watchdog = new Watchdog(stops, own.kvs().get(0).key(), graceMillis)) {
            Process program = ChildProcess.start(arguments.bytesFrom(1), variables);
            watchdog.watch(program);
            CompletableFuture.anyOf(program.onExit(), lock.lost()).join();
            if (lock.lost().isDone()) {
                if (stops) {
                    ChildProcess.stop(program, graceMillis);
                    lock.leave();
                    throw new ExitException(ExitException.FAILED, "stopped the program: " + LOST);
                }
                console.err()
                        .println("Warning: " + LOST + ". The program is not stopped.")
                        .flush();
            }
            int code = ChildProcess.await(program);
            watchdog.leave();
            failure = code == 0 ? null : new ExitException(code, "exit status " + code);
        } catch (IOException e) {
            failure = new ExitException(ExitException.FAILED, FailureText.of(e));
        }
        try {
            lock.resign();
        } catch (EtcdException e) {
            throw failure == null ? e : failure; // as in etcdctl, the result of the program comes first
        }
        if (failure != null) {
            throw failure;
        } else if (stops && lock.lost().isDone()) { // the release has noticed the loss
            throw new ExitException(ExitException.FAILED, "the program has exited, but " + LOST);
        }
    }
}
