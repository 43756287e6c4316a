/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Uses new JVMs, where no other test has started a thread or loaded a class. */
class FootprintTest {
    @TempDir
    Path work;

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX) // lists open files and ports
    void leavesNothingBehindAfter500ParallelTests() throws IOException, InterruptedException {
        assertThat(Launch.program(Many.class, work, jar -> true).lines())
                .contains("passed: 500", "threads: []", "open: []");
        assertThat(work.resolve("tmp")).isEmptyDirectory();
    }

    @Test
    @Tag("slow")
    void needsNeitherJunitNorNettyWithoutAnEndpoint() throws IOException, InterruptedException {
        Predicate<String> notJunit =
                jar -> !Path.of(jar).getFileName().toString().startsWith("junit-");
        assertThat(Launch.program(Plain.class, work, notJunit, "-verbose:class").lines())
                .contains("open: []")
                .anyMatch(line -> line.contains(MemoryPeers.class.getName()))
                .filteredOn(line -> line.matches(".*(io\\.netty|io\\.grpc|org\\.junit)\\..*"))
                .isEmpty();
    }

    static final class Plain {
        public static void main(String[] arguments) {
            try (TestCluster cluster = TestCluster.start(3)) {
                cluster.client(options -> options.timeLimit(Waits.LIMIT)).get("key");
                System.out.println("open: " + Descriptors.ports());
            }
        }
    }

    @QuorateTest
    static class Many {
        /** The JDK starts these when they are first needed, and keeps them. */
        private static final String OF_THE_JDK = "CompletableFutureDelayScheduler|ForkJoinPool\\.commonPool.*";

        @RepeatedTest(480)
        void store(Quorate store) throws InterruptedException {
            leaveOpen(store);
        }

        @RepeatedTest(10)
        void endpoint(Quorate store, @Endpoint URI endpoint) throws IOException, InterruptedException {
            new Socket(endpoint.getHost(), endpoint.getPort()).close();
            assertThat(Descriptors.ports().isEmpty())
                    .as("no open port is visible")
                    .isEqualTo(Files.notExists(Descriptors.SELF));
            leaveOpen(store);
        }

        @RepeatedTest(10)
        void cluster(@Members(3) TestCluster cluster) {
            cluster.client(options -> options.timeLimit(Waits.LIMIT)).view("");
            cluster.isolate(cluster.awaitLeader());
        }

        private static void leaveOpen(Quorate store) throws InterruptedException {
            assertThat(store.put("key", "")).isEqualTo(2);
            store.view("", changes -> {});
            store.lock("lock");
            store.lead("leader", "", hold -> new CountDownLatch(1).await());
        }

        public static void main(String[] arguments) {
            Set<Thread> before = Thread.getAllStackTraces().keySet();
            var summary = Launch.tests(
                    Many.class,
                    Map.of(
                            "junit.jupiter.execution.parallel.enabled", "true",
                            "junit.jupiter.execution.parallel.mode.default", "concurrent",
                            "junit.jupiter.execution.parallel.config.strategy", "fixed",
                            "junit.jupiter.execution.parallel.config.fixed.parallelism", "8",
                            "junit.jupiter.execution.parallel.config.fixed.max-pool-size", "8"));
            summary.getFailures().forEach(failure -> failure.getException().printStackTrace());
            System.out.println("passed: " + summary.getTestsSucceededCount());
            System.out.println("open: "
                    + Stream.concat(Descriptors.ports().stream(), Descriptors.temporaryFiles())
                            .toList());
            Supplier<List<String>> threads = () -> Thread.getAllStackTraces().keySet().stream()
                    .filter(thread ->
                            !before.contains(thread) && !thread.getName().matches(OF_THE_JDK))
                    .map(Thread::getName)
                    .toList();
            try {
                Waits.until(
                        "the end of idle threads",
                        () -> Optional.of(threads.get()).filter(List::isEmpty));
            } finally {
                System.out.println("threads: " + threads.get());
            }
        }
    }

    /** The open files and ports of this process. The lists are empty on systems other than Linux. */
    private static final class Descriptors {
        private static final Path SELF = Path.of("/proc/self");

        static Stream<String> temporaryFiles() {
            return all().stream().filter(target -> target.startsWith(System.getProperty("java.io.tmpdir")));
        }

        static List<String> ports() {
            List<String> own = all();
            return Stream.of("net/tcp", "net/tcp6")
                    .map(SELF::resolve)
                    .filter(Files::exists)
                    .flatMap(table -> read(table).stream().skip(1))
                    .filter(row -> own.contains("socket:[" + row.strip().split(" +")[9] + "]"))
                    .toList();
        }

        private static List<String> read(Path table) {
            try {
                return Files.readAllLines(table);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private static List<String> all() {
            File[] links = SELF.resolve("fd").toFile().listFiles();
            return links == null
                    ? List.of()
                    : Stream.of(links).flatMap(Descriptors::target).toList();
        }

        private static Stream<String> target(File link) {
            try {
                return Stream.of(Files.readSymbolicLink(link.toPath()).toString());
            } catch (IOException closedMeanwhile) {
                return Stream.empty();
            }
        }
    }
}
