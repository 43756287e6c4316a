/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.LeaseCalls;
import dev.quorate.ctl.client.Renewals;
import org.jspecify.annotations.Nullable;

/** Lease that a thread renews until the process ends. */
final class LeaseKeeper {
    private final long id;

    private LeaseKeeper(long id) {
        this.id = id;
    }

    /**
     * Creates a lease.
     *
     * @param expired called when the lease has expired or can no longer be renewed
     */
    static LeaseKeeper start(Client client, long ttlSeconds, Runnable expired) {
        LeaseCalls leases = new LeaseCalls(client);
        long id = leases.grant(ttlSeconds).id();
        Thread thread = new Thread(
                () -> {
                    keep(leases.renew(id));
                    expired.run();
                },
                "lease-keeper");
        thread.setDaemon(true);
        thread.start();
        return new LeaseKeeper(id);
    }

    private static void keep(Renewals renewals) {
        try {
            @Nullable LeaseKeepAliveResponse response = renewals.next();
            while (response != null && response.ttlSeconds() > 0) {
                response = renewals.after(response);
            }
        } catch (EtcdException e) {
            // The server refuses the renewal, so the lease is treated as expired.
            return;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    long id() {
        return id;
    }
}
