/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.tests.client.ModelCluster.Target;
import dev.quorate.tests.client.ModelRun.Check;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three applications lock, lead, register, watch and view through {@link Quorate} while one fault follows another.
 * {@link ModelRun} has the rules. Each fault is drawn once before any is repeated. For longer runs use
 * {@code dev/test/recipes}.
 */
@Tag("alone") // its leases and elections expire in real time
class RecipesModelIT {
    /** Then a new cluster begins, because the model keeps each state. */
    private static final int CLUSTER_ROUNDS_MAX = 12;

    /** In a shorter run, the timing may keep a rule from applying. */
    private static final int LONG_RUN_ROUNDS = 60;

    private enum Fault {
        RESTORE(false),
        OUTAGE(true),
        ISOLATED_MEMBER(true),
        SILENT_MEMBER(false),
        THROWING_LISTENER(true),
        STREAM_LIMIT(false);

        private final boolean appliesEmbedded;

        Fault(boolean appliesEmbedded) {
            this.appliesEmbedded = appliesEmbedded;
        }
    }

    private final long seed = TestSeed.VALUE;
    private final Logger logger = Logger.getLogger(Quorate.class.getName());
    private final ModelRun.Log log = new ModelRun.Log(new ConcurrentLinkedQueue<>(), new AtomicInteger());

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    private static List<Target> targets() {
        List<Target> targets = Stream.of(Target.values())
                .filter(target ->
                        isSelected("target", target) && !faults(target).isEmpty())
                .toList();
        assertThat(targets)
                .as("targets to which the chosen one of %s applies", List.of(Fault.values()))
                .isNotEmpty();
        return targets;
    }

    private static List<Fault> faults(Target target) {
        return Stream.of(Fault.values())
                .filter(fault -> isSelected("fault", fault) && (fault.appliesEmbedded || target != Target.EMBEDDED))
                .toList();
    }

    private static boolean isSelected(String option, Enum<?> value) {
        String only = System.getProperty("quorate.recipes." + option, "");
        return only.isEmpty() || only.equalsIgnoreCase(value.name());
    }

    /** Collects the warnings instead of printing them, since the faults cause many. */
    @BeforeEach
    void collectWarnings() {
        logger.setFilter(line -> {
            if (line.getLevel().intValue() >= Level.WARNING.intValue()) {
                log.warnings().add(line.getMessage());
            }
            return false;
        });
    }

    @AfterEach
    void printWarningsAgain() {
        logger.setFilter(null);
    }

    /** The targets run side by side, since they mostly wait. All their waits have limits. */
    @TestFactory
    List<DynamicTest> recipesKeepTheirPromises() {
        List<DynamicTest> tests = new ArrayList<>();
        for (Target target : targets()) {
            FutureTask<Boolean> run = new FutureTask<>(() -> {
                run(target);
                return true;
            });
            new Thread(run, "model-" + target).start();
            tests.add(DynamicTest.dynamicTest(target.name(), () -> {
                try {
                    run.get();
                } catch (ExecutionException e) {
                    throw Objects.requireNonNullElse(e.getCause(), e);
                }
            }));
        }
        return tests;
    }

    private void run(Target target) throws IOException, InterruptedException {
        if (target == Target.ETCD) {
            TestPrograms.etcdProgramOrSkip("etcd");
            TestPrograms.etcdProgramOrSkip("etcdutl");
        }
        Random draws = new Random(31 * seed + target.ordinal());
        List<Fault> kinds = new ArrayList<>(faults(target));
        int rounds = Integer.getInteger("quorate.recipes.rounds", kinds.size());
        List<Fault> faults = new ArrayList<>();
        while (faults.size() < rounds) {
            Collections.shuffle(kinds, draws);
            faults.addAll(kinds);
        }
        Tally<Check> tally = new Tally<>(Check.class);
        for (int first = 0; first < rounds; first += CLUSTER_ROUNDS_MAX) {
            run(target, first, faults.subList(first, Math.min(rounds, first + CLUSTER_ROUNDS_MAX)), draws, tally);
        }
        synchronized (tally) {
            System.out.println("rules that applied to " + target + ": " + tally);
            if (rounds >= LONG_RUN_ROUNDS && kinds.contains(Fault.OUTAGE)) {
                assertThat(tally.occurred())
                        .as("rules that applied to %s", target)
                        .containsExactly(Check.values());
            }
        }
    }

    private void run(Target target, int first, List<Fault> faults, Random draws, Tally<Check> tally)
            throws IOException, InterruptedException {
        String name = "--target " + target.name().toLowerCase(Locale.ROOT) + " --seed " + seed;
        ModelRun run =
                new ModelRun(new ModelCluster(target, work.resolve(target + "-from-round-" + first)), log, tally);
        String step = "start";
        long start = System.nanoTime();
        try {
            run.start(draws);
            for (int i = 0; i < faults.size(); i++) {
                report(name, step, start);
                step = "round " + (first + i) + ", " + faults.get(i);
                inject(faults.get(i), run, new Random(draws.nextLong())); // its timing does not change later rounds
            }
            report(name, step, start);
            step = "close";
            run.finish();
            report(name, step, start);
        } catch (AssertionError | RuntimeException | IOException e) {
            log.warnings().forEach(System.err::println);
            throw new AssertionError("dev/test/recipes " + name + ", " + step + ", logs in " + work + ": " + e, e);
        } finally {
            run.close();
        }
    }

    private static void report(String name, String step, long startNanos) {
        System.out.println(name + ", " + step + ": done at " + (System.nanoTime() - startNanos) / 1_000_000 + " ms");
    }

    private static void inject(Fault fault, ModelRun run, Random random) throws IOException, InterruptedException {
        switch (fault) {
            case RESTORE -> run.restore(random);
            case OUTAGE -> run.outage(random);
            case ISOLATED_MEMBER -> run.isolateMember(random);
            case SILENT_MEMBER -> run.silenceMember();
            case THROWING_LISTENER -> run.throwInListeners(random);
            case STREAM_LIMIT -> run.exceedStreams(random);
        }
    }
}
