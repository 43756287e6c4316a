/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.wire.etcdserverpb.CompactionRequest;
import dev.quorate.wire.etcdserverpb.Compare;
import dev.quorate.wire.etcdserverpb.DefragmentRequest;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.LeaseGrantRequest;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.ResponseHeader;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Client that sends random requests until its connection closes, and records each request with its response. */
final class Client {
    /** Connection to one server or to the members of a cluster. */
    interface Connection {
        /** Returns whether the client should continue. */
        boolean isOpen();

        /** Sends a request and waits for the response. */
        Message call(Message request);

        /**
         * Called when a request failed and its outcome is unknown.
         *
         * @param cause the failure; thrown again if a crash does not explain it
         */
        void onUnknownOutcome(StatusRuntimeException cause);
    }

    private static final int KEYS = 200;

    private final Connection connection;
    private final String name;
    private final Random random;
    private final AtomicLong knownRevision;
    private final long compactableRevision;
    private final long compacted;
    private final boolean defragments;
    private final List<RecordedRequest> recorded = new ArrayList<>();
    private final List<Long> leases = new ArrayList<>();
    private long lastModRevision;
    private long count;

    /**
     * Creates a client.
     *
     * @param connection connection to the server
     * @param name prefix of all written values; makes them unique among clients
     * @param random source of the requests
     * @param knownRevision highest revision in any response so far, shared by all clients
     * @param past history before this load; compactions go no further than its last revision
     * @param existingLeases leases that this client may use and revoke
     * @param defragments whether the client sends defragment requests
     */
    Client(
            Connection connection,
            String name,
            Random random,
            AtomicLong knownRevision,
            History past,
            List<Long> existingLeases,
            boolean defragments) {
        this.connection = connection;
        this.name = name;
        this.random = random;
        this.knownRevision = knownRevision;
        this.compactableRevision = past.revision();
        this.compacted = past.compactRevision();
        this.defragments = defragments;
        leases.addAll(existingLeases);
    }

    List<RecordedRequest> recorded() {
        return Collections.unmodifiableList(recorded);
    }

    void run() {
        while (connection.isOpen()) {
            send(next());
        }
    }

    /**
     * Sends a few requests while no other client is active and reads a key after each. An acknowledged write must be
     * visible at once, even if no later write follows.
     */
    void runAlone(int requests) {
        for (int i = 0; i < requests && connection.isOpen(); i++) {
            send(next());
            send(RangeRequest.newBuilder().setKey(key()).build());
        }
    }

    private void send(Message request) {
        long revisionMin = knownRevision.get();
        Message response;
        try {
            response = connection.call(request);
        } catch (StatusRuntimeException e) {
            if (wasRejected(e)) {
                return;
            }
            recorded.add(new RecordedRequest(request, null, revisionMin));
            if (!isCompactionOnAFullDisk(request, e)) {
                connection.onUnknownOutcome(e);
            }
            return;
        }
        recorded.add(new RecordedRequest(request, response, revisionMin));
        ResponseHeader header = header(response);
        if (header != null) {
            knownRevision.accumulateAndGet(header.getRevision(), Math::max);
            lastModRevision = header.getRevision();
        }
        if (request instanceof LeaseGrantRequest grant) {
            leases.add(grant.getID());
        }
    }

    /**
     * Returns whether the server rejected the request without effect, because of a compacted revision, a revoked lease
     * or a resource limit.
     */
    private static boolean wasRejected(StatusRuntimeException e) {
        return e.getStatus().getCode() == Status.Code.OUT_OF_RANGE
                || e.getStatus().getCode() == Status.Code.NOT_FOUND
                || e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED;
    }

    /** A physical compaction syncs the store, so its caller gets the error with which the member then stops. */
    private static boolean isCompactionOnAFullDisk(Message request, StatusRuntimeException e) {
        return request instanceof CompactionRequest compaction
                && compaction.getPhysical()
                && e.toString().matches("(?is).*(no space left on device|file too large).*");
    }

    static @Nullable ResponseHeader header(Message response) {
        var field = response.getDescriptorForType().findFieldByName("header");
        return response.hasField(field) ? (ResponseHeader) response.getField(field) : null;
    }

    private Message next() {
        int choice = random.nextInt(1000);
        if (choice < 450) {
            return put(key());
        } else if (choice < 520) {
            return DeleteRangeRequest.newBuilder().setKey(key()).build();
        } else if (choice < 540) {
            ByteString from = key();
            return DeleteRangeRequest.newBuilder()
                    .setKey(from)
                    .setRangeEnd(from.concat(ByteString.copyFromUtf8("~")))
                    .build();
        } else if (choice < 680) {
            return txn();
        } else if (choice < 940) {
            return range();
        } else if (choice < 965) {
            return LeaseGrantRequest.newBuilder()
                    .setID(random.nextLong() >>> 1 | 1)
                    .setTTL(100_000)
                    .build();
        } else if (choice < 985) {
            return leases.isEmpty()
                    ? put(key())
                    : LeaseRevokeRequest.newBuilder()
                            .setID(leases.remove(random.nextInt(leases.size())))
                            .build();
        } else if (choice < 992 && compactableRevision > Math.max(2, compacted)) {
            return compaction();
        } else if (defragments && choice > 996) {
            return DefragmentRequest.getDefaultInstance();
        }
        return put(key());
    }

    private CompactionRequest compaction() {
        long least = Math.max(1, compacted) + 1;
        return CompactionRequest.newBuilder()
                .setRevision(least + (long) (random.nextDouble() * (compactableRevision - least + 1)))
                .setPhysical(random.nextInt(4) == 0)
                .build();
    }

    private ByteString key() {
        return ByteString.copyFromUtf8("k" + random.nextInt(KEYS));
    }

    private PutRequest put(ByteString key) {
        StringBuilder value =
                new StringBuilder(name).append('i').append(count++).append(' ');
        int length = random.nextInt(40) == 0 ? random.nextInt(60_000) : random.nextInt(120);
        value.append("x".repeat(length));
        PutRequest.Builder put =
                PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value.toString()));
        if (!leases.isEmpty() && random.nextInt(5) == 0) {
            put.setLease(leases.get(random.nextInt(leases.size())));
        }
        return put.build();
    }

    private TxnRequest txn() {
        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < 4) {
            int number = random.nextInt(KEYS);
            if (!numbers.contains(number)) {
                numbers.add(number);
            }
        }
        List<ByteString> keys = numbers.stream()
                .map(number -> ByteString.copyFromUtf8("k" + number))
                .toList();
        Compare.Builder compare = Compare.newBuilder().setKey(keys.get(random.nextInt(2)));
        switch (random.nextInt(3)) {
            case 0 ->
                compare.setTarget(Compare.CompareTarget.MOD)
                        .setResult(Compare.CompareResult.LESS)
                        .setModRevision(Math.max(1, lastModRevision - random.nextInt(200)));
            case 1 ->
                compare.setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.GREATER)
                        .setVersion(random.nextInt(4));
            default ->
                compare.setTarget(Compare.CompareTarget.CREATE)
                        .setResult(Compare.CompareResult.EQUAL)
                        .setCreateRevision(0);
        }
        return TxnRequest.newBuilder()
                .addCompare(compare)
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(keys.get(0))))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(keys.get(1))))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(keys.get(2))))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(keys.get(3))))
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(keys.get(0))))
                .addFailure(RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(keys.get(3))))
                .build();
    }

    private RangeRequest range() {
        RangeRequest.Builder range = RangeRequest.newBuilder();
        switch (random.nextInt(8)) {
            case 0 -> range.setKey(ByteString.copyFromUtf8("k1")).setRangeEnd(ByteString.copyFromUtf8("k2"));
            case 1 ->
                range.setKey(History.ALL_KEYS).setRangeEnd(History.ALL_KEYS).setLimit(1 + random.nextInt(5));
            default -> range.setKey(key());
        }
        if (random.nextInt(4) == 0 && knownRevision.get() > 2) {
            long least = Math.max(2, compacted);
            range.setRevision(least + (long) (random.nextDouble() * (knownRevision.get() - least + 1)));
        }
        return range.setSerializable(random.nextInt(3) == 0).build();
    }
}
