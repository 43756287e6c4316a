/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An uncaught exception in a thread ends the process with exit code 1, during normal operation and during shutdown. */
class FailedThreadTest {
    /** Entry point of the child process. It would block forever, or exit with code 0, if the exception were ignored. */
    public static void main(String[] arguments) throws InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler(Main::end);
        Thread failing = new Thread(
                () -> {
                    throw new IllegalStateException("planted");
                },
                "failing");
        if (arguments[0].equals("work")) {
            failing.start();
            Thread.currentThread().join(); // // blocks forever
        }
        Runtime.getRuntime().addShutdownHook(failing);
    }

    @ParameterizedTest
    @ValueSource(strings = {"work", "shutdown"})
    @Tag("slow")
    void exitsWithCodeOne(String when, @TempDir Path work) throws IOException, InterruptedException {
        Path output = work.resolve("output");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        FailedThreadTest.class.getName(),
                        when)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor()).isEqualTo(1);
        } finally {
            process.destroyForcibly();
        }
        assertThat(output).content().contains("a thread has failed", "planted");
    }
}
