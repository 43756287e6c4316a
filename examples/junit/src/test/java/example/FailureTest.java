/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.junit.Members;
import dev.quorate.junit.QuorateTest;
import dev.quorate.junit.TestCluster;
import dev.quorate.junit.TestMember;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@QuorateTest(settings = "election-timeout=10000") // for a build machine that stalls
class FailureTest {
    @Test
    void survivesAPartition(@Members(3) TestCluster cluster) {
        Quorate store = cluster.client(options -> options.timeLimit(Duration.ofMinutes(2)));
        TestMember leader = cluster.awaitLeader();

        cluster.isolate(leader);

        assertNotSame(leader, cluster.awaitLeader());
        assertTrue(store.get("greeting").isEmpty()); // the majority answers
    }

    @Test
    void fencesAFormerHolder(TestCluster cluster) throws InterruptedException {
        Quorate store = cluster.client(options -> options.timeLimit(Duration.ofMinutes(2)));
        Hold hold = store.lock("invoices");

        cluster.expire(hold);

        assertThrows(HoldLostException.class, () -> store.fencedBy(hold).put("invoices-last", "42"));
    }

    @Test
    void sellsOnceIfTheResponseIsLost(TestCluster cluster) {
        Quorate store = cluster.client(options -> options.timeLimit(Duration.ofMinutes(2)));
        store.put("stock/tea", "3");

        cluster.loseNextResponse("stock/");
        store.update(
                "stock/tea",
                "receipts/order-17",
                Duration.ofHours(1),
                now -> String.valueOf(Integer.parseInt(now.orElseThrow().text()) - 1));

        assertEquals(1, cluster.lostResponses());
        assertEquals("2", store.get("stock/tea").orElseThrow().text());
    }
}
