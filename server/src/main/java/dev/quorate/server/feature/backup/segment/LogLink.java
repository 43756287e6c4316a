/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.raft.spi.Entry;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import org.apiguardian.api.API;

/**
 * Identifies an entry. Index and term would suffice within one log, but a clone continues with the same terms.
 *
 * @param hash the first 64 bits of the SHA-256 of its data; 0 if the writer no longer had the entry
 */
@API(status = API.Status.INTERNAL)
public record LogLink(long index, long term, long hash) {
    public static LogLink of(Entry entry) {
        MessageDigest digest = VerifiedSnapshots.sha256();
        Bytes data = entry.data();
        digest.update(data.sharedArray(), data.sharedOffset(), data.length());
        return new LogLink(
                entry.index(), entry.term(), ByteBuffer.wrap(digest.digest()).getLong());
    }

    /** Returns whether another link to the same index is of a different log. */
    public boolean contradicts(LogLink other) {
        return term != other.term || (hash != 0 && other.hash != 0 && hash != other.hash);
    }
}
