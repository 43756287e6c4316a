/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.text.KeyText;
import dev.quorate.server.offline.ImportedStore;
import dev.quorate.server.offline.StoreContent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Keys from the v2 store, on their way into a store that may have keys of the v3 API.
 *
 * <p>Indexes of the v2 store and revisions are unrelated numbers. If the v3 store was ever written, its revision is
 * added to all indexes, so that the new keys follow its history.
 */
final class NewKeys {
    private static final int NAMES_MAX = 5;

    private final StoreContent before;
    private final long offset;
    private final List<KeyValue> added = new ArrayList<>();
    private final List<KeyValue> shared = new ArrayList<>(); // keys of the v3 store with the same value
    private final List<Bytes> conflicts = new ArrayList<>();

    NewKeys(StoreContent before) {
        this.before = before;
        this.offset = before.revision() > 1 ? before.revision() : 0;
    }

    void add(KeyValue key) {
        if (key.key().isEmpty() || key.modRevision() < 1 || key.modRevision() > Long.MAX_VALUE - 1 - offset) {
            throw new IllegalArgumentException("the transformer has written the key " + KeyText.of(key.key())
                    + " with the mod revision " + key.modRevision() + ": a key needs a name and a positive revision");
        }
        KeyValue existing = offset == 0 ? null : before.get(key.key());
        if (existing == null) {
            added.add(offset == 0 ? key : shifted(key));
        } else if (existing.value().equals(key.value())) {
            shared.add(existing);
        } else {
            conflicts.add(key.key());
        }
    }

    private KeyValue shifted(KeyValue key) {
        return new KeyValue(
                key.key(),
                key.createRevision() + offset,
                key.modRevision() + offset,
                key.version(),
                key.value(),
                key.lease());
    }

    /** Returns whether a range contains a key that the v3 store did not have. */
    boolean anyIn(KeyRange range) {
        return added.stream().anyMatch(key -> range.contains(key.key()));
    }

    /** Returns the number of keys whose revisions differ from their indexes in the v2 store. */
    long renumbered() {
        return offset == 0 ? 0 : count();
    }

    /** Returns the number of keys that were added, including those that the v3 store has already. */
    long count() {
        return added.size() + (long) shared.size() + conflicts.size();
    }

    /**
     * Stores the keys.
     *
     * @param mayRepeat whether a key may occur several times, as the versions of one key
     * @throws IllegalArgumentException if a key would replace another one
     */
    void writeTo(ImportedStore store, boolean mayRepeat) {
        if (!conflicts.isEmpty()) {
            throw new IllegalArgumentException(conflicts.size() + " keys exist in the v2 and the v3 store with"
                    + " different values: "
                    + conflicts.stream().limit(NAMES_MAX).map(KeyText::of).toList()
                    + ". Delete one of each pair with etcd, or use --prefix or --transformer. If the v2 keys are"
                    + " obsolete, start the server with --v2-deprecation=write-only-drop-data instead");
        }
        added.sort(Comparator.comparingLong(KeyValue::modRevision));
        long sub = 0;
        for (int i = 0; i < added.size(); i++) {
            sub = i > 0 && added.get(i - 1).modRevision() == added.get(i).modRevision() ? sub + 1 : 0;
            store.put(added.get(i), sub);
        }
        added.sort(Comparator.comparing(KeyValue::key)); // stable, so the last version of a key stays last
        for (int i = 0; i < added.size(); i++) {
            if (!mayRepeat && isSuperseded(i)) {
                throw new IllegalArgumentException(
                        "several v2 keys become " + KeyText.of(added.get(i).key())
                                + ", because their names are not valid UTF-8: rename them with etcd");
            }
        }
    }

    private boolean isSuperseded(int at) {
        return at + 1 < added.size()
                && added.get(at + 1).key().equals(added.get(at).key());
    }

    /**
     * Checks that a store has each of these keys with its lease.
     *
     * @return the number of keys that the v3 store did not have
     */
    long requireIn(StoreContent result) {
        long distinct = 0;
        for (int i = 0; i < added.size(); i++) {
            if (!isSuperseded(i)) {
                require(added.get(i), result);
                distinct++;
            }
        }
        shared.forEach(key -> require(key, result));
        return distinct;
    }

    private static void require(KeyValue key, StoreContent result) {
        if (!key.equals(result.get(key.key()))) {
            throw Conversion.mismatch("the key " + KeyText.of(key.key()) + " is missing or has another content");
        }
        if (key.lease() != 0 && !result.leases().contains(key.lease())) {
            throw Conversion.mismatch("the lease of the key " + KeyText.of(key.key()) + " does not exist");
        }
    }
}
