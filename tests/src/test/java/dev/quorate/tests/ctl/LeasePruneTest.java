/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.waiting.Conditions;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("slow")
class LeasePruneTest extends EmbeddedNodes {
    @Test
    void revokesOnlyIdleLeasesWithoutKeysAndOnlyWhenConfirmed() {
        Node m1 = single();
        Leases leases = m1.member().leases();
        for (long id = 1; id <= 4; id++) {
            leases.grant(new LeaseGrantRequest(3600, id)).join();
        }
        attach(m1, 2);
        InProcessCtl ctl = new InProcessCtl(m1.url);
        assertThat(ctl.run("lease prune --yes", "").out()).startsWith("0 of 4 leases");
        Conditions.await(
                "idle leases", () -> ctl.run("lease prune --idle 5s", "").out().contains("3 of 4 leases"));
        assertThat(leases.leases().join().ids()).hasSize(4);

        ByteArrayOutputStream usingTwoAfterThePreview = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int from, int length) {
                attach(m1, 3);
                leases.keepAlive(4).join();
                super.write(bytes, from, length);
            }
        };
        assertThat(ctl.run("lease prune --idle 5s --yes", InputStream.nullInputStream(), usingTwoAfterThePreview)
                        .out())
                .contains("3 of 4 leases", "revoked 1 leases; 2 had been used");
        assertThat(leases.leases().join().ids()).containsExactlyInAnyOrder(2L, 3L, 4L);
    }

    private static void attach(Node node, long lease) {
        node.member()
                .kv()
                .put(new PutRequest(Bytes.utf8("k" + lease), Bytes.EMPTY, lease, false, false, false))
                .join();
    }
}
