/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyValue;
import org.apiguardian.api.API;

/**
 * A put or a deletion of a key.
 *
 * @param keyBytes the key, without the prefix of the namespace
 * @param bytes the new value; empty after a deletion
 * @param revision revision of the change. For a deletion that a {@link View} has found by listing again, the revision
 *     of that list
 * @param deleted whether the key was deleted, by a client or by the end of its lease
 */
@API(status = API.Status.STABLE)
public record Change(Bytes keyBytes, Bytes bytes, long revision, boolean deleted) {
    static Change of(Event event) {
        KeyValue stored = event.kv();
        return new Change(stored.key(), stored.value(), stored.modRevision(), event.type() == EventType.DELETE);
    }

    /** Returns the key as text. Bytes that are not UTF-8 become U+FFFD. */
    public String key() {
        return keyBytes.toUtf8();
    }

    /** Returns the new value as text. Bytes that are not UTF-8 become U+FFFD. */
    public String text() {
        return bytes.toUtf8();
    }

    /** Omits the value, which may be a secret. */
    @Override
    public String toString() {
        return "Change[" + key() + ", " + (deleted ? "deleted" : bytes.length() + " bytes") + ", revision " + revision
                + "]";
    }
}
