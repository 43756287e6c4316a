/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;

/** Instances of an embedded cluster start without their peer, each in its own JVM, and get SIGTERM. */
@Tag("slow")
@Timeout(300)
@DisabledOnOs(OS.WINDOWS)
class StartupWaitTest {
    private final List<Process> processes = new ArrayList<>();

    @TempDir
    Path folder;

    @ImportAutoConfiguration(QuorateAutoConfiguration.class)
    static final class Instance {
        public static void main(String[] arguments) {
            if (!arguments[1].equals("without-spring")) {
                SpringApplication.run(Instance.class, "--quorate.url=" + arguments[0], arguments[1]);
                return;
            }
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            Runtime.getRuntime().addShutdownHook(new Thread(done::join, "waits-for-main"));
            try {
                Quorate.open(arguments[0]).close();
            } finally {
                done.complete(true);
            }
        }
    }

    @AfterEach
    void stop() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    private void start(String argument, int peerPort) throws IOException {
        int index = processes.size();
        String url = "file:" + folder.resolve("data" + index) + "?name=a&peer-transport=grpc"
                + "&listen-peer-urls=http://127.0.0.1:0&initial-cluster-token=" + index
                + "&initial-cluster=a=http://localhost:" + peerPort + "," + "b=http://127.0.0.1:" + peerPort;
        processes.add(new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Instance.class.getName(),
                        url,
                        argument)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log" + index).toFile())
                .start());
    }

    private String output(int index) {
        try {
            return new String(Files.readAllBytes(folder.resolve("log" + index)), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void reportsALongWaitAndEndsItAtShutdown() throws IOException, InterruptedException {
        try (ServerSocket silentPeer = new ServerSocket(0, 50, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            for (String argument :
                    List.of("without-spring", "--quorate.start-limit=1h", "--spring.config.import=quorate:shop")) {
                start(argument, silentPeer.getLocalPort());
            }
            for (int i = 0; i < processes.size(); i++) {
                int index = i;
                Process process = processes.get(i);
                Conditions.await(() -> output(index).contains("has waited") || !process.isAlive());
                assertThat(output(i))
                        .contains(
                                "has waited 3 s for an answer from b at http://127.0.0.1:" + silentPeer.getLocalPort());
                process.destroy();
            }
            for (Process process : processes) {
                assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            }
        }
    }
}
