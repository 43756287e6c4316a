/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.waiting.Conditions;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The TTL of a long lease passes although its embedded store restarts. */
@Timeout(120)
class LeaseRestartTest {
    private static final long TTL = 100_000;

    @TempDir
    Path directory;

    private static long remaining(EmbeddedMember member, long id) {
        return member.leases().timeToLive(id, false).join().ttlSeconds();
    }

    @Test
    @Tag("slow")
    void continuesFromTheCloseAndCanBeRenewed() {
        long id;
        try (EmbeddedMember member = EmbeddedMember.on(directory).start()) {
            id = member.leases().grant(new LeaseGrantRequest(TTL, 0)).join().id();
            Conditions.await("seconds have passed", () -> remaining(member, id) <= TTL - 4);
        }
        try (EmbeddedMember member = EmbeddedMember.on(directory).start()) {
            assertThat(remaining(member, id)).isLessThan(TTL - 1);
            assertThat(member.leases().keepAlive(id).join().ttlSeconds()).isEqualTo(TTL);
        }
    }
}
