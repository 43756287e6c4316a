/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.platform.Clock;
import dev.quorate.lease.Lessor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Keeps leases without keys, which no prefix quota covers, from filling the memory for keys. Thread-safe.
 *
 * <p>A lease has no owner in the store. So once such leases take a quarter of that memory, this member notes who grants
 * further ones, and stops each user at a small allowance. At half of the memory it refuses all grants.
 */
final class LeaseQuota {
    private static final int ALLOWANCE_MAX = 1000;
    private static final long RECOUNT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Lessor lessor;
    private final Clock clock;
    private final long leasesMax; // that would fill the memory
    private final Map<String, Account> accounts = new HashMap<>();
    private int accountsAfterSweep;

    private static final class Account {
        final List<Long> granted = new ArrayList<>();
        long room;
        long countedNanos;
    }

    LeaseQuota(Lessor lessor, Clock clock, long memoryBytes) {
        this.lessor = lessor;
        this.clock = clock;
        leasesMax = memoryBytes / Lessor.LEASE_BYTES;
    }

    boolean isLimiting() {
        return lessor.emptyCount() >= leasesMax / 4;
    }

    /** Returns why a user may not grant a lease now; empty if it may. */
    synchronized String refusal(Supplier<String> user) {
        int empty = lessor.emptyCount();
        if (!isLimiting()) {
            accounts.clear();
            return "";
        } else if (empty >= leasesMax / 2) {
            return empty + " leases have no key, and take half of the memory for keys";
        }
        long allowance = Math.clamp(leasesMax / 32, 1, ALLOWANCE_MAX);
        Account account = accountOf(user.get());
        long now = clock.monotonicNanos();
        if (account.room <= 0 && (account.granted.isEmpty() || now - account.countedNanos >= RECOUNT_NANOS)) {
            account.granted.removeIf(id -> !lessor.exists(id));
            account.room =
                    allowance - account.granted.stream().filter(lessor::isEmpty).count();
            account.countedNanos = now;
        }
        return account.room-- > 0
                ? ""
                : empty + " leases have no key, and this user has granted at least " + allowance + " of them";
    }

    /** Called when a grant has ended, whatever its outcome. */
    synchronized void granted(Supplier<String> user, long id) {
        if (!accounts.isEmpty()) {
            accountOf(user.get()).granted.add(id);
        }
    }

    private Account accountOf(String user) {
        if (accounts.size() > 2 * accountsAfterSweep + 100) {
            accounts.values().removeIf(one -> one.granted.stream().noneMatch(lessor::exists));
            accountsAfterSweep = accounts.size();
        }
        return accounts.computeIfAbsent(user, first -> new Account());
    }
}
