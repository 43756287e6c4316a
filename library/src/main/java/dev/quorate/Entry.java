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
 * @param createRevision revision at which the key was created. Like the next two components, it is 0 in an entry that
 *     an {@linkplain Quorate#update(String, String, java.time.Duration, java.util.function.Function) update} has
 *     replayed from its receipt
 * @param version number of writes since the key was created, starting with 1
 * @param lease ID of the lease with which the key expires; 0 if it has none
 */
@API(status = API.Status.STABLE)
public record Entry(Bytes keyBytes, Bytes bytes, long revision, long createRevision, long version, long lease) {
    static Entry of(KeyValue stored) {
        return new Entry(
                stored.key(),
                stored.value(),
                stored.modRevision(),
                stored.createRevision(),
                stored.version(),
                stored.lease());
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
