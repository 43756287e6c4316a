/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The launcher of the command line in unusual surroundings, and the programs that its commands start. */
@Timeout(120)
@Tag("extended")
class StartedProgramsIT {
    private static final EmbeddedMember MEMBER =
            EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    private static final Path ETCDCTL = TestPrograms.quorate().resolveSibling("etcdctl");
    private static final String WAITS = "touch started; until [ -e end ]; do sleep 0.05; done; exit 7";
    private static final String NOTICE = "a second signal ends it at once";

    private final List<ProcessHandle> started = new ArrayList<>();

    @TempDir
    Path work;

    @AfterEach
    void endProcesses() {
        for (ProcessHandle process : started) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    @AfterAll
    static void stop() {
        MEMBER.close();
    }

    /** Starts a script of bash in which {@code $0} is etcdctl. */
    private Process start(String script) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", script, ETCDCTL.toString())
                .directory(work.toFile())
                .redirectOutput(work.resolve("out").toFile())
                .redirectError(work.resolve("err").toFile());
        builder.environment().put("ETCDCTL_ENDPOINTS", MEMBER.clientUrls().get(0));
        Process process = builder.start();
        started.add(process.toHandle());
        return process;
    }

    private Program run(String script) throws IOException, InterruptedException {
        return new Program(start(script).waitFor(), read("out"), read("err"));
    }

    /** Returns a file with one character per byte. */
    private String read(String name) {
        try {
            return Files.readString(work.resolve(name), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static long holders(String lock) {
        return MEMBER.kv()
                .range(RangeRequest.builder(KeyRange.prefix(Bytes.utf8(lock + "/")))
                        .build())
                .join()
                .count();
    }

    private Process signalHolder(String lock) throws Exception {
        Process holder = start("exec \"$0\" lock " + lock + " -- sh -c '" + WAITS + "'");
        Conditions.await("the start of the program", () -> Files.exists(work.resolve("started")));
        holder.destroy();
        Conditions.await("the notice", () -> read("err").contains(NOTICE));
        return holder;
    }

    @Test
    void keepsTheLockAfterASignalUntilTheProgramHasEnded() throws Exception {
        Process holder = signalHolder("kept");
        assertThat(holders("kept")).isOne();

        Files.createFile(work.resolve("end"));

        assertThat(holder.waitFor()).isEqualTo(7);
        assertThat(holders("kept")).isZero();
    }

    @Test
    void aSecondSignalEndsTheCommandAndItsProgram() throws Exception {
        Process holder = signalHolder("aborted");
        ProcessHandle program = holder.children().findFirst().orElseThrow();
        started.add(program);

        holder.destroy();

        assertThat(holder.waitFor()).isEqualTo(143);
        // An orphan that has ended has no command, even if the first process of a container does not reap it.
        Conditions.await(
                "the end of the program", () -> program.info().command().isEmpty());
    }

    @Test
    void aKilledLockStopsItsProgramAndItsOrphansButNoDaemon() throws Exception {
        Files.writeString(work.resolve("job"), """
            stay='trap "" TERM; echo $$ > $0.tmp; mv $0.tmp $0; exec sleep 110'
            trap 'touch asked; exit' TERM
            (sh -c "$stay" orphan &)
            (setsid sh -c "$stay" daemon &)
            env -i sh -c "$stay" child &
            wait
            """);
        Process holder = start("exec \"${0%/*/*}/bin/quoratectl\" lock killed -- sh job");
        ProcessHandle orphan = awaitProcess("orphan");
        ProcessHandle daemon = awaitProcess("daemon");
        ProcessHandle child = awaitProcess("child");

        holder.destroyForcibly();

        Conditions.await("the kill of the child", () -> child.info().command().isEmpty());
        Conditions.await("the kill of the orphan", () -> orphan.info().command().isEmpty());
        assertThat(work.resolve("asked")).exists();
        assertThat(read("err")).contains("stopping its program");
        assertThat(daemon.info().command()).isPresent();
    }

    @Test
    void theProgramOfALockReadsTheTerminalAndGetsCtrlC() throws Exception {
        Files.writeString(work.resolve("job"), """
            trap 'exit 7' INT
            (trap '' INT HUP; sh -c 'echo $$ > left.tmp; mv left.tmp left; exec sleep 110' &)
            read -r word < /dev/tty
            echo "read $word, and $(wc -c) bytes of input"
            while :; do sleep 0.05; done
            """);
        Process terminal = start(
                "script -qec \"exec env --default-signal '${0%/*/*}/bin/quoratectl' lock typed sh job\" /dev/null");
        ProcessHandle left = awaitProcess("left");
        terminal.getOutputStream().write("tulip\n".getBytes(StandardCharsets.UTF_8));
        terminal.getOutputStream().flush();
        Conditions.await("the answer", () -> read("out").contains("read tulip, and 0 bytes"));

        terminal.getOutputStream().write(3);
        terminal.getOutputStream().flush();

        assertThat(terminal.waitFor()).isEqualTo(7);
        assertThat(holders("typed")).isZero();
        assertThat(left.info().command())
                .as("what a finished program leaves behind")
                .isPresent();
    }

    private ProcessHandle awaitProcess(String pidFile) {
        Conditions.await(pidFile, () -> Files.exists(work.resolve(pidFile)));
        ProcessHandle process =
                ProcessHandle.of(Long.parseLong(read(pidFile).strip())).orElseThrow();
        started.add(process);
        return process;
    }

    @Test
    void aSignalEndsAShellThatHasHeldALock() throws Exception {
        Process shell = start("exec \"${0%/*/*}/bin/quoratectl\" shell");
        shell.getOutputStream().write("lock over true\nput a b\n".getBytes(StandardCharsets.UTF_8));
        shell.getOutputStream().flush();
        Conditions.await("the second command", () -> read("out").contains("OK"));

        shell.toHandle().destroy(); // leaves standard input open

        assertThat(shell.waitFor()).isEqualTo(143);
    }

    @Test
    void passesTheEnvironmentOnUnchanged() throws Exception {
        String large = "x".repeat(100_000);
        Program result = run("env -i ETCDCTL_ENDPOINTS=$ETCDCTL_ENDPOINTS JAVA_HOME='" + System.getProperty("java.home")
                + "' key=secret path=/srv app.mode=blue a-b=$'1\\n2' latin=$'caf\\xe9' LC_ALL= QUORATE_ENVIRONMENT=own"
                + " large=" + large + " JAVA_TOOL_OPTIONS=-XX:+UseG1GC \"$0\" lock job -- /usr/bin/env -0");

        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(result.out().split("\0"))
                .filteredOn(entry -> !entry.matches("(ETCD_LOCK_(KEY|REV)|ETCDCTL_ENDPOINTS|JAVA_HOME)=.*"))
                .containsExactlyInAnyOrder(
                        "key=secret",
                        "path=/srv",
                        "app.mode=blue",
                        "a-b=1\n2",
                        "latin=caf\u00e9",
                        "LC_ALL=",
                        "QUORATE_ENVIRONMENT=own",
                        "large=" + large,
                        "JAVA_TOOL_OPTIONS=-XX:+UseG1GC");
    }

    @Test
    void passesTheBytesOfArgumentsAndOfTheKeyOn() throws Exception {
        Program result =
                run("env a.b=$'\\xff' \"$0\" lock $'\\xfe' -- env c=$'caf\\xe9 \\'$x\\n' printenv c a.b ETCD_LOCK_KEY");

        assertThat(result.out()).as(result.err()).startsWith("caf\u00e9 '$x\n\n\u00ff\n\u00fe/");
    }

    @Test
    void reportsWhyAProgramCannotBeStarted() throws Exception {
        Files.createFile(work.resolve("plain"));
        assertThat(Files.writeString(work.resolve("script"), "#!/no/interpreter\n")
                        .toFile()
                        .setExecutable(true))
                .isTrue();

        Program result = run(
                "printf 'lock failed %s\\n' ./plain ./script ./missing missing | \"${0%/*/*}/bin/quoratectl\" shell");

        assertThat(result.err().lines())
                .startsWith(
                        "Error: fork/exec ./plain: permission denied",
                        "Error: fork/exec ./script: no such file or directory",
                        "Error: fork/exec ./missing: no such file or directory",
                        "Error: exec: \"missing\": executable file not found in $PATH");
        assertThat(holders("failed")).isZero();
    }

    @Test
    void reportsTheFailedProgramOfAWatchAsEtcdctlDoes() throws Exception {
        MEMBER.kv().put(PutRequest.of(Bytes.utf8("watched"), Bytes.EMPTY)).join();

        Program result = run("env a.b=3 \"$0\" watch --rev 1 watched -- printenv a.b $'\\xe9'");

        assertThat(result)
                .isEqualTo(new Program(
                        1, "PUT\nwatched\n\n3\n", "command [\"printenv\" \"a.b\" \"\\xe9\"] error (exit status 1)\n"));
    }

    @Test
    void keepsTheLogOfTheCollectorOutOfStandardOutput() throws Exception {
        Program result = run("JAVA_TOOL_OPTIONS='-verbose:gc -XX:+PrintGCDetails' \"$0\" put logged value");

        assertThat(result.out()).as(result.err()).isEqualTo("OK\n");
    }

    @Test
    void worksInPoorSurroundings() throws Exception {
        Program result = run("mkdir gone; cd gone; rmdir ../gone; ulimit -v 2000000; export JAVA_HOME='"
                + System.getProperty("java.home") + "' JDK_JAVA_OPTIONS=-XX:+UseParallelGC _JAVA_OPTIONS=-XX:+UseG1GC;"
                + " PATH=${0%/*} etcdctl put poor value <&- >&- 2>&-");

        assertThat(result.exitCode()).isZero();
        assertThat(MEMBER.kv().range(RangeRequest.of(Bytes.utf8("poor"))).join().count())
                .isOne();
    }

    @Test
    void promptsOnStandardErrorAndWithoutEcho() throws Exception {
        Process terminal =
                start("script -qec \"'${0%/*/*}/bin/quoratectl' --user root put prompted value > result\" /dev/null");
        Conditions.await("the prompt", () -> read("out").contains("Password:"));
        terminal.getOutputStream().write("tulip\n".getBytes(StandardCharsets.UTF_8));
        terminal.getOutputStream().flush();

        assertThat(terminal.waitFor()).isZero();
        assertThat(read("result")).isEqualTo("OK\n");
        assertThat(read("out")).doesNotContain("tulip");
    }
}
