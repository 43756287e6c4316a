/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.api.model.Member;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Processes with the autopilot and the same three seeds, and a client that writes to them. Not thread-safe. */
final class AutopilotCluster implements AutoCloseable {
    static final String REMOVED = "this member was removed from its cluster and stops";

    final List<Instance> seeds = List.of(new Instance("a"), new Instance("b"), new Instance("c"));
    final List<Instance> learners = List.of(new Instance("d"), new Instance("e"));
    final boolean embedded;

    private final Path work;
    private final String transport;
    private final List<ServerProcess> processes = new ArrayList<>();
    private final Set<String> confirmed = ConcurrentHashMap.newKeySet();
    private final Quorate client;
    private final Thread writer;
    private volatile boolean writing = true;

    AutopilotCluster(Path work, String transport, boolean embedded) {
        this.work = work;
        this.transport = transport;
        this.embedded = embedded;
        client = Quorate.open(
                seeds.stream().map(seed -> ServerCommand.url(seed.port)).collect(Collectors.joining(",")));
        writer = new Thread(() -> AutopilotProgram.write(client, "client", () -> writing, confirmed::add), "writer");
    }

    void startWriting() {
        writer.start();
    }

    /** Waits for further writes, and returns all keys that the client and the embedding programs had confirmed. */
    Set<String> awaitWrites() throws IOException {
        Set<String> keys = new HashSet<>(confirmed);
        lines().stream()
                .filter(line -> line.startsWith(AutopilotProgram.CONFIRMED))
                .forEach(line -> keys.add(line.substring(AutopilotProgram.CONFIRMED.length())));
        int before = confirmed.size();
        Conditions.await("further confirmed writes", () -> confirmed.size() > before + 2);
        return keys;
    }

    List<Member> members() {
        return retry(() -> client.services().cluster().memberList(true).join().members());
    }

    /** Removes a member as an operator would. A repeated request finds it gone. */
    void remove(Instance instance) {
        long id = instance.member().id();
        Conditions.retry(
                "the removal of " + instance.name,
                () -> {
                    client.services()
                            .cluster()
                            .memberRemove(id)
                            .handle((list, failure) -> id)
                            .join();
                    return members();
                },
                members -> members.stream().noneMatch(member -> member.id() == id));
    }

    private static <T> T retry(Callable<T> call) {
        List<T> result = new ArrayList<>();
        Conditions.await("an answer of the cluster", () -> {
            try {
                return result.add(call.call());
            } catch (QuorateException | CompletionException election) {
                Conditions.pause(Duration.ofMillis(100));
                return false;
            }
        });
        return result.get(0);
    }

    /** Returns the output of all processes so far. */
    List<String> lines() throws IOException {
        List<String> lines = new ArrayList<>();
        for (ServerProcess process : processes) {
            lines.addAll(process.log());
        }
        return lines;
    }

    /** Returns the last lines of all processes, for the report of a failure. */
    String logs() throws IOException {
        StringBuilder text = new StringBuilder();
        for (ServerProcess process : processes) {
            List<String> lines = process.log().stream()
                    .filter(line -> !line.startsWith(AutopilotProgram.CONFIRMED))
                    .toList();
            text.append("\n\n").append(process.endpoint()).append(":\n");
            text.append(String.join("\n", lines.subList(Math.max(0, lines.size() - 20), lines.size())));
        }
        return text.toString();
    }

    @Override
    public void close() {
        writing = false;
        processes.forEach(ServerProcess::kill);
        client.close();
        Conditions.await("the end of the writer", () -> !writer.isAlive());
    }

    /** A name with its URLs and its data directory. Each start has a log of its own. */
    final class Instance {
        final String name;
        private final String peerUrl = ServerCommand.url(Ports.next());
        private final int port = Ports.next();
        private @Nullable ServerProcess process;

        private Instance(String name) {
            this.name = name;
        }

        Path data() {
            return work.resolve(name);
        }

        Path auditLog() {
            return work.resolve(name + ".audit");
        }

        ServerProcess process() {
            return Objects.requireNonNull(process);
        }

        void spawn(String... flags) throws IOException {
            process = ServerCommand.quorate(work.resolve("start-" + processes.size()))
                    .dataDir(data())
                    .port(port)
                    .member(name, peerUrl)
                    .without("listen-peer-urls")
                    .cluster(seeds.stream()
                            .map(seed -> seed.name + "=" + seed.peerUrl)
                            .collect(Collectors.joining(",")))
                    .flags("--autopilot=true", "--autopilot-remove-after=16s", "--peer-transport=" + transport)
                    .flags("--heartbeat-interval=50", "--audit-log=" + auditLog())
                    .flags(flags)
                    .javaOptions("-XX:TieredStopAtLevel=1")
                    .process(embedded ? AutopilotProgram::replaceServer : server -> {})
                    .spawn();
            processes.add(process);
        }

        /** Like a supervisor, starts again a learner that a loaded machine has kept silent until it was removed. */
        void awaitReady() throws IOException {
            Conditions.retry(
                    "the start of " + name,
                    process()::log,
                    log -> !process().handle().isAlive()
                            || log.stream()
                                    .anyMatch(line -> line.contains(AutopilotProgram.READY) || line.contains(REMOVED)));
            if (hasLogged(REMOVED)) {
                process().kill();
                spawn();
                awaitReady();
            }
            assertThat(hasLogged(AutopilotProgram.READY))
                    .as("%s is ready", name)
                    .isTrue();
        }

        boolean hasLogged(String text) throws IOException {
            return process().log().stream().anyMatch(line -> line.contains(text));
        }

        String metrics() throws IOException {
            try (InputStream page =
                    URI.create(ServerCommand.url(port) + "/metrics").toURL().openStream()) {
                return new String(page.readAllBytes(), StandardCharsets.UTF_8);
            }
        }

        void wipe() throws IOException {
            process().kill();
            Files.move(data(), work.resolve("lost-" + name + "-" + processes.size()));
        }

        Member member() {
            return members().stream()
                    .filter(member -> member.peerUrls().contains(peerUrl))
                    .findFirst()
                    .orElseThrow();
        }

        void assertHolds(Set<String> keys) {
            try (Quorate direct = Quorate.open(ServerCommand.url(port))) {
                Set<String> missing = new HashSet<>(keys);
                missing.removeAll(retry(() -> {
                    try (Stream<Entry> entries = direct.list(AutopilotProgram.PREFIX)) {
                        return entries.map(Entry::key).collect(Collectors.toSet());
                    }
                }));
                assertThat(missing).as("confirmed keys that %s lacks", name).isEmpty();
            }
        }
    }
}
