/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.corruption;

import dev.quorate.schema.HashRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Hashes of the keys of all members.
 *
 * <p>There is one implementation for a running member, and one for the start, when there is no Raft node yet. Called by
 * the checks of this package. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public interface MemberHashes {
    /**
     * Returns the id of this member.
     *
     * @return the id, unsigned
     */
    long memberId();

    /** Hashes the keys of this member up to its current revision. Reads all keys. */
    CompletableFuture<HashRecord> own();

    /** Returns whether this member is known to have a key at a revision. */
    boolean hasKeysAt(long revision);

    /**
     * Asks every other member for its hash.
     *
     * @param revision the revision up to which to hash; 0 for the current revision of each member
     * @return one element per member; never fails
     */
    CompletableFuture<List<PeerHash>> ofPeers(long revision);
}
