/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Walkthrough;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code v2-command-lines.txt} with etcdctl 3.4 and with ours, each against an etcd 3.4 of its own. */
@Tag("extended")
class V2CommandLineIT {
    @TempDir
    Path work;

    @TestFactory
    @Timeout(300)
    List<DynamicTest> printsWhatTheOldProgramPrints() throws IOException, InterruptedException {
        Path etcd = TestPrograms.oldEtcdProgramOrSkip("etcd");
        Path programs = Objects.requireNonNull(
                TestPrograms.oldEtcdProgramOrSkip("etcdctl").toAbsolutePath().getParent());
        Path first = Files.createDirectories(work.resolve("theirs"));
        Path second = Files.createDirectories(work.resolve("ours"));
        String closed = "http://127.0.0.1:" + Ports.next();
        List<DynamicTest> tests = new ArrayList<>();
        try (ServerProcess expecting = ServerProcess.start(etcd, first, List.of("--enable-v2"));
                ServerProcess testing = ServerProcess.start(etcd, second, List.of("--enable-v2"))) {
            CommandLineRun reference = new CommandLineRun("http://" + expecting.endpoint(), programs, false, first);
            CommandLineRun own = new CommandLineRun("http://" + testing.endpoint(), programs, true, second);
            for (String text : Walkthrough.steps("ctl/v2-command-lines.txt")) {
                CommandLine line =
                        CommandLine.parse(text.replace("$CLOSED", closed).replaceFirst("^(~ )?", "$1ETCDCTL_API=2 "));
                String expected = comparable(line, reference.result(line));
                String actual = comparable(line, own.result(line));
                tests.add(DynamicTest.dynamicTest(
                        text, () -> assertThat(actual).as(text).isEqualTo(expected)));
            }
        }
        return tests;
    }

    private static String comparable(CommandLine line, Program result) {
        return line.codeOnly()
                ? "code " + result.exitCode()
                : result.toString()
                        .replaceAll("\"expiration\":\"[-0-9T:.Z]+\"", "EXPIRATION")
                        .replaceAll("(\"ttl\":|TTL: )[0-9]{3,4}", "$1SECONDS");
    }
}
