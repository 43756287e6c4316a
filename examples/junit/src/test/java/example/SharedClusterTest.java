/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.quorate.junit.TestCluster;
import io.etcd.jetcd.Client;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

class SharedClusterTest {
    static final TestCluster CLUSTER = TestCluster.builder()
            .members(3)
            .endpoints()
            .setting("election-timeout", "10000")
            .start();

    @AfterAll
    static void stop() {
        CLUSTER.close();
    }

    @Test
    void listsTheMembers() throws Exception {
        try (Client client = Client.builder().endpoints(CLUSTER.endpoints()).build()) {
            assertEquals(3, client.getClusterClient().listMember().get().getMembers().size());
        }
    }
}
