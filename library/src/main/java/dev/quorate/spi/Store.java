/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spi;

import dev.quorate.api.inbound.Services;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * An open store.
 *
 * @param services its services; futures may complete on the threads of a member or of a connection
 * @param remote whether the services repeat calls and keep the time limit themselves
 * @param closer releases the store, and returns when that is done
 * @param outage returns why there is no connection; empty if there is one
 * @param retentions asks the store's own compaction to wait for a list that is about to begin
 */
@API(status = API.Status.INTERNAL)
public record Store(
        Services services, boolean remote, Runnable closer, Supplier<String> outage, Supplier<Retention> retentions) {
    /** Keeps the revision of one list, within limits of time and size. Thread-safe. */
    public interface Retention {
        /** Notes that the list is still being read, at a revision. */
        default void renew(long revision) {}

        /** Lets the compaction go on. Further calls do nothing. */
        default void release() {}
    }

    /** Creates a store whose compaction waits for no list. */
    public Store(Services services, boolean remote, Runnable closer, Supplier<String> outage) {
        this(services, remote, closer, outage, () -> new Retention() {});
    }

    /** Returns a store inside this program. */
    public static Store embedded(Services services, Runnable closer) {
        return new Store(services, false, closer, () -> outageOf(services));
    }

    private static String outageOf(Services services) {
        try {
            return services.health().databaseFault().orElse("");
        } catch (RuntimeException e) {
            return ""; // the program's own services need not have health checks
        }
    }
}
