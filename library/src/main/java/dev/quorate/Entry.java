/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * A key with its value.
 *
 * @param keyBytes the key, without the prefix of the namespace
 * @param revision revision of the store at which the key was last written
 */
@API(status = API.Status.STABLE)
public record Entry(Bytes keyBytes, Bytes bytes, long revision) {
    static Entry of(KeyValue stored) {
        return new Entry(stored.key(), stored.value(), stored.modRevision());
    }

    static Optional<Entry> first(List<KeyValue> stored) {
        return stored.isEmpty() ? Optional.empty() : Optional.of(of(stored.get(0)));
    }

    /** Returns the key as text. Bytes that are not UTF-8 become U+FFFD. */
    public String key() {
        return keyBytes.toUtf8();
    }

    /** Returns the value as text. Bytes that are not UTF-8 become U+FFFD. */
    public String text() {
        return bytes.toUtf8();
    }

    /** Omits the value, which may be a secret. */
    @Override
    public String toString() {
        return "Entry[" + key() + ", " + bytes.length() + " bytes, revision " + revision + "]";
    }
}
