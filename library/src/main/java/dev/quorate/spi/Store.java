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
 */
@API(status = API.Status.INTERNAL)
public record Store(Services services, boolean remote, Runnable closer, Supplier<String> outage) {
    /** Returns a store inside this program. */
    public static Store embedded(Services services, Runnable closer) {
        return new Store(services, false, closer, () -> "");
    }
}
