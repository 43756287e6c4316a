/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks the promises of {@link RandomCopies}. The seed selects the steps; the timing of events varies. */
@Timeout(300)
class LiveCopyModelTest {
    private static final int STEPS = Integer.getInteger("quorate.steps", 120);

    @Test
    void copiesAMockInAShortRun() {
        try (MockSource source = new MockSource("a1")) {
            assertThat(check(TestSeed.VALUE, source, 12).outcomes).isNotEmpty();
        }
    }

    @Test
    @Tag("slow")
    void copiesAMock() {
        Tally.requireEach(RandomCopies.Check.class, 1, 8, seed -> {
            try (MockSource source = new MockSource("a1")) {
                return check(seed, source, STEPS).tally;
            }
        });
    }

    @Test
    @Tag("slow")
    void copiesRealEtcd(@TempDir Path work) throws Exception {
        Path etcd = TestPrograms.oldEtcdProgramOrSkip("etcd");
        try (ServerProcess server = ServerProcess.start(etcd, work, List.of("--enable-v2", "--unsafe-no-fsync"))) {
            assertThat(check(TestSeed.VALUE, new EtcdSource("http://" + server.endpoint()), STEPS / 2).outcomes)
                    .containsKey("complete");
        }
    }

    private static RandomCopies check(long seed, Source source, int steps) {
        try (Target target = new Target();
                MockSource other = new MockSource("b2")) {
            RandomCopies copies = new RandomCopies(seed, target, List.of(source, other));
            for (int i = 0; i < steps; i++) {
                try {
                    copies.step();
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError("step " + i + " with -Dquorate.seed=" + seed + ": " + e.getMessage(), e);
                }
            }
            System.out.println("-Dquorate.seed=" + seed + ": " + copies.outcomes);
            return copies;
        }
    }
}
