/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.cluster.SecuredCluster.Instance;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The tests of its base class with {@code quorated}. It takes minutes, so only {@code dev/test/disasters} runs it. */
@Timeout(1200)
class DisastersOfProcesses extends DisasterRecoveryIT {
    @Override
    boolean isEmbedded() {
        return false;
    }

    @Test
    void growsToFiveSeedsAndShrinksToOne() throws Exception {
        cluster.seeds = List.of(a);
        cluster.form();
        for (int count : List.of(3, 5, 3, 1)) {
            List<Instance> former = cluster.seeds;
            cluster.seeds = cluster.all.subList(0, count);
            for (int i = former.size() - 1; i >= 0; i--) { // as a StatefulSet does
                former.get(i).stop();
                cluster.start(List.of(former.get(i)));
            }
            cluster.start(cluster.seeds.subList(Math.min(count, former.size()), count));
            for (Instance surplus : former.subList(Math.min(count, former.size()), former.size())) {
                String id = Long.toHexString(surplus.id());
                Conditions.retry(
                        "the removal of " + surplus.name,
                        () -> a.ctl("member", "remove", id),
                        result -> result.exitCode() == 0 || result.err().contains("member not found"));
                surplus.kill();
            }
            cluster.assertWhole();
        }
    }
}
