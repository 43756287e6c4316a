/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.server.datadir.DirectoryLock;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * The state that a member of an embedded store leaves to the member that replaces it: the lock of the data directory,
 * and what the features remember. Any other member has its own. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Carryover implements AutoCloseable {
    private final DirectoryLock lock = new DirectoryLock();
    private final Map<Class<?>, Object> states = new ConcurrentHashMap<>();

    /** Creates the state for a first member. */
    public Carryover() {}

    DirectoryLock lock() {
        return lock;
    }

    /** Returns the state of a feature, which the first member creates. */
    <T> T state(Class<T> type, Supplier<T> initial) {
        return type.cast(states.computeIfAbsent(type, absent -> initial.get()));
    }

    /** Releases the data directory. The last member must be closed. */
    @Override
    public void close() {
        lock.close();
    }
}
