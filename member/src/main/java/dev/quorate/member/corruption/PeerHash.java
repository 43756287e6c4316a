/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.corruption;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.schema.HashRecord;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Response of another member to the request for its hash.
 *
 * @param memberId id of the member, unsigned
 * @param hash the hash; null if the request has failed
 * @param failure reason of the failure; empty if there is a hash
 */
@API(status = API.Status.INTERNAL)
public record PeerHash(
        long memberId, List<String> urls, @Nullable HashRecord hash, String failure) {
    /** Copies the list. */
    public PeerHash {
        urls = List.copyOf(urls);
    }

    /**
     * Decodes a response.
     *
     * @param memberId id of the member, unsigned
     * @return the hash; a failure if the response is malformed
     */
    public static PeerHash decode(long memberId, List<String> urls, Bytes json) {
        try {
            return new PeerHash(memberId, urls, HashRecord.decode(json), "");
        } catch (IllegalArgumentException e) {
            return failed(memberId, urls, FailureText.of(e));
        }
    }

    /**
     * Returns the outcome of a failed request.
     *
     * @param memberId id of the member, unsigned
     * @param reason reason of the failure
     */
    public static PeerHash failed(long memberId, List<String> urls, String reason) {
        return new PeerHash(memberId, urls, null, reason);
    }

    String id() {
        return Long.toHexString(memberId);
    }
}
