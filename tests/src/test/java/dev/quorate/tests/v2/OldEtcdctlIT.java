/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of {@code ETCDCTL_API=2 etcdctl} 3.4 against real etcd 3.4 and Quorate, and compares the output.
 */
@Tag("extended")
class OldEtcdctlIT {
    private static final List<String> COMMANDS = List.of(
            "ls",
            "set /foo/bar hello",
            "get /foo/bar",
            "get /foo/bar --quorum",
            "-o json get /foo/bar",
            "-o extended get /foo/bar",
            "set /foo/bar other --swap-with-value wrong",
            "set /foo/bar other --swap-with-value hello",
            "set /foo/ttl x --ttl 1000",
            "mk /foo/new value",
            "mk /foo/new value",
            "mk --in-order /queue one",
            "update /foo/new changed",
            "update /foo/missing changed",
            "get /foo/new",
            "get /foo",
            "get /missing",
            "mkdir /dir",
            "mkdir /dir",
            "mkdir /dir2 --ttl 1000",
            "setdir /dir3",
            "updatedir /dir2 --ttl 2000",
            "ls",
            "ls / --recursive",
            "ls /foo --sort -p",
            "rmdir /dir",
            "rmdir /foo",
            "rm /foo",
            "rm /foo/new",
            "rm /foo/bar --with-value wrong",
            "rm /foo/bar --with-value other",
            "rm /foo --recursive",
            "ls / --recursive",
            "member list",
            "cluster-health",
            "watch /queue --recursive --after-index 1",
            "member remove 1234",
            "role list",
            "role add r1",
            "role add r1",
            "role grant r1 --path /foo/* --readwrite",
            "role grant r1 --path /bar --read",
            "role revoke r1 --path /foo/* --write",
            "role get r1",
            "role list",
            "user add u1:p",
            "user grant u1 --roles r1",
            "user get u1",
            "user revoke u1 --roles r1",
            "user list",
            "user remove u1",
            "auth enable",
            "user add root:r",
            "user get root",
            "role remove r1",
            "role get r1");

    @TempDir
    static Path work;

    private static Path etcdctl;
    private static V2Server real;
    private static V2Server quorate;

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        etcdctl = TestPrograms.oldEtcdProgramOrSkip("etcdctl");
        real = V2Server.start(TestPrograms.oldEtcdProgramOrSkip("etcd"), work.resolve("real"));
        quorate = V2Server.start(TestPrograms.quorate(), work.resolve("quorate"));
    }

    @AfterAll
    static void stop() {
        if (real != null) {
            real.close();
        }
        if (quorate != null) {
            quorate.close();
        }
    }

    private static List<String> command(V2Server server, String words) {
        List<String> command = new ArrayList<>(
                List.of("env", "ETCDCTL_API=2", etcdctl.toString(), "--endpoints=http://" + server.endpoint()));
        command.addAll(List.of(words.split(" ")));
        return command;
    }

    private static String run(V2Server server, String words) throws IOException, InterruptedException {
        Program result = Program.run(command(server, words));
        Stream<String> lines = result.out().lines();
        String out =
                (words.startsWith("ls") ? lines.sorted() : lines).collect(Collectors.joining("\n")); // random in etcd
        return (result.exitCode() + "\n" + out + "\n" + result.err())
                .replaceAll("127\\.0\\.0\\.1:\\d+|localhost:\\d+", "HOST")
                .replaceAll("\\b[0-9a-f]{15,16}\\b", "ID")
                .replaceAll("/\\d{20}", "/N")
                .replaceAll("\\[\\d+]|Index\": ?\\d+|Index: \\d+", "I")
                .replaceAll("\"expiration\":\"[^\"]*\"", "T");
    }

    @Test
    void printsTheSameOutputAsForRealEtcd() throws IOException, InterruptedException {
        List<String> differences = new ArrayList<>();
        for (String command : COMMANDS) {
            String expected = run(real, command);
            String actual = run(quorate, command);
            if (!actual.equals(expected)) {
                differences.add(command + "\n--- etcd\n" + expected + "\n--- quorate\n" + actual);
            }
        }
        assertThat(differences).isEmpty();
    }

    @Test
    void runsProgramForEachEvent() throws IOException, InterruptedException {
        // The shared server must hold the same keys as real etcd.
        try (V2Server server = V2Server.start(TestPrograms.quorate(), work.resolve("watched"))) {
            watchWithProgram(server);
        }
    }

    private static void watchWithProgram(V2Server server) throws IOException {
        Path events = Files.createFile(work.resolve("events"));
        List<String> command = command(server, "exec-watch --recursive /watched -- sh -c");
        command.add("echo $ETCD_WATCH_ACTION $ETCD_WATCH_KEY $ETCD_WATCH_VALUE >> " + events);
        Process watching = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            // The client does not report when the watch is ready, so the first event is repeated until it arrives.
            Conditions.await("first event", () -> {
                server.send("PUT /v2/keys/watched/first value=1").join();
                return read(events).contains("set /watched/first 1");
            });
            server.send("DELETE /v2/keys/watched/first").join();
            Conditions.await("deletion", () -> read(events).contains("delete /watched/first"));
        } finally {
            watching.destroyForcibly();
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
