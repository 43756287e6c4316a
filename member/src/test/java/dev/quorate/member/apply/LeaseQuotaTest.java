/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tenants grant leases at random. One of them leaks, also by moving its only key from lease to lease. */
class LeaseQuotaTest {
    private static final int LEASES_MAX = 640;

    private final Random random = new Random(TestSeed.VALUE);
    private final Lessor lessor = new Lessor(LeaseSettings.of(1), Metrics.NONE, 0);
    private long nanos;
    private long lastId;
    private final Clock clock = new Clock() {
        @Override
        public long monotonicNanos() {
            return nanos;
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    };

    private LeaseQuota restart() {
        return new LeaseQuota(lessor, clock, (long) LEASES_MAX * Lessor.LEASE_BYTES);
    }

    private boolean grant(LeaseQuota quota, String user) {
        nanos += TimeUnit.MILLISECONDS.toNanos(10 + random.nextInt(100));
        if (!quota.refusal(() -> user).isEmpty()) {
            return false;
        }
        lessor.grant(++lastId, 3600, nanos);
        quota.granted(() -> user, lastId);
        return true;
    }

    @Test
    void aTenantThatLeaksStopsOnlyItself() {
        List<LeaseQuota> members = List.of(restart(), restart(), restart());
        Bytes key = Bytes.utf8("a");
        for (int step = 0; step < 3000; step++) {
            LeaseQuota member = members.get(random.nextInt(3));
            if (random.nextBoolean()) {
                assertThat(grant(member, "tidy")).isTrue();
                if (random.nextBoolean()) {
                    lessor.attach(lastId, Bytes.utf8("b" + lastId));
                } else {
                    lessor.revoke(lastId);
                }
            } else if (grant(member, "leaking") && random.nextBoolean()) {
                lessor.detach(lessor.leaseOf(key), key);
                lessor.attach(lastId, key);
            }
        }
        List<Long> empty = lessor.list().stream().filter(lessor::isEmpty).toList();
        assertThat(lessor.emptyCount()).isEqualTo(empty.size()).isBetween(LEASES_MAX / 4, LEASES_MAX / 2 - 1);
        assertThat(members).noneMatch(member -> grant(member, "leaking"));
        empty.forEach(lessor::revoke);
        assertThat(members).allMatch(member -> grant(member, "leaking"));
    }

    @Test
    void restartsDoNotLetLeasesTakeMoreThanHalfOfTheMemory() {
        for (int step = 0; step < LEASES_MAX; step++) {
            grant(restart(), "leaking");
        }
        assertThat(lessor.size()).isEqualTo(LEASES_MAX / 2);
    }
}
