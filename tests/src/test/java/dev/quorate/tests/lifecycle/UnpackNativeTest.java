/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the step of the build that unpacks the native libraries, with only a JDK, Bash and a few POSIX tools. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class UnpackNativeTest {
    private static final Path SCRIPT =
            Path.of("../dist/src/main/launch/unpack-native").toAbsolutePath();
    private static final String RUN = """
            for tool in bash dirname mkdir mv readlink rm; do
                printf '#!/bin/sh\\nexec %s "$@"\\n' "$(command -v $tool)" > "$1/tools/$tool"
                chmod +x "$1/tools/$tool"
            done
            PATH=$1/tools exec "$0" "$1" x86_64
            """;

    @TempDir
    Path home;

    @BeforeEach
    void install() throws IOException {
        Files.createDirectory(home.resolve("tools"));
        Files.createDirectory(home.resolve("lib"));
        jar("rocksdbjni-1.jar", "librocksdbjni-linux64.so");
        jar("server.jar", "META-INF/native/libnetty_transport_native_epoll_x86_64.so");
    }

    /** The entry contains the name of its jar. */
    private void jar(String name, String entry) throws IOException {
        try (ZipOutputStream out =
                new ZipOutputStream(Files.newOutputStream(home.resolve("lib").resolve(name)))) {
            out.putNextEntry(new ZipEntry(entry));
            out.write(name.getBytes(StandardCharsets.UTF_8));
        }
    }

    private Program unpack() throws IOException, InterruptedException {
        return Program.run(
                List.of("sh", "-c", RUN, SCRIPT.toString(), home.toString()),
                Map.of("JAVA_HOME", System.getProperty("java.home")));
    }

    @Test
    void unpacksEachLibraryUnderTheNameThatItsLoaderExpects() throws IOException, InterruptedException {
        Program result = unpack();

        assertThat(result.exitCode()).as(result.err()).isZero();
        Path folder = home.resolve("lib/native");
        assertThat(folder.resolve("librocksdbjnijni-linux64.so")).hasContent("rocksdbjni-1.jar");
        assertThat(folder.resolve("libnetty_transport_native_epoll_x86_64.so")).hasContent("server.jar");
        assertThat(folder.toFile().list()).hasSize(2);
    }

    @Test
    void failsIfAJarLacksItsLibrary() throws IOException, InterruptedException {
        jar("server.jar", "renamed/libnetty_transport_native_epoll_x86_64.so");

        Program result = unpack();

        assertThat(result.exitCode()).isNotZero();
        assertThat(result.err()).contains("META-INF/native/libnetty_transport_native_epoll_x86_64.so");
    }
}
