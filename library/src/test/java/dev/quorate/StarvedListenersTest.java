/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link StarvedListeners} and {@link StarvedHolders}, each in a JVM of its own. */
@Tag("slow")
class StarvedListenersTest {
    @Test
    void subscriptionWorksOrReportsItsEndAfterAFullHeap() throws IOException, InterruptedException {
        run(StarvedListeners.class, "1000000", "0", "64", "1000");
    }

    @Test
    void lockAndCandidateContinueAfterAFullHeap() throws IOException, InterruptedException {
        run(StarvedHolders.class, "0", "600");
    }

    private static void run(Class<?> main, String... freeBytes) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx8m",
                "-XX:+UseSerialGC",
                "-XX:-UseTLAB",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(freeBytes));
        Process program = Conditions.killedAfterLimit(
                new ProcessBuilder(command).redirectErrorStream(true).start());
        assertThat(new String(program.getInputStream().readAllBytes(), UTF_8)).doesNotContain("is silent", "\tat ");
        assertThat(program.waitFor()).isZero();
    }
}
