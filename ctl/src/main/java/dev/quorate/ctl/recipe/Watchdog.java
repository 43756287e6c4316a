/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.ctl.io.ChildProcess;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Shell that stops the program of a lock if this process dies, which it notices by the end of its input. Does nothing
 * on Windows.
 *
 * <p>The program gets no process group of its own, because it would lose the terminal and Ctrl-C. On Linux, descendants
 * that have lost their parent are found by the lock key in their environment. A daemon has left the process group, and
 * is spared.
 */
final class Watchdog implements AutoCloseable {
    /** The arguments are the lease ID and the grace period in tenths of a second. */
    private static final String SCRIPT = """
        trap '' HUP INT QUIT TERM PIPE
        PATH=$PATH:/usr/bin:/bin lease=$1 ticks=$2
        while read -r word pid; do
          case $word in watch) all=$pid ;; sweep) all= ticks=0; break ;; leave) exit ;; esac
        done
        [ -z "$all" ] || echo "Error: the process that held the lock has died; stopping its program" >&2
        exec 2> /dev/null
        pids() { grep -l "$@" | cut -d/ -f3; }
        group() { sed 's/.*) . [0-9]* \\([0-9]*\\) .*/\\1/' "/proc/$1/stat"; }
        children() { if [ -e /proc/self/status ]; then pids "^PPid:.$1\\$" /proc/[0-9]*/status; else pgrep -P "$1"; fi; }
        family() { for pid; do echo "$pid"; family $(children "$pid"); done; }
        orphans() {
          for pid in $(LC_ALL=C pids -z "^ETCD_LOCK_KEY=.*/$lease\\$" /proc/[0-9]*/environ); do
            [ "$(group "$pid")" != "$(group $$)" ] || echo "$pid"
          done
        }
        all=$(family $all $(orphans) | sort -u)
        kill $all
        while [ -n "$all" ] && [ $((ticks -= 1)) -ge 0 ]; do
          sleep 0.1
          all=$(for pid in $all; do kill -0 "$pid" && echo "$pid"; done)
        done
        kill -9 $(family $all)
        kill -9 $(family $(orphans))
        """;

    private final @Nullable Process shell;

    Watchdog(boolean enabled, Bytes key, long graceMillis) throws IOException {
        String lease = ByteText.raw(key).substring(ByteText.raw(key).lastIndexOf('/') + 1);
        shell = !enabled || File.separatorChar == '\\'
                ? null
                : new ProcessBuilder("/bin/sh", "-c", SCRIPT, "watchdog", lease, Long.toString(graceMillis / 100))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
    }

    void watch(Process program) {
        send("watch " + program.pid());
    }

    /** Lets the descendants of a program that has exited continue. Otherwise {@link #close} kills the orphans. */
    void leave() {
        send("leave");
    }

    private void send(String line) {
        if (shell != null) {
            try {
                OutputStream input = shell.getOutputStream();
                Bytes.utf8(line + "\n").writeTo(input);
                input.flush();
            } catch (IOException _) {
                // The shell has exited.
            }
        }
    }

    @Override
    public void close() {
        send("sweep");
        if (shell != null) {
            ChildProcess.await(shell);
        }
    }
}
