/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * Names of the calls that etcd supports, and their encoding. The HTTP transport maps them to etcd's paths.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/etcdhttp/peer.go}, {@code server/lease/leasehttp/http.go}.
 */
@API(status = API.Status.STABLE)
public final class PeerCallNames {
    /** Member list. No request; the response is JSON. */
    public static final String MEMBERS = "members";

    /** Versions of server and cluster. No request; the response is JSON. */
    public static final String VERSION = "version";

    /** Promotes a learner. The request is its id in decimal digits; the response is the new member list in JSON. */
    public static final String PROMOTE = "promote";

    /**
     * Promotes a learner with the permissions of a client. The request is the id in decimal digits, a space, and the
     * token of the client, which may be empty. The response is that of {@link #PROMOTE}. In etcd's protocol it is the
     * same request, with the header {@code Authorization}.
     */
    public static final String PROMOTE_AS = "promote-as";

    /**
     * Checks whether a learner may be promoted, and changes nothing. The request is that of {@link #PROMOTE}; the
     * response is empty. etcd does not support this call.
     */
    public static final String CHECK_PROMOTION = "check-promotion";

    /** Start of the error text of a promotion whose caller lacks the permission. The reason follows. */
    public static final String PROMOTION_DENIED = "promotion denied: ";

    /** Renews a lease. {@code etcdserverpb.LeaseKeepAliveRequest} and {@code LeaseKeepAliveResponse}. */
    public static final String KEEP_ALIVE = "keep-alive";

    /** Returns the remaining TTL of a lease. {@code leasepb.LeaseInternalRequest} and {@code LeaseInternalResponse}. */
    public static final String TIME_TO_LIVE = "time-to-live";

    /** Returns the hash of the key-value store. The request is JSON with a revision; the response is JSON. */
    public static final String HASH_KV = "hash-kv";

    /** Returns whether a downgrade is enabled. No request; the response is {@code true} or {@code false}. */
    public static final String DOWNGRADE_ENABLED = "downgrade-enabled";

    /**
     * Exchanges the state of two instances of the autopilot. etcd does not support this call. During a restore, the
     * request lists every member id that the snapshot has ever used, so a transport must accept 4 MiB, or 390,000 ids.
     */
    @API(status = API.Status.INTERNAL)
    public static final String AUTOPILOT = "autopilot";

    private PeerCallNames() {}
}
