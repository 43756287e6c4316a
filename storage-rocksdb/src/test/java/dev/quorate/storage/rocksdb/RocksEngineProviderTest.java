/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.storage.StorageException;
import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RocksEngineProviderTest {
    @Test
    void namesTheOptionAtEachAttemptIfTheJvmDeniesNativeAccess(@TempDir Path directory)
            throws IOException, InterruptedException {
        Process jvm = Conditions.killedAfterLimit(new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--illegal-native-access=deny",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Opener.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .start());
        String output = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(jvm.waitFor()).as(output).isZero();
        assertThat(output.lines().filter(line -> line.contains("--enable-native-access=ALL-UNNAMED")))
                .as(output)
                .hasSize(2);
        assertThat(output).doesNotContain("noexec");
    }

    /** Tries twice to open a store in a directory, and prints each failure. */
    static final class Opener {
        private Opener() {}

        public static void main(String[] arguments) {
            for (int attempt = 0; attempt < 2; attempt++) {
                try {
                    new RocksEngineProvider()
                            .open(Path.of(arguments[0]), List.of())
                            .close();
                } catch (StorageException e) {
                    System.out.println(e.getMessage());
                }
            }
        }
    }
}
