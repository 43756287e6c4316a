/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.migrate;

import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.ctl.client.Client;
import dev.quorate.migrate.live.LiveTarget.Put;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Grants the leases of a live copy: one for each key, so that a client can renew or revoke it without an effect on
 * other keys. The upper bits of the ids are a mark of the job, and the lower bits count from a random number.
 */
final class CopyLeases {

    private static final long COUNTER = (1L << 40) - 1;

    private final long mark;
    private long next = new SecureRandom().nextLong();

    /** @param jobHash hash that is equal for all runs of the job */
    CopyLeases(long jobHash) {
        mark = (jobHash & Long.MAX_VALUE & ~COUNTER) | (COUNTER + 1); // positive
    }

    /** Returns whether a run of this job has granted a lease. */
    boolean isOwn(long id) {
        return (id & ~COUNTER) == mark;
    }

    /**
     * Sends all requests before it waits for the first response, so that the cluster commits them together.
     *
     * @return the lease of each put; 0 if it has no TTL
     */
    long[] grant(Client client, List<Put> puts) {
        long[] ids = new long[puts.size()];
        List<CompletableFuture<?>> responses = new ArrayList<>();
        for (int i = 0; i < ids.length; i++) {
            if (puts.get(i).ttlSeconds() > 0) {
                ids[i] = mark | (next++ & COUNTER);
                responses.add(client.services()
                        .leases()
                        .grant(new LeaseGrantRequest(puts.get(i).ttlSeconds(), ids[i])));
            }
        }
        responses.forEach(Client::await);
        return ids;
    }
}
