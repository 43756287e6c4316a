/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Builds an empty module with the project's parent POM, and reads the version in its manifest. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class JarVersionTest {
    private static final String MODULE = """
            mkdir module; cp -R "$2"/{pom.xml,.mvn,.gitignore,LICENSE} .
            { sed '/<properties>/,$d' "$2/library/pom.xml"
              echo '<properties><module.name>a</module.name></properties><build><finalName>a</finalName></build></project>'
            } > module/pom.xml
            git init -q; git add .; git -c user.name=a -c user.email=a@example.org commit -qm first
            git rev-parse --short=8 HEAD
            """;

    @TempDir
    Path work;

    @Test
    void followsTheCommitAndKeepsAnUnchangedJar() throws IOException, InterruptedException {
        TestPrograms.skipWithout("git");
        String commit = "+20200102010405." + run(MODULE).strip();
        Path jar = work.resolve("module/target/a.jar");

        assertThat(versionAfter(":", jar)).endsWith(commit);
        FileTime written = Files.getLastModifiedTime(jar);
        assertThat(versionAfter(":", jar)).endsWith(commit);
        assertThat(Files.getLastModifiedTime(jar)).isEqualTo(written);

        assertThat(versionAfter("touch new", jar)).endsWith(commit + ".dirty");
        String unpack = "mkdir unpacked; git archive HEAD | tar -x -C unpacked; cd unpacked";
        assertThat(versionAfter(unpack, work.resolve("unpacked/module/target/a.jar")))
                .endsWith("+unknown");
    }

    private String versionAfter(String commands, Path jar) throws IOException, InterruptedException {
        run(commands + "; mvn -B -q -o -Dquick \"-Dmaven.repo.local=$3\" -f module package >&2");
        try (JarFile file = new JarFile(jar.toFile())) {
            return file.getManifest().getMainAttributes().getValue("Implementation-Version");
        }
    }

    private String run(String commands) throws IOException, InterruptedException {
        String prelude = """
                cd "$1"; unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE MAVEN_BASEDIR
                export GIT_CONFIG_GLOBAL=/dev/null GIT_COMMITTER_DATE='2020-01-02T03:04:05+02:00' TZ=JST-9
                """;
        Program result = Program.run(List.of(
                "bash",
                "-ec",
                prelude + commands,
                "bash",
                work.toString(),
                Path.of("..").toAbsolutePath().toString(),
                System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository")));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }
}
