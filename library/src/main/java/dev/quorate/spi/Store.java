/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spi;

import dev.quorate.api.inbound.Services;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * An open store.
 *
 * @param services its services; futures may complete on the threads of a member or of a connection
 * @param limited returns the services with another timeout; null unless the store is {@link #remote}
 * @param closer releases the store, and returns when that is done
 * @param outage returns why there is no connection; empty if there is one
 * @param retentions asks the store's own compaction to wait for a list that is about to begin
 * @param probed the services for probes of the connection, which fail with {@code NO_LEADER} instead of hiding it
 */
@API(status = API.Status.INTERNAL)
public record Store(
        Services services,
        @Nullable Function<Duration, Services> limited,
        Runnable closer,
        Supplier<String> outage,
        Supplier<Retention> retentions,
        Services probed) {
    /** Keeps the revision of one list, within limits of time and size. Thread-safe. */
    public interface Retention {
        /** Notes that the list is still being read, at a revision. */
        default void renew(long revision) {}

        /** Lets the compaction go on. Further calls do nothing. */
        default void release() {}
    }

    /** Creates a store whose ordinary services suit probes too. */
    public Store(
            Services services,
            @Nullable Function<Duration, Services> limited,
            Runnable closer,
            Supplier<String> outage,
            Supplier<Retention> retentions) {
        this(services, limited, closer, outage, retentions, services);
    }

    /** Creates a store whose compaction waits for no list. */
    public Store(
            Services services,
            @Nullable Function<Duration, Services> limited,
            Runnable closer,
            Supplier<String> outage) {
        this(services, limited, closer, outage, () -> new Retention() {});
    }

    /** Returns a store inside this program. */
    public static Store embedded(Services services, Runnable closer) {
        return new Store(services, null, closer, () -> outageOf(services));
    }

    /** Returns this store with other services for probes. */
    public Store withProbed(Services other) {
        return new Store(services, limited, closer, outage, retentions, other);
    }

    /** Returns whether the services retry calls and keep the timeout themselves. */
    public boolean remote() {
        return limited != null;
    }

    /** Returns the services of a remote store with another timeout. */
    public Services withTimeLimit(Duration limit) {
        return Objects.requireNonNull(limited).apply(limit);
    }

    private static String outageOf(Services services) {
        try {
            return services.health().databaseFault().orElse("");
        } catch (RuntimeException e) {
            return ""; // the program's own services need not have health checks
        }
    }
}
