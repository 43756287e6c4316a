/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import java.io.IOException;
import java.util.List;

/**
 * Registry of one new cluster in a discovery service. Methods block. They throw {@link UnavailableException} if the
 * service cannot be reached, and another {@link IOException} if a retry cannot succeed.
 */
interface Registry extends AutoCloseable {
    /**
     * Registered member.
     *
     * @param id member id in hexadecimal
     * @param value the member as in {@code --initial-cluster}
     * @param createdIndex order of the registration
     */
    record Entry(String id, String value, long createdIndex) {}

    /** Returns the number of members that the new cluster will have. */
    int size() throws IOException;

    /** Returns the registered members in the order of their registration. */
    List<Entry> entries() throws IOException;

    /** Registers a member. A v3 registry replaces an entry with the same id; a v2 registry refuses it. */
    void register(String id, String value) throws IOException;

    /** Waits until a member has registered since the last call of {@link #entries}. May also return spuriously. */
    void awaitChange() throws IOException;

    @Override
    void close();
}
