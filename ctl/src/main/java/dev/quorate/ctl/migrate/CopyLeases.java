/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.V2Layout;
import dev.quorate.ctl.client.Client;
import dev.quorate.migrate.live.LiveTarget.Put;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Grants the leases of a live copy: one for each node with a TTL of its own, as in {@link V2Layout}. After their type,
 * the ids have a mark of the job, and the lower bits count from a random number.
 */
final class CopyLeases {
    private static final long COUNTER = (1L << 32) - 1;
    private static final long UNTYPED_COUNTER = (1L << 40) - 1;

    private final long mark;
    private final long untypedMark; // stored copies can have ids without a type
    private final Map<Bytes, Long> directories = new HashMap<>();
    private long next = new SecureRandom().nextLong();

    /** @param jobHash hash that is equal for all runs of the job */
    CopyLeases(long jobHash) {
        mark = jobHash & (0xFFFFL << 32);
        untypedMark = (jobHash & Long.MAX_VALUE & ~UNTYPED_COUNTER) | (UNTYPED_COUNTER + 1);
    }

    /** Returns whether a run of this job has granted a lease. */
    boolean isOwn(long id) {
        return (id & ~COUNTER) == V2Layout.migratedLease(true, mark)
                || (id & ~COUNTER) == V2Layout.migratedLease(false, mark)
                || (id & ~UNTYPED_COUNTER) == untypedMark;
    }

    /**
     * Sends all requests before it waits for the first response, so that the cluster commits them together. Renews the
     * lease of a directory that an earlier transaction has begun, since it must last until the directory is complete.
     *
     * @return the lease of each put; 0 if it has no TTL
     */
    long[] grant(Client client, List<Put> puts) {
        long[] ids = new long[puts.size()];
        Map<Long, CompletableFuture<?>> responses = new HashMap<>();
        var leases = client.services().leases();
        for (int i = 0; i < ids.length; i++) {
            Put put = puts.get(i);
            if (put.ttlSeconds() > 0) {
                boolean begun = directories.containsKey(put.directory());
                ids[i] = put.directory().isEmpty()
                        ? nextId(false)
                        : directories.computeIfAbsent(put.directory(), _ -> nextId(true));
                LeaseGrantRequest request = new LeaseGrantRequest(put.ttlSeconds(), ids[i]);
                responses.computeIfAbsent(
                        ids[i],
                        id -> begun
                                ? leases.keepAlive(id)
                                        .thenCompose(renewed -> renewed.ttlSeconds() > 0
                                                ? CompletableFuture.completedFuture(null)
                                                : leases.grant(request))
                                : leases.grant(request));
            }
        }
        responses.values().forEach(Client::await);
        return ids;
    }

    private long nextId(boolean directory) {
        return V2Layout.migratedLease(directory, mark | (next++ & COUNTER));
    }
}
