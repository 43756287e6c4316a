/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import com.google.protobuf.ByteString;
import dev.quorate.wire.etcdserverpb.CompactionRequest;
import dev.quorate.wire.etcdserverpb.CompactionResponse;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.DeleteRangeResponse;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;

/** Keys that the loads read. */
final class Data {
    static final String LARGE = "large/";
    static final String HISTORY = "history/";
    static final String LIVE = "live/";
    static final String V2_DIRECTORY = "/directory";
    static final String V2_KEY = "/small";
    static final int HISTORY_BYTES = 4_000_000;

    private static final int HISTORY_KEYS = 40;
    private static final int LARGE_VALUE_BYTES = 1_000_000;
    private static final long LARGE_BYTES_MAX = 280_000_000;

    /** Part of the quota for the history, the live events and the well-behaved client. */
    private static final long RESERVE_BYTES = 20_000_000;

    private final Server server;
    private final long quotaBytes;
    private long largeBytes;
    private long historyRevision;

    Data(Server server) throws IOException {
        this.server = server;
        quotaBytes = server.metric("etcd_server_quota_backend_bytes");
    }

    /** Returns bytes that no engine can compress. */
    static ByteString value(int size) {
        byte[] bytes = new byte[size];
        if (size <= LARGE_VALUE_BYTES) { // larger values are for compressed requests
            new SplittableRandom(size).nextBytes(bytes);
        }
        return ByteString.copyFrom(bytes);
    }

    /** Writes a range that is larger than the heap, or as large as the quota allows. */
    void writeLargeRange() {
        try (Calls calls = new Calls(server.port())) {
            long bytes = Math.min(LARGE_BYTES_MAX, quotaBytes - RESERVE_BYTES);
            for (int i = 0; largeBytes + LARGE_VALUE_BYTES <= bytes; i++) {
                calls.put(Load.put(LARGE + i, LARGE_VALUE_BYTES, 0));
                largeBytes += LARGE_VALUE_BYTES;
            }
        }
    }

    /**
     * Removes all that the loads have written, and writes the history again. The store then has the same size each
     * time.
     *
     * @param beforeCompaction called with the revision of the compaction
     */
    void reset(LongConsumer beforeCompaction) throws IOException {
        try (Calls calls = new Calls(server.port())) {
            for (String prefix : new String[] {HISTORY, LIVE, V2_DIRECTORY + "/", "written", "/written"}) {
                DeleteRangeRequest delete = DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(prefix))
                        .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                        .build();
                calls.call("KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance());
            }
            long revision = calls.put(Load.put("k", 1, 0)).getHeader().getRevision();
            beforeCompaction.accept(revision);
            CompactionRequest compaction = CompactionRequest.newBuilder()
                    .setRevision(revision)
                    .setPhysical(true)
                    .build();
            calls.call("KV/Compact", compaction, CompactionResponse.getDefaultInstance());
            historyRevision = revision + 1;
            int size = HISTORY_BYTES / HISTORY_KEYS;
            for (int i = 0; i < HISTORY_KEYS; i++) {
                calls.put(Load.put(HISTORY + i, size, 0));
                if (server.isQuorate()) {
                    Calls.http(server.port(), "PUT /v2/keys" + V2_DIRECTORY + "/" + i, "value=" + "v".repeat(size));
                }
            }
            if (server.isQuorate()) {
                Calls.http(server.port(), "PUT /v2/keys" + V2_KEY, "value=v");
            }
        }
    }

    long largeBytes() {
        return largeBytes;
    }

    /** Returns the first revision of the history. */
    long historyRevision() {
        return historyRevision;
    }

    /** Returns the revision of the next change. */
    long nextRevision() {
        try (Calls calls = new Calls(server.port())) {
            return calls.get(Load.get("k")).getHeader().getRevision() + 1;
        }
    }

    /** Returns whether the quota has room for all values that the loads write. */
    boolean hasRoomForWrites() {
        return quotaBytes >= Server.DISK_QUOTA_BYTES;
    }
}
