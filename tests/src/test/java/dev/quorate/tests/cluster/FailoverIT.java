/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import com.google.protobuf.ByteString;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Extent;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stops the leader while clients write through the two followers. After its restart, the old leader must catch up and
 * hold every acknowledged key. The test also prints how long writes are interrupted, which depends on the machine and
 * is not checked. {@code dev/test/exhaustive} prints the same for real etcd.
 */
class FailoverIT {
    private static final int RESPONSE_MILLIS_MAX = 10_000;
    private static final int WRITES_AFTER_THE_END = 200;

    @TempDir
    Path work;

    @Test
    void restartedLeaderHoldsAllAcknowledgedKeys() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        int rounds = Integer.getInteger("quorate.cluster.failovers", Extent.choose(1, 2));
        if (Extent.EXHAUSTIVE) {
            failOverRepeatedly("real etcd", etcd, rounds);
        }
        failOverRepeatedly("Quorate", TestPrograms.quorate(), rounds);
    }

    private void failOverRepeatedly(String name, Path program, int rounds) throws IOException, InterruptedException {
        Path folder = work.resolve(name.replace(' ', '-'));
        try (ClusterProcess cluster = ClusterProcess.onLoopback(folder, Collections.nCopies(3, program))) {
            List<Long> killed = new ArrayList<>();
            List<Long> stopped = new ArrayList<>();
            for (int round = 0; round < rounds; round++) {
                killed.add(failOver(cluster, "killed" + round + "/", true));
                stopped.add(failOver(cluster, "stopped" + round + "/", false));
            }
            Collections.sort(killed);
            Collections.sort(stopped);
            System.out.printf("%s: ms without writes after SIGKILL %s, after SIGTERM %s%n", name, killed, stopped);
        }
    }

    /**
     * Ends the leader during writes, restarts it, and waits until it has caught up.
     *
     * @param keyPrefix prefix of the written keys, different in each call
     * @param kill whether the leader gets SIGKILL instead of SIGTERM
     * @return longest time without an acknowledged write, in milliseconds
     */
    private static long failOver(ClusterProcess cluster, String keyPrefix, boolean kill)
            throws IOException, InterruptedException {
        Member leader = cluster.leader();
        List<ManagedChannel> followers = new ArrayList<>();
        try {
            for (Member member : cluster.members()) {
                if (!member.equals(leader)) {
                    ManagedChannel channel = Rpc.channel(member.endpoint());
                    followers.add(channel);
                    Rpc.call(channel, put(ByteString.copyFromUtf8("warm-up")));
                }
            }
            long start = System.nanoTime();
            if (kill) {
                leader.process().handle().destroyForcibly();
            } else {
                leader.process().handle().destroy();
            }
            Map<ByteString, Long> acknowledged = write(followers, keyPrefix, start, leader);
            leader.process().awaitEnd();
            leader.restart();

            awaitKeys(leader, keyPrefix, acknowledged.keySet());
            return longestGapMillis(acknowledged);
        } finally {
            followers.forEach(ManagedChannel::shutdownNow);
        }
    }

    /**
     * Writes a new key every 10 ms, until enough writes have succeeded that began after the end of the leader. Returns
     * the acknowledged keys with the nanoseconds from the start to the response.
     */
    private static Map<ByteString, Long> write(
            List<ManagedChannel> followers, String keyPrefix, long start, Member leader) {
        Map<ByteString, Long> acknowledged = new ConcurrentHashMap<>();
        AtomicInteger sent = new AtomicInteger();
        AtomicInteger afterTheEnd = new AtomicInteger();
        ExecutorService writers = Executors.newCachedThreadPool();
        try {
            Conditions.await(WRITES_AFTER_THE_END + " acknowledged writes without the old leader", () -> {
                int number = sent.getAndIncrement();
                ManagedChannel channel = followers.get(number % followers.size());
                ByteString key = ByteString.copyFromUtf8(keyPrefix + number);
                boolean hasEnded = !leader.process().handle().isAlive();
                writers.execute(() -> {
                    if (isAcknowledged(channel, key)) {
                        acknowledged.put(key, System.nanoTime() - start);
                        afterTheEnd.addAndGet(hasEnded ? 1 : 0);
                    }
                });
                Conditions.pause(Duration.ofMillis(10));
                return afterTheEnd.get() >= WRITES_AFTER_THE_END;
            });
            return Map.copyOf(acknowledged);
        } finally {
            writers.shutdownNow();
        }
    }

    private static boolean isAcknowledged(ManagedChannel channel, ByteString key) {
        try {
            Rpc.call(channel, put(key), RESPONSE_MILLIS_MAX);
            return true;
        } catch (StatusRuntimeException e) {
            return false; // the proposal may be lost with the old leader
        }
    }

    private static PutRequest put(ByteString key) {
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("v"))
                .build();
    }

    /** Waits until the member itself holds the given keys. A serializable read does not ask the leader. */
    private static void awaitKeys(Member member, String keyPrefix, Set<ByteString> expected) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(keyPrefix))
                .setRangeEnd(ByteString.copyFromUtf8(keyPrefix + "~"))
                .setKeysOnly(true)
                .setSerializable(true)
                .build();
        ManagedChannel channel = Rpc.channel(member.endpoint());
        try {
            Conditions.await(expected.size() + " acknowledged keys at the restarted member " + member.name(), () -> {
                RangeResponse response = (RangeResponse) Rpc.call(channel, request, RESPONSE_MILLIS_MAX);
                return response.getKvsList().stream()
                        .map(kv -> kv.getKey())
                        .collect(Collectors.toSet())
                        .containsAll(expected);
            });
        } finally {
            channel.shutdownNow();
        }
    }

    private static long longestGapMillis(Map<ByteString, Long> acknowledged) {
        long longest = 0;
        long previous = 0;
        for (long nanos : acknowledged.values().stream().sorted().toList()) {
            longest = Math.max(longest, nanos - previous);
            previous = nanos;
        }
        return TimeUnit.NANOSECONDS.toMillis(longest);
    }
}
