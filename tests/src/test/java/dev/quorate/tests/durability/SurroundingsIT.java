/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects one {@link SurroundingFault} after another into a cluster while clients write, and checks the members against
 * all responses ({@link RecoveryCheck}). Each fault is drawn once before any is repeated. For longer runs use
 * {@code dev/test/crash --surroundings --rounds 200}.
 */
@EnabledOnOs(OS.LINUX)
@Tag("alone") // its clients fill the CPU, and each round needs a minimum number of responses
@Tag("extended")
class SurroundingsIT {
    private static final List<String> TRANSPORTS = List.of("http", "grpc");

    /** Then a new cluster begins, with the other transport, and with members that were not replaced yet. */
    private static final int CLUSTER_ROUNDS_MAX = 10;

    private final long seed = TestSeed.VALUE;
    private final Random draws = new Random(seed);
    private final List<SurroundingFault> faults = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @Test
    void keepsAcknowledgedWritesOrRefuses() throws IOException, InterruptedException {
        int rounds = Integer.getInteger("quorate.crash.rounds", SurroundingFault.values().length);
        int clusterRounds = Math.min(CLUSTER_ROUNDS_MAX, (rounds + 1) / 2);
        for (int first = 0; first < rounds; first += clusterRounds) {
            String transport = TRANSPORTS.get(Math.floorMod(seed + first / clusterRounds, TRANSPORTS.size()));
            Path folder = work.resolve("from-round-" + first);
            try (Surroundings all = new Surroundings(folder, transport)) {
                all.bootstrap(folder);
                for (int round = first; round < Math.min(rounds, first + clusterRounds); round++) {
                    run(all, "round " + round + " of " + rounds + ", " + transport);
                }
            }
        }
    }

    private void run(Surroundings all, String round) throws IOException, InterruptedException {
        SurroundingFault fault = nextFault();
        Random random = new Random(draws.nextLong()); // the timing of a round does not change the later ones
        List<Integer> founders = IntStream.range(0, Surroundings.ENGINES.size())
                .filter(all::isFounder)
                .boxed()
                .toList();
        int victim = fault.prefersFounder() && !founders.isEmpty()
                ? founders.get(random.nextInt(founders.size()))
                : random.nextInt(Surroundings.ENGINES.size());
        String name = round + ", " + fault + " of " + all.member(victim).name();
        int refusals = all.refusals();
        long start = System.nanoTime();
        try {
            int checked = all.workload().round(round + " ", () -> fault.inject(all, victim, random), random);
            assertThat(checked).as("number of checked responses").isGreaterThan(20);
            System.out.printf(
                    "seed %d, %s: %d refusals, %d responses checked, %d ms%n",
                    seed, name, all.refusals() - refusals, checked, (System.nanoTime() - start) / 1_000_000);
        } catch (AssertionError | RuntimeException | IOException e) {
            throw new AssertionError(
                    "dev/test/crash --surroundings --seed " + seed + ", " + name + ", logs in " + work + ": "
                            + Workload.oneLine(e) + all.ended(),
                    e);
        }
    }

    private SurroundingFault nextFault() {
        if (faults.isEmpty()) {
            String only = System.getProperty("quorate.crash.fault", "");
            faults.addAll(
                    only.isEmpty() ? List.of(SurroundingFault.values()) : List.of(SurroundingFault.valueOf(only)));
            Collections.shuffle(faults, draws);
        }
        return faults.removeLast();
    }
}
