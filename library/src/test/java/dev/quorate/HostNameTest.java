/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(20)
class HostNameTest {
    private static final Duration LONG = Duration.ofDays(1);

    private final CompletableFuture<String> answer = new CompletableFuture<>();

    @TempDir
    Path folder;

    @AfterEach
    void endTheLookup() {
        answer.complete("late");
    }

    private String withoutKernelFile(Callable<String> lookup, Duration wait) {
        return HostName.find(folder.resolve("missing"), lookup, wait);
    }

    @Test
    void prefersTheNameOfTheKernel() throws IOException {
        Path file = Files.writeString(folder.resolve("hostname"), "billing-0\n");
        assertThat(HostName.find(file, () -> "other", LONG)).isEqualTo("billing-0");
    }

    @Test
    void looksTheNameUpOnOtherSystems() {
        assertThat(withoutKernelFile(() -> "laptop", LONG)).isEqualTo("laptop");
    }

    @Test
    void givesUpOnASilentNameServer() {
        assertThat(withoutKernelFile(answer::get, Duration.ofMillis(1))).isEqualTo("unknown-host");
    }

    @Test
    void toleratesANameThatDoesNotResolve() {
        answer.completeExceptionally(new UnknownHostException("laptop"));
        assertThat(withoutKernelFile(answer::get, LONG)).isEqualTo("unknown-host");
    }

    @Test
    void keepsAnInterrupt() {
        Thread.currentThread().interrupt();
        String name = withoutKernelFile(answer::get, LONG);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(name).isEqualTo("unknown-host");
    }
}
