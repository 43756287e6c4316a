/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.LeaseGrantRequest;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import java.util.BitSet;

/**
 * Writes of one client and the resulting keys. Almost every write puts a new key, so that a read finds each lost write.
 * Each hundredth key is deleted later, and each hundred writes grant a lease for five keys and revoke it. Every write
 * can be repeated. Confined to one thread at a time.
 */
final class WriteSequence {
    private static final int PERIOD = 100;
    private static final int DELETE = 20;
    private static final int GRANT = 50;
    private static final int REVOKE = 90;
    private static final int KEYS_PER_LEASE = 5;
    private static final long TTL_SECONDS = 3600;
    private static final long LEASES_PER_CLIENT = 10_000_000;

    private final int client;
    private final BitSet keys = new BitSet();
    private int position;

    WriteSequence(int client) {
        this.client = client;
    }

    private ByteString key(int number) {
        return ByteString.copyFromUtf8("load" + client + "/" + number);
    }

    private long lease() {
        return client * LEASES_PER_CLIENT + position / PERIOD + 1;
    }

    /** Returns the next write. It stays the same until it is acknowledged. */
    Message next() {
        int step = position % PERIOD;
        if (step == DELETE && position > PERIOD) {
            return DeleteRangeRequest.newBuilder()
                    .setKey(key(position - PERIOD + 1))
                    .build();
        }
        if (step == GRANT) {
            return LeaseGrantRequest.newBuilder()
                    .setID(lease())
                    .setTTL(TTL_SECONDS)
                    .build();
        }
        if (step == REVOKE) {
            return LeaseRevokeRequest.newBuilder().setID(lease()).build();
        }
        return PutRequest.newBuilder()
                .setKey(key(position))
                .setValue(ByteString.copyFromUtf8("value" + position))
                .setLease(step > GRANT && step <= GRANT + KEYS_PER_LEASE ? lease() : 0)
                .build();
    }

    /** Records that the last write of {@link #next} was acknowledged. */
    void acknowledge() {
        Message write = next();
        if (write instanceof DeleteRangeRequest) {
            keys.clear(position - PERIOD + 1);
        } else if (write instanceof LeaseRevokeRequest) {
            int grant = position - REVOKE + GRANT;
            keys.clear(grant + 1, grant + 1 + KEYS_PER_LEASE);
        } else if (write instanceof PutRequest) {
            keys.set(position);
        }
        position++;
    }

    /** Returns a request for all keys of this client. */
    RangeRequest range() {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("load" + client + "/"))
                .setRangeEnd(ByteString.copyFromUtf8("load" + client + "0"))
                .build();
    }

    /** Checks that a member holds exactly the keys that result from the acknowledged writes. */
    void check(RangeResponse response, String member) {
        BitSet found = new BitSet();
        response.getKvsList().forEach(entry -> {
            String key = entry.getKey().toStringUtf8();
            String number = key.substring(key.indexOf('/') + 1);
            if (entry.getValue().toStringUtf8().equals("value" + number)) {
                found.set(Integer.parseInt(number));
            }
        });
        found.xor(keys);
        if (!found.isEmpty()) {
            throw new AssertionError("after " + position + " writes of client " + client + ", " + member
                    + " differs in " + found.cardinality() + " keys: " + found);
        }
    }
}
