/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import java.util.concurrent.atomic.AtomicBoolean;
import org.apiguardian.api.API;

/**
 * The storage engine that a setting has named, as opposed to a default. Among a member's adapters, it permits one
 * conversion of the store to that engine. Members that restart with the same adapters convert nothing. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class NamedEngine {
    private final String name;
    private final AtomicBoolean used = new AtomicBoolean();

    /** Creates the permission for the first startup. */
    public NamedEngine(String name) {
        this.name = name;
    }

    /** Returns whether a startup may convert its store to an engine. Only the first call can return true. */
    public boolean permitsConversion(String engine) {
        return !used.getAndSet(true) && name.equals(engine);
    }
}
