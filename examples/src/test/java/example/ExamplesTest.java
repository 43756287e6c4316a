/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs each program in a JVM of its own, which must end by itself. */
class ExamplesTest {
    @TempDir
    Path directory;

    @Test
    void configurationView() throws Exception {
        assertEquals(
                List.of("at the start: db1:5432", "after the move: db2:6432", "the first snapshot still has: db1:5432"),
                run(ConfigurationView.class));
    }

    private List<String> run(Class<?> program) throws Exception {
        Path output = directory.resolve("output");
        Path errors = directory.resolve("errors");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process process = new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), program.getName())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
        try {
            boolean ended = process.waitFor(2, TimeUnit.MINUTES);
            assertTrue(ended && process.exitValue() == 0, Files.readString(output) + Files.readString(errors));
            return Files.readAllLines(output);
        } finally {
            process.destroyForcibly();
        }
    }
}
