/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.platform.FaultHandler;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Services that are built on keys, watches and leases. */
@API(status = API.Status.INTERNAL)
public final class Recipes {
    private final Delays delays;
    private final FaultHandler faults;
    private final WaiterKey.Created created;
    private final Locks locks;
    private final Elections elections;

    private Recipes(
            Kv kv, Watches watches, Leases leases, Delays delays, FaultHandler faults, WaiterKey.Created created) {
        this.delays = delays;
        this.faults = faults;
        this.created = created;
        KeyQueue queue = new KeyQueue(kv, watches, leases, delays, created);
        locks = new LockService(kv, queue);
        elections = new ElectionService(kv, watches, queue, faults);
    }

    /** Timer for the pauses between retries. */
    @API(status = API.Status.INTERNAL)
    public interface Delays {
        CompletableFuture<Void> afterMillis(long millis);
    }

    /**
     * Creates the services. They are thread-safe and hold no resources.
     *
     * @param kv key service
     * @param leases lease service; grants a lease for requests without one
     * @param faults receives exceptions from election observers
     */
    public static Recipes of(Kv kv, Watches watches, Leases leases, Delays delays, FaultHandler faults) {
        return new Recipes(kv, watches, leases, delays, faults, new WaiterKey.Created());
    }

    /** Returns the services of the same member for another caller. */
    public Recipes on(Kv kv, Watches watches, Leases leases) {
        return new Recipes(kv, watches, leases, delays, faults, created);
    }

    public Locks locks() {
        return locks;
    }

    public Elections elections() {
        return elections;
    }
}
