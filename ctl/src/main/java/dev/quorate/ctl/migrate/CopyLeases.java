/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.migrate;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.GrpcStream;
import dev.quorate.migrate.live.LiveTarget.Put;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Grants the leases of a live copy: one for each key, so that a client can renew or revoke it without an effect on
 * other keys. The upper bits of the ids are a mark of the job, and the lower bits count from a random number.
 */
final class CopyLeases {
    private static final String GRANT = "etcdserverpb.Lease/LeaseGrant";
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
        List<Runnable> responses = new ArrayList<>();
        for (int i = 0; i < ids.length; i++) {
            if (puts.get(i).ttlSeconds() > 0) {
                ids[i] = mark | (next++ & COUNTER);
                LeaseGrantRequest request = new LeaseGrantRequest(puts.get(i).ttlSeconds(), ids[i]);
                Consumer<ProtoWriter> message = out -> LeaseMessages.write(out, request);
                GrpcStream call = client.open(GRANT, message);
                responses.add(() -> await(client, call, message));
            }
        }
        responses.forEach(Runnable::run);
        return ids;
    }

    private static void await(Client client, GrpcStream call, Consumer<ProtoWriter> message) {
        try {
            while (call.receive(client.deadline()) != null) {} // the status follows the response
        } catch (EtcdException first) { // a single call renews an expired token, and stays below a limit of streams
            try {
                client.write(GRANT, message, LeaseMessages::grantResponse);
            } catch (EtcdException second) {
                if (!second.is(EtcdError.LEASE_EXIST) || first.is(EtcdError.LEASE_EXIST)) {
                    throw second;
                }
            }
        }
    }
}
