/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The memory of {@code du} and {@code export} with a real etcd, whose pages have no limit in bytes. */
@Tag("extended")
class DuIT {
    @TempDir
    Path work;

    private static String entries(String prefix, int count, String value) {
        return IntStream.range(1000, 1000 + count)
                .mapToObj(i -> "{\"key\":\"" + prefix + i + "\",\"value\":\"" + value + "\"}\n")
                .collect(Collectors.joining());
    }

    @Test
    void readsLargeValuesAfterSmallOnesWithASmallHeap() throws IOException, InterruptedException {
        try (ServerProcess etcd = ServerProcess.start(TestPrograms.etcdProgramOrSkip("etcd"), work, List.of())) {
            InProcessCtl ctl = new InProcessCtl(etcd.endpoint());
            assertThat(ctl.run("import", entries("a/", 200, "")).exitCode()).isZero();
            for (String prefix : List.of("b/1", "b/2", "b/3", "b/4")) {
                assertThat(ctl.run("import", entries(prefix, 25, "x".repeat(999_993)))
                                .exitCode())
                        .isZero();
            }
            String program =
                    TestPrograms.quorate().resolveSibling("../bin/quoratectl").toString();

            Program du = Program.run(
                    List.of(program, "du", "-w", "json", "--endpoints", etcd.endpoint(), "--command-timeout=60s"),
                    Map.of("QUORATE_JAVA_OPTS", "-Xmx96m"));

            assertThat(du.out())
                    .as(du.err())
                    .contains("[{\"prefix\":\"b/\",\"keys\":100,\"bytes\":100000000},"
                            + "{\"prefix\":\"a/\",\"keys\":200,\"bytes\":1200}]");

            Program export = Program.run(
                    List.of(
                            "sh",
                            "-c",
                            "\"$0\" export --endpoints \"$1\" --command-timeout=60s | wc -l",
                            program,
                            etcd.endpoint()),
                    Map.of("QUORATE_JAVA_OPTS", "-Xmx96m"));

            assertThat(export.out().strip()).as(export.err()).isEqualTo("300");
        }
    }
}
