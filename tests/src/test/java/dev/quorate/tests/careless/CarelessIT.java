/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.careless;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.tests.careless.Application.Write;
import dev.quorate.tests.harness.Disk;
import dev.quorate.tests.harness.FileTrees;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Lets an application commit one {@link Fault} after another while it writes under a lock. After each, its store must
 * work again in the same process, have every acknowledged write, and show no two writers. A life of the application has
 * each of its faults once. For longer runs use {@code dev/test/careless}.
 */
@EnabledOnOs(OS.LINUX)
@Tag("alone") // the garbage collector of a full heap fills the CPU
class CarelessIT {
    private static final long SECONDS = Long.getLong("quorate.careless.seconds", 0);

    enum Store {
        BBOLT,
        H2,
        ROCKSDB,
        POSTGRES,
        REMOTE
    }

    enum Fault {
        /** Copies its own folder, and is then started a second time. */
        COPY_AND_SECOND_START,
        FULL_HEAP,
        FULL_DISK,
        NO_DESCRIPTORS
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    static List<Store> stores() {
        return chosen(Store.values(), "quorate.careless.store");
    }

    private static <T extends Enum<T>> List<T> chosen(T[] all, String property) {
        String only = System.getProperty(property, "");
        return Stream.of(all)
                .filter(each -> only.isEmpty() || each.name().equalsIgnoreCase(only))
                .toList();
    }

    /** A short run has all faults only on the default engine. */
    @ParameterizedTest
    @MethodSource("stores")
    void storeSurvivesItsApplication(Store store) throws IOException, InterruptedException {
        boolean all = SECONDS > 0 || store == Store.H2;
        live(store, all ? chosen(Fault.values(), "quorate.careless.fault") : List.of(Fault.COPY_AND_SECOND_START));
    }

    @ParameterizedTest
    @Tag("extended")
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "H2")
    void otherStoreSurvivesAllFaults(Store store) throws IOException, InterruptedException {
        live(store, List.of(Fault.values()));
    }

    private void live(Store store, List<Fault> faults) throws IOException, InterruptedException {
        Random draws = new Random(TestSeed.VALUE * Store.values().length + store.ordinal());
        long end = System.nanoTime() + Duration.ofSeconds(SECONDS).toNanos() / stores().size();
        int lives = 0;
        do {
            Path folder = Files.createDirectories(work.resolve("life-" + lives++));
            try (Disk disk = new Disk(folder.resolve("volume"));
                    ServerProcess server = store == Store.REMOTE
                            ? ServerCommand.quorate(folder).start()
                            : null) {
                assumeTrue(disk.isMounted(), "needs root or user namespaces, to mount a tmpfs");
                Life life = new Life(store, folder, disk, new Random(draws.nextLong()));
                if (server != null) {
                    life.run(faults, ServerCommand.url(server.port()));
                } else {
                    life.run(
                            faults,
                            store == Store.POSTGRES
                                    ? TestPostgres.shared().createDatabase().url()
                                    : "");
                }
            }
            FileTrees.delete(folder);
        } while (System.nanoTime() - end < 0);
    }

    /** One store, from its creation to a last start after its application was stopped or killed. */
    private static final class Life {
        private final Store store;
        private final Path folder;
        private final Path data;
        private final Disk disk;
        private final Random random;
        private final String collector;
        private final List<Application> applications = new ArrayList<>();
        private String shared = "";

        Life(Store store, Path folder, Disk disk, Random random) {
            this.store = store;
            this.folder = folder;
            this.data = folder.resolve("volume/data");
            this.disk = disk;
            this.random = random;
            this.collector = random.nextBoolean() ? "G1" : "Serial";
        }

        /** Runs it. The URL is that of the server or the database, if the store has one. */
        void run(List<Fault> kinds, String sharedUrl) {
            shared = sharedUrl;
            List<Fault> faults = new ArrayList<>(kinds);
            faults.removeIf(fault -> fault == Fault.FULL_DISK && store == Store.REMOTE);
            Collections.shuffle(faults, random);
            String step = "the first start";
            try {
                Application first = open("first");
                for (Fault fault : faults) {
                    Duration time = Duration.ofMillis(SECONDS == 0 ? 1500 : 100L << random.nextInt(8));
                    step = fault + " for " + time.toMillis() + " ms";
                    long start = System.nanoTime();
                    inject(fault, time, first);
                    first.awaitWorking();
                    check(first);
                    System.out.printf(
                            "seed %d, %s, %s, %s: passed in %d ms%n",
                            TestSeed.VALUE, store, collector, step, (System.nanoTime() - start) / 1_000_000);
                }
                step = "the last start";
                if (SECONDS > 0 && random.nextBoolean()) {
                    first.close();
                } else {
                    first.stop();
                }
                check(open("last"));
            } catch (AssertionError | RuntimeException | IOException | InterruptedException e) {
                applications.forEach(Application::printState);
                throw new AssertionError(
                        "seed " + TestSeed.VALUE + ", " + store + ", " + collector + ", " + step + " of " + faults
                                + ", logs in " + folder + ": " + e.getMessage(),
                        e);
            } finally {
                applications.forEach(Application::close);
            }
        }

        private String url(Path directory) {
            return switch (store) {
                case REMOTE -> shared;
                case POSTGRES -> shared + "?storage=rocksdb&data-dir=" + directory;
                default -> "file:" + directory + "?storage=" + store.name().toLowerCase(Locale.ROOT);
            };
        }

        private Application start(String name, String url) throws IOException {
            List<String> launcher = new ArrayList<>(disk.commandPrefix());
            launcher.addAll(List.of(
                    "prlimit",
                    "--nofile=1024",
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx96m",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+Use" + collector + "GC"));
            Application started = new Application(launcher, url, name, folder);
            applications.add(started);
            return started;
        }

        private Application open(String name) throws IOException {
            Application started = start(name, url(data));
            assertThat(started.answer()).isEqualTo("opened");
            started.awaitWorking();
            return started;
        }

        private void inject(Fault fault, Duration time, Application first) throws IOException, InterruptedException {
            switch (fault) {
                case COPY_AND_SECOND_START -> copyAndStartAgain(first);
                case FULL_HEAP -> assertThat(first.run("heap " + time)).isEmpty();
                case NO_DESCRIPTORS ->
                    assertThat(first.run("descriptors " + time)).isEmpty();
                case FULL_DISK -> {
                    disk.fill();
                    Conditions.pause(time);
                    disk.free();
                }
            }
        }

        /** A folder refuses a second process. One that shares only a server or a database waits for the lock. */
        private void copyAndStartAgain(Application first) throws IOException {
            if (store != Store.REMOTE) {
                assertThat(first.run("copy " + data + " " + data.resolveSibling("copy")))
                        .isEmpty();
                assertThat(start("twin", url(data)).answer())
                        .startsWith("refused")
                        .containsPattern("in use|locked");
            }
            if (!shared.isEmpty()) {
                Application second = start("second", url(data.resolveSibling("second")));
                assertThat(second.answer()).isEqualTo("opened");
                Conditions.retry("a working second process", () -> second.run("check"), String::isEmpty);
                second.stop();
            }
        }

        private void check(Application reader) {
            List<Write> acknowledged = applications.stream()
                    .flatMap(each -> each.acknowledged().stream())
                    .toList();
            List<Write> stored = reader.stored();
            Set<Write> found = new HashSet<>(stored);
            assertThat(acknowledged.stream().filter(each -> !found.contains(each)))
                    .as("acknowledged writes that are lost")
                    .isEmpty();
            assertThat(stored.stream()
                            .sorted(Comparator.comparingLong(Write::revision))
                            .map(Write::token))
                    .as("fencing tokens in the order of their writes")
                    .isSorted();
        }
    }
}
