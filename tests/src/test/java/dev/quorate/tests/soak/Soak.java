/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.log.postgres.TestPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * One run of the soak test. Storms of overlapping faults and tasks alternate with calm periods, while clients record
 * their calls. At the end, the checker judges that history. The seed decides the scenario, but not the timing, on which
 * later draws depend.
 */
final class Soak {
    /** The checkout. Tests run in the folder of their module. */
    static final Path TOP = Path.of("..").toAbsolutePath().normalize();

    private static final Duration STORM = Duration.ofSeconds(20);
    private static final Duration TIME_PER_ROUND = Duration.ofSeconds(75);
    private static final Duration CHECK_LIMIT = Duration.ofMinutes(20);

    interface Action {
        void run() throws IOException, InterruptedException;
    }

    private final Scenario scenario;
    private final Duration duration;
    private final Path work;
    private final Path goProgram;
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> new Thread(task, "soak"));
    private boolean lasted; // all storms have run, so the samples count even if a final check fails

    Soak(Scenario scenario, Duration duration, Path work) {
        this.scenario = scenario;
        this.duration = duration;
        this.work = work;
        goProgram = work.resolve("soak");
    }

    /** Takes the folder, the seconds, the seed and the settings from {@code dev/test/soak}. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Scenario scenario;
        try {
            scenario = new Scenario(
                    Long.parseLong(arguments[2]), List.of(arguments).subList(3, arguments.length));
        } catch (IllegalArgumentException e) {
            System.err.println("soak: " + e.getMessage());
            System.exit(2);
            return;
        }
        Duration duration = Duration.ofSeconds(Long.parseLong(arguments[1]));
        List<String> violations = new Soak(scenario, duration, Path.of(arguments[0])).run();
        violations.forEach(violation -> System.out.println("VIOLATED: " + violation));
        System.exit(violations.isEmpty() ? 0 : 1);
    }

    /** Returns the violated rules. The folder then has the history, the logs of the members and the plots. */
    List<String> run() throws IOException, InterruptedException {
        Runnable cleanup = () -> ProcessHandle.current()
                .descendants()
                .filter(process -> !TestPostgres.owns(process))
                .forEach(ProcessHandle::destroyForcibly);
        Runtime.getRuntime().addShutdownHook(new Thread(cleanup, "cleanup"));
        ProcessBuilder build = new ProcessBuilder("go", "build", "-trimpath", "-o", goProgram.toString(), "./soak")
                .directory(TOP.resolve("dev/measure/scale").toFile());
        build.environment().put("CGO_ENABLED", "0");
        assertThat(await(logged(build, "build.log")))
                .as("exit code of go build; see build.log in " + work)
                .isZero();
        try (History history = new History(work.resolve("history"));
                Cluster cluster = new Cluster(scenario, work)) {
            history.say(scenario.toString());
            cluster.bootstrap();
            Resources resources = new Resources(cluster, history);
            try {
                runClients(cluster, history, resources);
            } catch (AssertionError | ExecutionException | IOException | RuntimeException e) {
                report(e);
            } finally {
                threads.shutdownNow();
                assertThat(threads.awaitTermination(2, TimeUnit.MINUTES))
                        .as("end of the faults")
                        .isTrue();
            }
            if (scenario.ageing && lasted) {
                violations.addAll(resources.growing());
            }
            String counts = counts(cluster, history);
            history.say(counts);
            Plots.write(work.resolve("plots.svg"), scenario + "\n" + counts, history, resources);
        }
        check();
        return violations;
    }

    private void runClients(Cluster cluster, History history, Resources resources)
            throws IOException, InterruptedException, ExecutionException {
        Process goClients = null;
        try (JavaClients javaClients = new JavaClients(cluster, history)) {
            javaClients.start();
            goClients = startGoClients(cluster, history);
            Cluster.retry(
                    "the start of the Go clients",
                    () -> Files.readString(history.file).contains("go-bulk"),
                    found -> found);
            long end = System.nanoTime() + duration.toNanos();
            repeat(() -> true, () -> Duration.ofMillis(300), () -> supervise(cluster));
            repeat(() -> true, () -> duration.dividedBy(100).plusSeconds(2), resources::sample);
            Storm storm = new Storm(cluster, history, javaClients);
            CalmChecks checks = new CalmChecks(cluster, history);
            while ((System.nanoTime() < end || lacksRounds(history)) && violations.isEmpty()) {
                storm.run();
                if (violations.isEmpty()) {
                    double from = history.seconds();
                    history.say("calm period");
                    checks.run();
                    javaClients.requireNoLostKey();
                    history.mark("calm period", from);
                }
                javaClients.requireRunning();
                assertThat(goClients.isAlive())
                        .as("the Go clients run; see clients.log")
                        .isTrue();
            }
            if (violations.isEmpty()) {
                lasted = true;
                history.say("counted to " + javaClients.finishCounting());
            }
        } finally {
            if (goClients != null) {
                goClients.getOutputStream().close();
                await(goClients);
            }
        }
        if (violations.isEmpty()) {
            Cluster.retry(
                    "the expiry of all leases",
                    () -> cluster.succeed(cluster.voters, "lease list"),
                    list -> list.startsWith("found 0 "));
            assertThat(cluster.succeed(cluster.voters, "get --prefix " + JavaClients.ROOT + "lease/"))
                    .as("keys of expired leases")
                    .isEmpty();
        }
    }

    /** A slow machine takes longer instead of leaving faults out. */
    private boolean lacksRounds(History history) {
        long due = scenario.ageing || !scenario.postgres ? 0 : Math.max(1, duration.dividedBy(TIME_PER_ROUND));
        return history.marks().stream()
                        .filter(mark -> mark.name().equals(DatabaseFaults.ROUND))
                        .count()
                < due;
    }

    private Process startGoClients(Cluster cluster, History history) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                goProgram.toString(),
                "clients",
                history.file.toString(),
                Long.toUnsignedString(scenario.seed),
                String.valueOf(scenario.pace),
                scenario.auth ? Cluster.PASSWORD : "",
                scenario.mtls ? cluster.authorityFile().toString() : "",
                cluster.identity("client").toString()));
        cluster.voters.forEach(member -> command.add(member.endpoint()));
        ProcessBuilder clients = new ProcessBuilder(command);
        clients.environment().putAll(cluster.environment);
        return logged(clients, "clients.log");
    }

    private static void supervise(Cluster cluster) throws IOException, InterruptedException {
        for (Instance member : cluster.instances()) {
            if (member.lock.tryLock()) {
                try {
                    member.supervise();
                } finally {
                    member.lock.unlock();
                }
            }
        }
    }

    /** The faults and tasks that overlap. Each kind has a thread and a generator of its own. */
    private final class Storm {
        private final Map<Action, Supplier<Duration>> lanes = new LinkedHashMap<>();

        private final SplittableRandom compactions = scenario.random("compactions");
        private final Operator operator;

        Storm(Cluster cluster, History history, JavaClients clients) {
            operator = new Operator(cluster, history);
            Faults network = new Faults(cluster, history, scenario.random("network"));
            Faults processes = new Faults(cluster, history, scenario.random("process"));
            if (scenario.postgres) {
                add("partitions", 20_000, network::databasePartition);
                add("processes", 20_000, processes::strikeProcess);
                add("rounds", scenario.ageing ? 30_000 : 4_000, new DatabaseFaults(cluster, history, clients)::step);
            } else {
                add("partitions", 10_000, network::partition);
                add("links", 25_000, new Faults(cluster, history, scenario.random("link"))::slowLink);
                add("processes", 10_000, processes::strikeProcess);
                add("tasks", 3_000, operator::work);
            }
            if (scenario.bucket) {
                add("outages", 25_000, new Faults(cluster, history, scenario.random("bucket"))::bucketOutage);
            }
            if (cluster.dns().isPresent()) {
                add("silences", 15_000, new Faults(cluster, history, scenario.random("dns"))::silentDns);
            }
        }

        private void add(String name, int pauseMillisMax, Action action) {
            SplittableRandom pauses = scenario.random(name);
            lanes.put(action, () -> Duration.ofMillis(pauses.nextInt(pauseMillisMax)));
        }

        /** Returns when the faults have ended and the last task is complete, or after a violation. */
        void run() {
            long end = System.nanoTime() + Math.min(STORM.toNanos(), duration.toNanos());
            List<Future<?>> running = new ArrayList<>();
            lanes.forEach((action, pause) -> running.add(repeat(() -> System.nanoTime() < end, pause, action)));
            Future<?> compacting = repeat(
                    () -> !running.stream().allMatch(Future::isDone),
                    () -> Duration.ofMillis(compactions.nextInt(4_000 * scenario.pace)),
                    operator::compact);
            Conditions.holdsWithin(
                    Duration.ofDays(1), // each step has a limit of its own
                    Duration.ofMillis(100),
                    () -> !violations.isEmpty() || compacting.isDone());
        }
    }

    /** Repeats an action with pauses on another thread. A failure ends the run. */
    @CanIgnoreReturnValue
    private Future<?> repeat(BooleanSupplier goesOn, Supplier<Duration> pause, Action action) {
        return threads.submit(() -> {
            try {
                while (!Conditions.holdsWithin(pause.get(), Duration.ofMillis(100), () -> !goesOn.getAsBoolean())) {
                    action.run();
                }
            } catch (AssertionError | IOException | InterruptedException | RuntimeException e) {
                if (!threads.isShutdown()) {
                    report(e);
                }
            }
        });
    }

    private void report(Throwable failure) {
        failure.printStackTrace(System.out);
        violations.add(failure instanceof AssertionError ? FailureText.of(failure) : failure.toString());
    }

    private static String counts(Cluster cluster, History history) throws IOException {
        Map<String, Long> marks =
                history.marks().stream().collect(Collectors.groupingBy(History.Mark::name, Collectors.counting()));
        if (cluster.scenario.postgres) {
            return cluster.databases().orElseThrow().failovers() + " failovers, "
                    + cluster.logged("so the store is loaded again").size() + " reloads, " + new TreeMap<>(marks);
        }
        return String.format(
                Locale.ROOT,
                "%d compactions, %d backups, %d leader changes, %d replaced members, %d changes of engine",
                marks.getOrDefault(Operator.COMPACTION, 0L),
                cluster.logged("saved a backup").size(),
                cluster.logged("became leader at term").size() - 1,
                marks.getOrDefault(Operator.REPLACEMENT, 0L),
                marks.getOrDefault(Operator.ENGINE_CHANGE, 0L));
    }

    private void check() throws IOException, InterruptedException {
        int code = await(logged(new ProcessBuilder(goProgram.toString(), "check", work + "/history"), "check.log"));
        List<String> lines = Files.readAllLines(work.resolve("check.log"));
        String prefix = "VIOLATED: ";
        lines.stream().filter(line -> !line.startsWith(prefix)).forEach(System.out::println);
        lines.stream()
                .filter(line -> line.startsWith(prefix))
                .forEach(line -> violations.add(line.substring(prefix.length())));
        if (code != 0 && violations.isEmpty()) {
            violations.add("the checker has ended with " + code);
        }
    }

    private Process logged(ProcessBuilder command, String log) throws IOException {
        return command.redirectErrorStream(true)
                .redirectOutput(work.resolve(log).toFile())
                .start();
    }

    private static int await(Process process) throws InterruptedException {
        try {
            process.waitFor(CHECK_LIMIT.toSeconds(), TimeUnit.SECONDS);
        } finally {
            process.destroyForcibly();
        }
        return process.waitFor();
    }
}
