/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.shaded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged client in a JVM that has no option for native access or {@code sun.misc.Unsafe}. */
class PlainJvmClientIT {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    /** Each increase silences the connections that exist. */
    private final AtomicInteger outages = new AtomicInteger();

    /** Has no timeout that the test would reach, so only the loss of its connection can end the put. */
    static final class Application {
        private Application() {}

        public static void main(String[] arguments) throws IOException, InterruptedException {
            CompletableFuture<String> change = new CompletableFuture<>();
            try (Quorate store = Quorate.builder(arguments[0])
                            .trust(Path.of(arguments[1]))
                            .timeLimit(Duration.ofDays(1))
                            .open();
                    Subscription _ = store.watch(
                            "news",
                            changes -> change.complete(changes.getFirst().text()))) {
                try (Hold _ = store.lock("lock")) {
                    store.put("key", "before");
                }
                System.out.println("connected");
                var _ = System.in.read();
                try {
                    store.put("key", "lost");
                } catch (UnknownOutcomeException _) {
                    System.out.println("unknown outcome");
                }
                System.out.println(change.join());
                System.out.println(store.get("key").orElseThrow().text());
            }
        }
    }

    @Test
    void printsNoJvmWarningAndNoticesASilentLink(@TempDir Path folder) throws IOException, InterruptedException {
        Path errors = folder.resolve("errors");
        try (EmbeddedMember member = EmbeddedMember.on(folder.resolve("data"))
                        .settings(Map.of("auto-tls", "true", "unsafe-no-fsync", "true"))
                        .listen("https://127.0.0.1:0")
                        .start();
                ServerSocket relay = new ServerSocket(0, 10, LOOPBACK)) {
            int port = URI.create(member.clientUrls().getFirst()).getPort();
            Thread.startVirtualThread(() -> accept(relay, port));
            ProcessBuilder command = new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    System.getProperty("java.class.path"),
                    Application.class.getName(),
                    "https://127.0.0.1:" + relay.getLocalPort(),
                    folder.resolve("data/fixtures/client/cert.pem").toString());
            command.environment().keySet().removeIf(name -> name.matches(".*JAVA_(TOOL_)?OPTIONS"));
            Process application = command.redirectError(errors.toFile()).start();
            CompletableFuture.delayedExecutor(2, TimeUnit.MINUTES, Runnable::run)
                    .execute(application.toHandle()::destroyForcibly);
            try (BufferedReader output = application.inputReader(UTF_8)) {
                assertThat(output.readLine()).as(Files.readString(errors)).isEqualTo("connected");
                outages.incrementAndGet();
                member.client().put("news", "during");
                application.getOutputStream().close();

                assertThat(output.lines().toList())
                        .as(Files.readString(errors))
                        .containsExactly("unknown outcome", "during", "before");
                assertThat(application.waitFor()).isZero();
            } finally {
                application.destroyForcibly();
            }
        }
        assertThat(Files.readString(errors))
                .doesNotContain("restricted method", "native-access", "Unsafe", "VM warning");
    }

    private void accept(ServerSocket relay, int port) {
        try {
            while (true) {
                Socket client = relay.accept();
                Socket member = new Socket(LOOPBACK, port);
                int before = outages.get();
                Thread.startVirtualThread(() -> forward(client, member, before));
                Thread.startVirtualThread(() -> forward(member, client, before));
            }
        } catch (IOException _) {
            // the test has ended
        }
    }

    private void forward(Socket from, Socket to, int outagesBefore) {
        byte[] buffer = new byte[16_384];
        try (from;
                to) {
            for (int length; (length = from.getInputStream().read(buffer)) > 0; ) {
                if (outages.get() == outagesBefore) {
                    to.getOutputStream().write(buffer, 0, length);
                }
            }
        } catch (IOException _) {
            // one side has closed the connection
        }
    }
}
