/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs programs that were compiled against earlier releases on the current classes. Their sources lie beside the jars.
 */
@Tag("slow")
class ReleasedProgramsTest {
    private static final Path PROGRAMS =
            Path.of("src/test/resources/dev/quorate/tests/rules").toAbsolutePath();
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    @TempDir
    Path work;

    @Test
    void runsTheExampleOfTheReadme() throws IOException, InterruptedException {
        assertThat(run("356a60b", "Readme")).containsExactly("hello");
    }

    @Test
    void runsAProgramWithItsOwnConfigurationAndTransport() throws IOException, InterruptedException {
        assertThat(run("356a60b", "Configured"))
                .containsExactly(
                        "own transport, requests up to 1572864",
                        "http://127.0.0.1:PORT",
                        "own transport closed",
                        "own transport, requests up to 1000",
                        "https://127.0.0.1:PORT",
                        "too large",
                        "own transport closed",
                        "hash matches: true");
    }

    @Test
    void runsAProgramThatUsesTheLibrary() throws IOException, InterruptedException {
        assertThat(run("b6703ab8", "Recipes"))
                .containsExactly("true", "blue!", "true", "[app/color, app/size]", "color", "up", "true");
    }

    @Test
    void runsAProgramThatCoordinatesInstances() throws IOException, InterruptedException {
        assertThat(run("8d32645e", "Coordination")).containsExactly("token", "true", "nodes/a", "a", "PT5M");
    }

    @Test
    void runsAProgramThatReadsProblems() throws IOException, InterruptedException {
        assertThat(run("a62ea136", "Problems")).containsExactly("backup.directory", "true", "true", "backup.db");
    }

    @Test
    void runsAProgramThatUsesTtlsAndQuotas() throws IOException, InterruptedException {
        assertThat(run("977eb027", "Expiring"))
                .containsExactly("true", "false", "true", "true", "true", "PT5S", "details");
    }

    @Test
    void runsAProgramThatReopensItsStore() throws IOException, InterruptedException {
        assertThat(run("356672da", "Reopened")).containsExactly("true", "true", "true", "false", "true", "false");
    }

    @Test
    void runsAProgramThatWritesExactlyOnce() throws IOException, InterruptedException {
        assertThat(run("2c91089e", "Receipts")).containsExactly("true 2", "false 3", "true 2", "first", "first");
    }

    @Test
    void runsAProgramThatSavesASnapshot() throws IOException, InterruptedException {
        assertThat(run("de8af5d0", "LastCopy")).containsExactly("true", "exists", "FAILED_PRECONDITION");
    }

    @Test
    void runsAProgramThatPlansALiveCopy() throws IOException, InterruptedException {
        assertThat(run("f3462bc8", "OpenCopy")).containsExactly("rejected", "1 [checking]");
    }

    @Test
    void compilesTheirSources() {
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler()
                .run(
                        null,
                        messages,
                        messages,
                        "-proc:none",
                        "-cp",
                        CLASS_PATH,
                        "-d",
                        work.toString(),
                        PROGRAMS.resolve("Readme.java").toString(),
                        PROGRAMS.resolve("Configured.java").toString(),
                        PROGRAMS.resolve("Recipes.java").toString(),
                        PROGRAMS.resolve("Coordination.java").toString(),
                        PROGRAMS.resolve("Problems.java").toString(),
                        PROGRAMS.resolve("Expiring.java").toString(),
                        PROGRAMS.resolve("Reopened.java").toString(),
                        PROGRAMS.resolve("Receipts.java").toString(),
                        PROGRAMS.resolve("LastCopy.java").toString(),
                        PROGRAMS.resolve("OpenCopy.java").toString());
        assertThat(status).as(messages.toString(StandardCharsets.UTF_8)).isZero();
    }

    private List<String> run(String commit, String main) throws IOException, InterruptedException {
        Program program = Program.run(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                "-cp",
                PROGRAMS.resolve("programs-" + commit + ".jar") + File.pathSeparator + CLASS_PATH,
                main,
                work.toString()));
        assertThat(program.exitCode()).as(program.err()).isZero();
        return program.out().lines().toList();
    }
}
