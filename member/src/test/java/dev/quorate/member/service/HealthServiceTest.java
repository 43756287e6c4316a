/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.inbound.Health;
import dev.quorate.member.app.TestMember;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Health checks of a member. */
class HealthServiceTest {
    @Test
    void isUnhealthyWhileAWorkerIsStalled() {
        try (TestMember test = new TestMember(TestMember.voter(1))) {
            test.log.lead(1);
            Health health = test.services().health();
            assertThat(health.health(false, Set.of())).isCompletedWithValue("");
            assertThat(health.stalledWorkers()).isEmpty();
            test.log.stalled = List.of("raft_log", "apply");
            assertThat(health.health(true, Set.of())).isCompletedWithValue("STALLED WORKERS:raft_log,apply");
            assertThat(health.stalledWorkers()).containsExactly("raft_log", "apply");
        }
    }
}
