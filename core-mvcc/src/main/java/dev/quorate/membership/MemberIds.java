/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.membership;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Calculates the ids of members and clusters in the same way as etcd, so that data directories and peers are
 * compatible.
 *
 * <p>A member id is the start of the SHA-1 hash of the sorted peer URLs and the cluster token. A cluster id is that of
 * the member ids. Source: etcd v3.7.1, {@code server/etcdserver/api/membership/member.go}, {@code cluster.go}.
 */
@API(status = API.Status.INTERNAL)
public final class MemberIds {
    /** Four digits of a random id. Not the last four, with which older releases begin their request ids. */
    private static final long RANDOM_MARK = 0xa070_0000L;

    private MemberIds() {}

    /** Returns an id for the autopilot, from 47 random bits. It is positive, since Raft reserves the highest ids. */
    public static long ofRandom(long bits) {
        return (bits & 0x7fff_ffff_0000_ffffL) | RANDOM_MARK;
    }

    /** Returns whether an id has the form of {@link #ofRandom}, as one of 131,072 calculated ids has too. */
    public static boolean isRandom(long id) {
        return id == ofRandom(id);
    }

    /**
     * Calculates the id of a member of a new cluster.
     *
     * @param peerUrls the peer URLs, in any order
     * @return the id, unsigned
     */
    public static long ofMember(List<String> peerUrls, String token) {
        StringBuilder text = new StringBuilder();
        peerUrls.stream().sorted().forEach(text::append);
        return beginning(text.append(token).toString().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Calculates the id of a member that is added to an existing cluster. The time distinguishes it from earlier
     * members with the same URLs.
     *
     * @param peerUrls the peer URLs, in any order
     * @param wallSeconds the current Unix time in seconds
     * @return the id, unsigned
     */
    public static long ofAdded(List<String> peerUrls, long wallSeconds) {
        return ofMember(peerUrls, Long.toString(wallSeconds));
    }

    /**
     * Calculates the id of a cluster.
     *
     * @param memberIds ids of the initial members, in any order
     * @return the id, unsigned
     */
    public static long ofCluster(Collection<Long> memberIds) {
        ByteBuffer bytes = ByteBuffer.allocate(memberIds.size() * Long.BYTES);
        memberIds.stream().sorted(Long::compareUnsigned).forEach(bytes::putLong);
        return beginning(bytes.array());
    }

    private static long beginning(byte[] text) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-1").digest(text))
                    .getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-1 is not available", e);
        }
    }
}
