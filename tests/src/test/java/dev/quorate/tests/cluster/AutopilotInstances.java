/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.quorate.QuorateException;
import dev.quorate.api.model.Member;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Base of the tests with instances of the autopilot in one JVM. It collects their log, and closes them. */
abstract class AutopilotInstances {
    static final String OFF = "autopilot=false";
    static final List<String> SEEDS = List.of("a", "b", "c");

    private final Map<String, Integer> ports = new HashMap<>();
    private final Queue<EmbeddedMember> started = new ConcurrentLinkedQueue<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> new Thread(task, "start"));
    private final Queue<String> log = new ConcurrentLinkedQueue<>();
    private final List<Logger> loggers = Stream.of(
                    "dev.quorate.server.feature.autopilot",
                    "dev.quorate.server.feature.backup",
                    RecoverFiles.class.getName())
            .map(name -> (Logger) LoggerFactory.getLogger(name))
            .toList();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            log.add(event.getFormattedMessage() + event.getKeyValuePairs());
        }
    };
    final Map<String, String> common = new HashMap<>(
            Map.of("autopilot", "true", "heartbeat-interval", "30", "election-timeout", "300", "storage", "bbolt"));
    List<String> seeds = SEEDS;
    String scheme = "http";

    @TempDir
    Path work;

    @BeforeEach
    void listen() {
        appender.start();
        for (Logger logger : loggers) {
            logger.setLevel(Level.INFO);
            logger.addAppender(appender);
        }
    }

    @AfterEach
    void close() throws InterruptedException {
        threads.shutdownNow();
        assertThat(threads.awaitTermination(2, TimeUnit.MINUTES)).isTrue();
        started.forEach(EmbeddedMember::close);
        for (Logger logger : loggers) {
            logger.detachAppender(appender);
            logger.setLevel(null);
        }
    }

    String url(String name) {
        return scheme + "://127.0.0.1:" + ports.computeIfAbsent(name, any -> Ports.next());
    }

    void changeAllPorts() {
        ports.clear();
    }

    String initialCluster() {
        return seeds.stream().map(name -> name + "=" + url(name)).collect(Collectors.joining(","));
    }

    Map<String, String> settings(String name, String... changes) {
        Map<String, String> settings = new HashMap<>(common);
        settings.putAll(
                Map.of("name", name, "initial-cluster", initialCluster(), "initial-advertise-peer-urls", url(name)));
        settings.put("listen-peer-urls", url(name));
        for (String change : changes) {
            String[] pair = change.split("=", 2);
            settings.put(pair[0], pair[1]);
        }
        return settings;
    }

    EmbeddedMember.Builder instance(String name, String... changes) {
        return instance(work.resolve(name), name, changes);
    }

    EmbeddedMember.Builder instance(Path data, String name, String... changes) {
        return EmbeddedMember.on(data).memoryBytes(64 << 20).settings(settings(name, changes));
    }

    Future<EmbeddedMember> start(String name, String... changes) {
        EmbeddedMember.Builder builder = instance(name, changes);
        Callable<EmbeddedMember> start = () -> keep(builder.start());
        return threads.submit(start);
    }

    EmbeddedMember keep(EmbeddedMember member) {
        started.add(member);
        return member;
    }

    Map<String, EmbeddedMember> startAll(List<String> names, String... changes) throws Exception {
        Map<String, Future<EmbeddedMember>> starts = new HashMap<>();
        names.forEach(name -> starts.put(name, start(name, changes)));
        Map<String, EmbeddedMember> members = new HashMap<>();
        for (Map.Entry<String, Future<EmbeddedMember>> start : starts.entrySet()) {
            members.put(start.getKey(), start.getValue().get());
        }
        return members;
    }

    boolean hasLogged(String text) {
        return log.stream().anyMatch(line -> line.contains(text));
    }

    void awaitLog(String text) {
        Conditions.await("the message " + text, () -> hasLogged(text));
    }

    /** Repeats a call that an election has failed. */
    static void confirm(Conditions.Attempt<Object> call) {
        Conditions.await("a confirmed call", () -> {
            try {
                call.run();
                return true;
            } catch (QuorateException election) {
                return false;
            }
        });
    }

    static List<String> names(EmbeddedMember member, boolean learners) {
        return member.cluster().memberList(false).join().members().stream()
                .filter(one -> one.learner() == learners)
                .map(Member::name)
                .sorted()
                .toList();
    }

    static void save(EmbeddedMember member, Path file) throws IOException {
        try (var snapshot = member.maintenance().snapshot().join();
                OutputStream out = Files.newOutputStream(file)) {
            for (var chunk = snapshot.next(); chunk != null; chunk = snapshot.next()) {
                out.write(chunk.blob().toArray());
            }
        }
    }
}
