/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.LoopbackNetwork;
import dev.quorate.tests.harness.Network;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Walkthrough;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the same etcdctl commands against a cluster of real etcd and one of Quorate, and compares their output. Both
 * clusters are started with the flags of etcd's static clustering guide, and etcdctl gets all three endpoints. Steps
 * whose output depends on the member that etcdctl selects are left out.
 */
@Tag("alone") // attaches a key to a lease of the shortest TTL, and an election would change the output
@Tag("extended")
class WalkthroughIT {
    /**
     * Steps whose output depends on the selected member or on time, or is complete only if members are asked in turn.
     */
    private static final Pattern NOT_COMPARABLE =
            Pattern.compile("endpoint |-w (protobuf|json|fields)|member list|consistency=s|check perf|defrag|nothing");

    private static final String INVALID_TOKEN = "etcdserver: invalid auth token";

    @TempDir
    Path work;

    @TestFactory
    List<DynamicTest> givesSameOutputAsRealEtcd() throws IOException, InterruptedException {
        List<String> steps = new ArrayList<>(Walkthrough.steps("cluster/cluster.sh"));
        steps.addAll(comparable("v3/walkthrough.sh"));
        return compare(steps);
    }

    @TestFactory
    List<DynamicTest> givesSameOutputAsRealEtcdForUsersAndRoles() throws IOException, InterruptedException {
        return compare(comparable("v3/users.sh"));
    }

    private static List<String> comparable(String script) throws IOException {
        return Walkthrough.steps(script).stream()
                .filter(step -> !NOT_COMPARABLE.matcher(step).find() || step.startsWith("rev="))
                .toList();
    }

    private List<DynamicTest> compare(List<String> steps) throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        TestPrograms.etcdProgramOrSkip("etcdctl");
        LoopbackNetwork addresses =
                new LoopbackNetwork(); // both clusters use the same addresses, one after the other, and therefore the
        // same ids
        List<String> realEtcd = outputs(etcd, steps, addresses, work.resolve("real"));
        List<String> quorate = outputs(TestPrograms.quorate(), steps, addresses, work.resolve("quorate"));
        List<DynamicTest> tests = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            String expected = realEtcd.get(i);
            String actual = quorate.get(i);
            tests.add(DynamicTest.dynamicTest(i + " " + steps.get(i), () -> {
                if (!isTokenTooNew(expected, actual)) {
                    assertThat(actual).isEqualTo(expected);
                }
            }));
        }
        return tests;
    }

    /**
     * Returns whether real etcd has refused a token because the selected member had not applied the login yet. Quorate
     * waits for the login. {@code EtcdctlIT} compares the same steps with one member, where this cannot happen.
     */
    private static boolean isTokenTooNew(String expected, String actual) {
        return expected.contains(INVALID_TOKEN) && !actual.contains(INVALID_TOKEN);
    }

    /** Waits for the storage version, which members of real etcd set some seconds after their start. */
    private static void awaitStorageVersions(ClusterProcess cluster) throws IOException, InterruptedException {
        Pattern three = Pattern.compile("(?s)(.*\"storageVersion\":\"3\\.7\\.0\"){3}.*");
        ClusterProcess.retryUntilSuccess(() -> {
            Program status = cluster.etcdctl("endpoint", "status", "-w", "json");
            boolean complete = three.matcher(status.out()).matches();
            return complete ? status : new Program(1, status.out(), "the storage version is not set");
        });
    }

    private static List<String> outputs(Path program, List<String> steps, Network addresses, Path folder)
            throws IOException, InterruptedException {
        Path programs =
                TestPrograms.etcdProgramOrSkip("etcdctl").resolveSibling(".").normalize();
        try (ClusterProcess cluster = new ClusterProcess(folder, addresses, List.of("--bcrypt-cost=4"))) {
            cluster.bootstrap(Collections.nCopies(3, program));
            awaitStorageVersions(cluster);
            Walkthrough walk = Walkthrough.start(
                    cluster.endpoints(), programs.toAbsolutePath(), steps, Files.createDirectories(folder));
            walk.await();
            List<String> outputs = new ArrayList<>();
            for (int i = 0; i < steps.size(); i++) {
                outputs.add(masked(steps.get(i), walk.output(i)));
            }
            return outputs;
        }
    }

    /**
     * Masks the member that etcdctl selects, and lease ids, which contain the id of the granting member. Also removes
     * retries after a token was refused by a member of real etcd that had not applied the login yet.
     */
    private static String masked(String step, String output) {
        if (step.startsWith("etcdctl member list")) {
            return output;
        }
        return output.replaceAll("\\{[^\n]*etcdserver: invalid auth token[^\n]*\n", "")
                .replaceAll("\"attempt\":[0-9]+", "\"attempt\":COUNT")
                .replaceAll("\\{Addr: '[^']*'", "{Addr: MEMBER")
                .replaceAll("(etcd-endpoints://[^/]+)/[^\"]*\"", "$1/MEMBER\"")
                .replaceAll("remaining\\([0-9]+s", "remaining(LEFT")
                .replaceAll("\\b([0-9a-f]{14,16}|LEASE[0-9]+)\\b", "ID");
    }
}
