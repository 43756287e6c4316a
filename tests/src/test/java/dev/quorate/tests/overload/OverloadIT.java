/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Short form of {@code dev/test/overload}, which sets the properties for longer runs. */
@EnabledOnOs(OS.LINUX) // measures the resident memory
@Tag("alone") // fills the CPU
class OverloadIT {
    @TempDir
    Path work;

    @Test
    void servesWellBehavedClientBesideUnreadWatches() throws IOException, InterruptedException {
        assertThat(OverloadRun.quorate(work, "rocksdb", List.of(step("watches")), 2))
                .as("broken promises")
                .isEmpty();
    }

    @Test
    @Tag("extended")
    void servesWellBehavedClientUnderOverload() throws IOException, InterruptedException {
        assertThat(run(work)).as("broken promises").isEmpty();
    }

    /** Runs the test in the folder that the argument names, and exits with 1 if Quorate has broken a promise. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        List<String> faults = run(Path.of(arguments[0]));
        faults.forEach(fault -> System.out.println("FAILED " + fault));
        System.exit(faults.isEmpty() ? 0 : 1);
    }

    private static List<String> run(Path work) throws IOException, InterruptedException {
        int seconds = Integer.getInteger("quorate.overload.seconds", 20);
        String names = System.getProperty("quorate.overload.loads", "");
        List<OverloadRun.Step> steps = names.isEmpty()
                ? OverloadRun.Step.all()
                : Arrays.stream(names.split(",")).map(OverloadIT::step).toList();
        long etcdBytes = Long.getLong("quorate.overload.etcd", 0) << 20;
        if (etcdBytes > 0) {
            OverloadRun.etcd(work, etcdBytes, steps, seconds);
            return List.of();
        }
        return OverloadRun.quorate(work, System.getProperty("quorate.overload.storage", "rocksdb"), steps, seconds);
    }

    private static OverloadRun.Step step(String name) {
        return OverloadRun.Step.all().stream()
                .filter(step -> step.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown load " + name));
    }
}
