/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.HoldLostException;
import dev.quorate.NamedLocks;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * {@link NamedLocks} as a registry of Spring Integration.
 *
 * <p>The owner of a lost lock gets {@link HoldLostException} when it locks again. That is the heartbeat of
 * {@code LockRegistryLeaderInitiator}, which unlocks after an exception, but would not unlock after the result false.
 */
final class QuorateLockRegistry implements LockRegistry<Lock> {
    private final NamedLocks locks;

    QuorateLockRegistry(NamedLocks locks) {
        this.locks = locks;
    }

    @Override
    public Lock obtain(Object key) {
        // The text of any other object may differ between processes, which would then not exclude each other.
        if (!(key instanceof CharSequence || key instanceof Number || key instanceof UUID || key instanceof Enum<?>)) {
            throw new IllegalArgumentException(
                    "the key of a lock must be a text, a number, a UUID or an enum constant");
        }
        return locks.get(key instanceof Enum<?> constant ? constant.name() : key.toString());
    }

    /** Returns the number of locks that this registry remembers. */
    int size() {
        return locks.size();
    }
}
