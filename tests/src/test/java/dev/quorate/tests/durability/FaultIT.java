/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Network;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects one {@link Fault} after another into a cluster while clients write through all members. After each fault, the
 * data of a random member must agree with every response that clients received ({@link RecoveryCheck}), and all members
 * must hold the same data.
 *
 * <p>Connections are cut only if the machine permits network namespaces; otherwise members are only killed and
 * suspended, and the test is reported as skipped. For longer runs use {@code dev/test/crash --members 3 --rounds 100}.
 */
@Tag("alone")
class FaultIT {
    private static final Workload.Pace PACE = new Workload.Pace(9, Duration.ZERO, 4_000, 100);

    /** Causes snapshots to lagging members, and several log segments. */
    private static final List<String> FLAGS =
            List.of("--snapshot-count=300", "--snapshot-catchup-entries=50", "--compaction-batch-limit=50");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @Test
    void keepsAcknowledgedWrites() throws IOException, InterruptedException {
        long seed = TestSeed.VALUE;
        int rounds = Integer.getInteger("quorate.crash.rounds", 9);
        int members = Integer.getInteger("quorate.crash.members", 3);
        int etcdMembers = Integer.getInteger("quorate.crash.etcd", 0);
        List<Path> programs = new ArrayList<>(Collections.nCopies(members, TestPrograms.quorate()));
        for (int i = 0; i < etcdMembers; i++) {
            programs.set(i, TestPrograms.etcdProgramOrSkip("etcd"));
        }
        Random random = new Random(seed);
        Network network = Network.cuttableIfPermitted(members);
        List<Fault> faults = new ArrayList<>();
        long checkedResponses = 0;
        String round = "start";
        History history;
        try (ClusterProcess cluster = new ClusterProcess(work, network, FLAGS);
                Workload workload = new Workload(cluster.bootstrap(programs), PACE)) {
            history = workload.history();
            for (int i = 0; i < rounds; i++) {
                if (faults.isEmpty()) {
                    faults.addAll(faultsFor(network));
                    Collections.shuffle(faults, random);
                }
                Fault fault = faults.remove(faults.size() - 1);
                round = i + " " + fault;
                checkedResponses += workload.round("r" + i, () -> inject(fault, cluster, random), random);
            }
        } catch (AssertionError | RuntimeException | IOException e) {
            String call = "dev/test/crash --members " + members + " --etcd " + etcdMembers + " --seed " + seed;
            throw new AssertionError(call + ", round " + round + ", files in " + work + ": " + Workload.oneLine(e), e);
        }
        try (Stream<Path> files = Files.walk(work)) {
            assertThat(files).as("reports that members differ").noneMatch(file -> file.endsWith("differences"));
        }
        assertThat(checkedResponses).as("number of checked responses").isGreaterThan(rounds * 20L);
        System.out.printf(
                "%d members, seed %d: %d rounds, %d responses checked, revision %d, compacted %d, network faults: %s%n",
                members,
                seed,
                rounds,
                checkedResponses,
                history.revision(),
                history.compactRevision(),
                network.isCuttable());
        if (selectedFaults().anyMatch(Fault::cutsConnections)) {
            network.skipUnlessCuttable();
        }
    }

    private static void inject(Fault fault, ClusterProcess cluster, Random random)
            throws IOException, InterruptedException {
        fault.inject(cluster, random);
        if (fault.cutsConnections()) {
            Fault.heal(cluster);
        }
    }

    private static Stream<Fault> selectedFaults() {
        String only = System.getProperty("quorate.crash.fault", "");
        return Stream.of(Fault.values()).filter(fault -> only.isEmpty() || only.equals(fault.name()));
    }

    private static List<Fault> faultsFor(Network network) {
        return selectedFaults()
                .filter(fault -> network.isCuttable() || !fault.cutsConnections())
                .toList();
    }
}
