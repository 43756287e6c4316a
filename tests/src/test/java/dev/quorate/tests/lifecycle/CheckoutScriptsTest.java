/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code ./quorated} and {@code ./quoratectl} of a checkout, with a fake Maven that runs the file "during". */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class CheckoutScriptsTest {
    private static final String MAVEN = """
            #!/bin/sh
            set -e
            echo "$*" >> builds
            rm -f dist/target/assembled
            mkdir -p dist/target/quorate/bin
            for name in quorated quoratectl; do
              printf '#!/bin/sh\\n[ ! -e /dev/fd/9 ] && echo %s\\n' $name > dist/target/quorate/bin/$name
              chmod +x dist/target/quorate/bin/$name
            done
            . ./during
            touch dist/target/assembled
            """;

    @TempDir
    Path work;

    @BeforeEach
    void install() throws IOException, InterruptedException {
        Files.writeString(Files.createDirectory(work.resolve("tools")).resolve("mvn"), MAVEN);
        Path top = Path.of("..").toAbsolutePath();
        run("cp '" + top + "'/quorate{d,ctl} .; chmod +x tools/mvn; touch during; touch -t 200101010000 pom.xml");
    }

    private List<String> run(String commands) throws IOException, InterruptedException {
        Program result = Program.run(
                List.of("bash", "-ec", "cd \"$1\"; PATH=$1/tools:$PATH; " + commands, "bash", work.toString()));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out().lines().toList();
    }

    /** Returns commands that leave only the basic programs and {@code more} on the PATH. */
    private static String onlyTools(String more) {
        return "for tool in bash dirname readlink find mkdir touch rm chmod grep sleep tee " + more
                + "; do ln -s \"$(command -v $tool)\" tools; done; PATH=$1/tools; ";
    }

    private List<String> builds() throws IOException {
        return Files.readAllLines(work.resolve("builds"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"flock", "perl"})
    void waitsForTheBuildOfAnotherCommand(String locker) throws IOException, InterruptedException {
        Files.writeString(work.resolve("during"), "touch began; until grep -qs waiting second; do sleep 0.05; done");

        List<String> started = run(onlyTools(locker)
                + "./quorated & until [ -e began ]; do sleep 0.05; done; ./quoratectl 2> second; wait $!");

        assertThat(started).containsExactlyInAnyOrder("quorated", "quoratectl");
        assertThat(builds()).singleElement().asString().contains("-Darchives=later");
    }

    @Test
    void buildsAgainAfterAKilledBuild() throws IOException, InterruptedException {
        assertThat(
                        run(
                                "echo 'kill -KILL $$' > during; ./quorated || echo failed; : > during; ./quoratectl; ./quorated"))
                .containsExactly("failed", "quoratectl", "quorated");
        assertThat(builds()).hasSize(2);
    }

    @Test
    void showsTheErrorOutputThatMaven4LogsAsAWarningAndKeepsTheWholeLog() throws IOException, InterruptedException {
        Files.writeString(
                work.resolve("during"),
                "echo '[WARNING] other'; echo '[WARNING] [stderr] duplicate entry: LICENSE'; echo '[ERROR] goal'; exit 1");

        assertThat(String.join("\n", run("./quorated 2>&1 || echo not started")))
                .contains("duplicate entry: LICENSE", "[ERROR] goal", "target/build.log")
                .doesNotContain("[WARNING] other")
                .endsWith("not started");
        assertThat(work.resolve("target/build.log")).content().contains("[WARNING] other");
    }

    private static String failure(String error) {
        return "printf '[ERROR] %s\\n' 'BUILD FAILURE' 'Failed to execute goal: " + error + "' '[Help 1]'; exit 1";
    }

    @Test
    void rejectsAnOldJavaWithOneLine() throws IOException, InterruptedException {
        Files.writeString(work.resolve("during"), failure("Quorate needs JDK 25 or later, but Maven runs on 24.0.2"));

        assertThat(run("./quoratectl 2>&1 || echo \"status $?\""))
                .satisfiesExactly(
                        line -> assertThat(line).startsWith("quorated: building"),
                        line -> assertThat(line).startsWith("quorated: Quorate needs JDK 25 or later"),
                        line -> assertThat(line).isEqualTo("status 1"));
    }

    @Test
    void usesTheWrapperInPlaceOfAnOldMaven() throws IOException, InterruptedException {
        Files.move(work.resolve("tools/mvn"), work.resolve("mvnw"));
        Files.writeString(
                work.resolve("tools/mvn"),
                "#!/bin/sh\n" + failure("Quorate needs Maven 3.10 or later, but this is 3.8.7"));

        assertThat(run("chmod +x tools/mvn; ./quorated")).containsExactly("quorated");
        assertThat(builds()).hasSize(1);
    }

    @Test
    void usesTheWrapperWithoutMaven() throws IOException, InterruptedException {
        assertThat(run("mv tools/mvn mvnw; " + onlyTools("") + "./quorated")).containsExactly("quorated");
        assertThat(builds()).hasSize(1);
    }

    @Test
    void buildsAgainAfterAChangeDuringTheBuild() throws IOException, InterruptedException {
        Files.writeString(work.resolve("during"), "until [ pom.xml -nt target/build-began ]; do touch pom.xml; done");

        run("./quorated; : > during; ./quoratectl; ./quorated");

        assertThat(builds()).hasSize(2);
    }
}
