/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.sun.management.ThreadMXBean;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import io.grpc.ManagedChannel;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Counts the bytes that the threads of a member allocate for one request. Each limit is below twice the present count.
 */
@Timeout(120)
@Tag("slow")
class AllocationTest {
    private static final int LARGE_BYTES = 64 << 10;
    private static final Random RANDOM = new Random(1);

    private static Set<Thread> otherThreads;
    private static EmbeddedMember member;
    private static ManagedChannel channel;

    @BeforeAll
    static void start(@TempDir Path folder) {
        otherThreads = Thread.getAllStackTraces().keySet();
        int port = FreePort.next();
        member = EmbeddedMember.on(folder)
                .storage("rocksdb")
                .listen("http://127.0.0.1:" + port)
                .start();
        channel = Rpc.channelBuilder("127.0.0.1:" + port).disableRetry().build();
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        member.close();
    }

    @Test
    void aRangeAllocatesLittleMoreThanItsResponse() {
        for (int batch = 0; batch < 10; batch++) {
            TxnRequest.Builder puts = TxnRequest.newBuilder();
            for (int i = 0; i < 100; i++) {
                puts.addSuccess(RequestOp.newBuilder().setRequestPut(put("range/" + batch + "/" + i, 256)));
            }
            Rpc.call(channel, puts.build());
        }
        RangeRequest range = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("range/"))
                .setRangeEnd(ByteString.copyFromUtf8("range0"))
                .build();
        int responseBytes = Rpc.call(channel, range).getSerializedSize();

        assertThat(responseBytes).isGreaterThan(256_000);
        assertThat(copies(range, responseBytes)).isBetween(1.0, 2.0);
    }

    @Test
    void aLargePutIsCopiedFewTimes() {
        assertThat(copies(put("large", LARGE_BYTES), LARGE_BYTES)).isBetween(1.0, 7.5);
    }

    @Test
    void aLargePutInATransactionIsCopiedNoMoreOften() {
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("large", LARGE_BYTES)))
                .build();

        assertThat(copies(txn, LARGE_BYTES)).isBetween(1.0, 7.5);
    }

    private static PutRequest put(String key, int valueBytes) {
        byte[] value = new byte[valueBytes];
        RANDOM.nextBytes(value);
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(value))
                .build();
    }

    /** Returns the median of several calls, which leaves out the loading of classes and the work of timers. */
    private static double copies(Message request, int payloadBytes) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long[] bytes = new long[21];
        for (int i = 0; i < bytes.length; i++) {
            long[] ids = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().startsWith("quorate-") && !otherThreads.contains(thread))
                    .mapToLong(Thread::threadId)
                    .toArray();
            long before = Arrays.stream(threads.getThreadAllocatedBytes(ids)).sum();
            Rpc.call(channel, request);
            bytes[i] = Arrays.stream(threads.getThreadAllocatedBytes(ids)).sum() - before;
        }
        Arrays.sort(bytes);
        return (double) bytes[bytes.length / 2] / payloadBytes;
    }
}
