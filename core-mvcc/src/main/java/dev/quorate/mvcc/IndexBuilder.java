/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Builds the key index of a new store from the records that are copied into it, so that they need not be read again.
 * Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class IndexBuilder {
    private final long memoryBytesMax;
    private @Nullable IndexLoader loader = new IndexLoader();
    private String problem = "";

    /**
     * Creates a builder without records.
     *
     * @param memoryBytesMax the builder gives up if the index needs more memory
     */
    public IndexBuilder(long memoryBytesMax) {
        this.memoryBytesMax = memoryBytesMax;
    }

    /** Adds the next row of the bucket of keys. A problem is reported by {@link #save}. */
    public void add(Bytes revisionKey, Bytes record) {
        IndexLoader index = loader;
        if (index == null) {
            return;
        }
        try {
            index.add(revisionKey, record);
            if (index.memoryBytes() > memoryBytesMax) {
                giveUp("the heap of this process is too small for it");
            }
        } catch (RuntimeException e) { // the copy may still be of use, and the start will find the same record
            giveUp("a record is not valid: " + FailureText.of(e));
        }
    }

    private void giveUp(String reason) {
        loader = null;
        problem = reason;
    }

    /** Returns the index so far, or an empty one if the builder has given up. The caller reads the missing records. */
    IndexLoader loader() {
        return loader == null ? new IndexLoader() : loader;
    }

    /**
     * Stamps the store and saves the index, unless the store is small. Call it once.
     *
     * @param engine the complete store; it has the added records, and perhaps later ones
     * @throws IOException if the index was not built or cannot be written. The store is valid without it
     */
    public void save(StorageEngine engine, IndexFile file) throws IOException {
        IndexLoader index = loader;
        if (index == null) {
            throw new IOException(problem);
        }
        SavedIndex saved = new SavedIndex(engine, new NamedLeases(), file, index);
        SavedIndex.Copy copy = saved.isDue(true) ? saved.copy() : null;
        if (copy != null) {
            copy.save();
        }
    }

    /** The leases that the records name. The start ignores those that do not exist, as if it had read the records. */
    private static final class NamedLeases implements LeaseAttachments {
        private final Map<Bytes, Long> leases = new LinkedHashMap<>();

        @Override
        public boolean exists(long id) {
            return true;
        }

        @Override
        public long leaseOf(Bytes key) {
            return leases.getOrDefault(key, 0L);
        }

        @Override
        public void attach(long id, Bytes key) {
            leases.put(key, id);
        }

        @Override
        public void detach(long id, Bytes key) {
            leases.remove(key);
        }

        @Override
        public void forEachAttached(ObjLongConsumer<Bytes> visitor) {
            leases.forEach(visitor::accept);
        }
    }
}
