/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Instances of the distribution that serve one store in a database. Each keeps its port when it is restarted. */
public final class Instances implements AutoCloseable {
    private final List<ServerCommand> commands;
    private final List<ServerProcess> processes = new ArrayList<>();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private Instances(List<ServerCommand> commands) {
        this.commands = List.copyOf(commands);
    }

    /** Returns the command of an instance with its store in memory. It has no data directory and no peer port. */
    public static ServerCommand command(String databaseUrl, Path folder) {
        Path quorated = TestPrograms.quorate().resolveSibling("../bin/quorated").normalize();
        return ServerCommand.of(quorated, folder)
                .without("listen-peer-urls")
                .without("data-dir")
                .process(builder -> builder.directory(folder.toFile()))
                .flags("--database-url=" + databaseUrl, "--bcrypt-cost=4");
    }

    /** Returns the commands of one instance for each storage engine in a list. */
    public static List<ServerCommand> commands(String databaseUrl, Path work, List<String> engines) {
        List<ServerCommand> commands = new ArrayList<>();
        for (String engine : engines) {
            Path folder = work.resolve("instance" + commands.size());
            ServerCommand command = command(databaseUrl, folder);
            commands.add(
                    engine.equals("memory")
                            ? command
                            : command.dataDir(folder.resolve("data")).flags("--storage=" + engine));
        }
        return commands;
    }

    /** Starts all instances at once, and waits until they are ready. */
    public static Instances start(List<ServerCommand> commands) throws IOException, InterruptedException {
        Instances instances = new Instances(commands);
        boolean ready = false;
        try {
            for (ServerCommand command : commands) {
                instances.processes.add(command.spawn());
            }
            for (ServerProcess process : instances.processes) {
                process.awaitReady();
            }
            ready = true;
            return instances;
        } finally {
            if (!ready) {
                instances.close();
            }
        }
    }

    /** Returns the current process of an instance, counted from 0. */
    public ServerProcess get(int instance) {
        return processes.get(instance);
    }

    /** Returns the client endpoints of all instances. */
    public List<String> endpoints() {
        return processes.stream().map(ServerProcess::endpoint).toList();
    }

    /** Stops an instance if it still runs, starts it again, and waits until it is ready. */
    public void restart(int instance) throws IOException, InterruptedException {
        get(instance).close();
        processes.set(instance, commands.get(instance).start());
    }

    /** Waits until each instance has applied all acknowledged writes. Needs no login, and works during an alarm. */
    public void catchUp() {
        Conditions.retry(
                "a linearizable read on each instance",
                () -> {
                    var reads = IntStream.range(0, processes.size())
                            .mapToObj(i -> send(i, "/readyz/linearizable_read", ""))
                            .toList();
                    return reads.stream().map(CompletableFuture::join).toList();
                },
                responses -> responses.stream().allMatch(response -> response.statusCode() == 200));
    }

    /** Sends a POST request to an instance, or a GET request if the body is empty. */
    public HttpResponse<String> request(int instance, String path, String body) {
        return send(instance, path, body).join();
    }

    private CompletableFuture<HttpResponse<String>> send(int instance, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create(ServerCommand.url(get(instance).port()) + path))
                .timeout(Duration.ofMinutes(1));
        if (!body.isEmpty()) {
            request.POST(HttpRequest.BodyPublishers.ofString(body));
        }
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    @Override
    public void close() {
        processes.forEach(ServerProcess::kill);
    }
}
