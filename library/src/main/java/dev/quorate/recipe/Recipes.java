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
public record Recipes(Locks locks, Elections elections) {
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
        KeyQueue queue = new KeyQueue(kv, watches, leases, delays);
        return new Recipes(new LockService(kv, queue), new ElectionService(kv, watches, queue, faults));
    }
}
