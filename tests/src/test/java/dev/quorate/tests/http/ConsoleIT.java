/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whether the programs of the distribution serve the console. The tests of checks/console use it in a browser. */
class ConsoleIT {
    private static final String SERVING = "serving the console";

    @TempDir
    Path work;

    private static HttpResponse<String> get(ServerProcess server, String path)
            throws IOException, InterruptedException {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.NORMAL)
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create(ServerCommand.url(server.port()) + path))
                                .timeout(Duration.ofMinutes(2))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private ServerCommand underTheNameOfEtcd() {
        return ServerCommand.of(TestPrograms.quorate(), work);
    }

    @Test
    void isOnByDefaultAndItsAddressIsPrinted() throws IOException, InterruptedException {
        Path quorated = TestPrograms.quorate().resolveSibling("../bin/quorated").normalize();
        try (ServerProcess server = ServerCommand.of(quorated, work)
                .process(builder -> builder.environment().put("QUORATE_FIRST_STEPS", "true"))
                .start()) {
            String address = ServerCommand.url(server.port()) + "/console/";
            server.awaitLine("Open the console:  " + address);

            assertThat(server.log()).anyMatch(line -> line.contains(SERVING) && line.contains(address));
            assertThat(get(server, "/console").body()).contains("<title>");
            assertThat(get(server, "/console/uplot.js").body()).contains("uPlot as default");
        }
    }

    @Test
    void theFirstStepsHaveACommandThatRunsAsPrinted() throws IOException, InterruptedException {
        Path bin = TestPrograms.quorate().resolveSibling("../bin").normalize();
        Path link = Files.createSymbolicLink(work.resolve("my programs"), bin.toAbsolutePath());
        try (ServerProcess server = ServerCommand.of(link.resolve("quorated"), work)
                .process(builder -> builder.environment().put("QUORATE_FIRST_STEPS", "true"))
                .start()) {
            server.awaitLine("Stop the server with Ctrl-C.");
            String command = server.log().stream()
                    .filter(line -> line.startsWith("Put a key:"))
                    .findFirst()
                    .orElseThrow()
                    .substring("Put a key:".length());

            assertThat(command).contains("my programs/quoratectl");
            assertThat(Program.run(List.of("sh", "-c", command)).out()).isEqualTo("OK\n");
        }
    }

    @Test
    void isOffUnderTheNameOfEtcd() throws IOException, InterruptedException {
        try (ServerProcess server = underTheNameOfEtcd().start()) {
            assertThat(get(server, "/console/").body()).isEqualTo("404 page not found\n");
            assertThat(server.log()).noneMatch(line -> line.contains(SERVING));
        }
    }

    @Test
    void namesTheMissingGateway() throws IOException, InterruptedException {
        try (ServerProcess server = underTheNameOfEtcd()
                .flags("--enable-console", "--enable-grpc-gateway=false")
                .start()) {
            HttpResponse<String> response = get(server, "/console");

            assertThat(response.statusCode()).isEqualTo(404);
            assertThat(response.body()).contains("--enable-grpc-gateway");
            assertThat(server.log()).noneMatch(line -> line.contains(SERVING));
        }
    }
}
