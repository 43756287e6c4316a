/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.StringValue;
import dev.quorate.Quorate;
import dev.quorate.server.embed.EmbeddedMember;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Spring example with an H2 database and a gRPC server of its own. dev/release/outside adds these files to it. */
@Timeout(900)
class HostIT {
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    @TempDir
    Path folder;

    @Test
    void followsItsConfigurationBesideItsOwnH2AndGrpc() throws Exception {
        try (EmbeddedMember member = EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
                Quorate store = Quorate.builder(member.services()).timeLimit(PATIENCE).open()) {
            store.put("config/host/greeting", "hello");
            Process application = start(member.clientUrls().get(0));
            try {
                Matcher listening = awaitGrpc(application);
                assertEquals("the plain Netty", listening.group(1));
                greetBeforeAndAfterAChange(store, Integer.parseInt(listening.group(2)));
                application.destroy();
                application.waitFor();
            } finally {
                application.destroyForcibly().waitFor();
                System.out.println(output());
            }
        }
        assertTrue(output().contains("H2 " + System.getProperty("expected.h2") + " has shut down with: hello Ada, welcome Ada"));
        assertFalse(output().contains("java.lang.NoSuch"));
    }

    private static void greetBeforeAndAfterAChange(Quorate store, int port) throws InterruptedException {
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
        try {
            assertEquals("hello Ada", greet(channel));
            store.put("config/host/greeting", "welcome");
            while (!greet(channel).equals("welcome Ada")) {
                Thread.sleep(200);
            }
        } finally {
            channel.shutdownNow();
        }
    }

    private static String greet(ManagedChannel channel) {
        return ClientCalls.blockingUnaryCall(channel, Greetings.GREET, CallOptions.DEFAULT, StringValue.of("Ada"))
                .getValue();
    }

    private Process start(String url) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-jar",
                        Path.of("target", "application.jar").toAbsolutePath().toString(),
                        "--spring.profiles.active=host",
                        "--spring.main.web-application-type=none",
                        "--spring.config.import=quorate:config/host",
                        "--spring.grpc.server.enabled=true",
                        "--spring.grpc.server.address=127.0.0.1",
                        "--spring.grpc.server.port=0",
                        "--quorate.url=" + url,
                        "--quorate.time-limit=" + PATIENCE)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("QUORATE_"));
        return builder.start();
    }

    /** Waits until the application has started, and returns the transport and the port of its server. */
    private Matcher awaitGrpc(Process application) throws Exception {
        while (!output().contains("Started Application")) {
            assertTrue(application.isAlive(), "the application has ended");
            Thread.sleep(200);
        }
        Matcher listening = Pattern.compile("gRPC listens on (.*), port (\\d+)").matcher(output());
        assertTrue(listening.find(), "no gRPC server has started");
        return listening;
    }

    private String output() throws Exception {
        return new String(Files.readAllBytes(folder.resolve("output")), StandardCharsets.UTF_8);
    }
}
