/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * The latest names that a client has found taken. Thread-safe. A try without a wait reads such a name first, because a
 * refused write costs three log entries: the grant, the transaction and the revocation.
 */
final class Refusals {
    private static final long BYTES_MAX = 4 << 20;
    private static final int ENTRY_BYTES = 128;

    /** A name with its namespace. The role is null for a claimed key. */
    record Name(Bytes stored, @Nullable Role role) {}

    private final SequencedSet<Name> names = new LinkedHashSet<>(); // guarded by this, like the next field
    private long bytes;

    synchronized boolean contains(Name name) {
        return names.contains(name);
    }

    synchronized void add(Name name) {
        if (names.add(new Name(name.stored.compact(), name.role))) {
            bytes += ENTRY_BYTES + name.stored.length();
        }
        while (bytes > BYTES_MAX && !names.isEmpty()) {
            remove(names.getFirst());
        }
    }

    synchronized void remove(Name name) {
        if (names.remove(name)) {
            bytes -= ENTRY_BYTES + name.stored.length();
        }
    }
}
