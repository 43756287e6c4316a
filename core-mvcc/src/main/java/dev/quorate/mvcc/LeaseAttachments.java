/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import java.util.function.ObjLongConsumer;
import org.apiguardian.api.API;

/**
 * The leases of a member and the keys attached to them, as the store needs them. Implemented by the lessor.
 *
 * <p>Called by the apply thread, and by {@link MvccStore#open} before that thread starts. So all members get the same
 * result at the same log entry. Must not block.
 */
@API(status = API.Status.INTERNAL)
public interface LeaseAttachments {
    /** Has no leases. */
    LeaseAttachments NONE = new LeaseAttachments() {
        @Override
        public boolean exists(long id) {
            return false;
        }

        @Override
        public long leaseOf(Bytes key) {
            return 0;
        }

        @Override
        public void attach(long id, Bytes key) {}

        @Override
        public void detach(long id, Bytes key) {}

        @Override
        public void forEachAttached(ObjLongConsumer<Bytes> visitor) {}
    };

    /**
     * Returns whether a lease exists.
     *
     * @param id the lease, not 0
     * @return true if it was granted and not revoked
     */
    boolean exists(long id);

    /**
     * Returns the lease of a key.
     *
     * @return the lease, or 0 if there is none
     */
    long leaseOf(Bytes key);

    /**
     * Attaches a key to a lease. If the key was attached to another lease, the caller has called {@link #detach}
     * before.
     *
     * @param id the lease, not 0; ignored if it does not exist, because a stored key may refer to a revoked lease
     * @param key the key, which must not share a larger array
     */
    void attach(long id, Bytes key);

    /**
     * Detaches a key from its lease.
     *
     * @param id the lease, as returned by {@link #leaseOf}
     */
    void detach(long id, Bytes key);

    /**
     * Visits the attached keys in any order, while the apply thread waits.
     *
     * @param visitor receives each key and its lease
     */
    void forEachAttached(ObjLongConsumer<Bytes> visitor);
}
