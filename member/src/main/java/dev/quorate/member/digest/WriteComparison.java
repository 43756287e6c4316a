/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.platform.Metrics;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Compares the checksums of this member's writes with those of each peer, and keeps the first difference from each.
 * Thread-safe.
 *
 * <p>A difference ends when the peer is removed, or when the peer, which had saved it too, no longer has it: then its
 * data directory was replaced. The request of the call has the cluster (1), the callee (2), the caller (3) and an entry
 * (4). The response tells whether the callee has saved a difference from the caller (1), and has its marks around that
 * entry as pairs of index (2) and checksum (3), and its {@link ComparisonRecord} (4). A second call tells a peer of a
 * new verdict at once: its request has the caller's record (8) instead of an entry, and its response is the callee's
 * record.
 */
@API(status = API.Status.INTERNAL)
public final class WriteComparison {
    /** Name of the call between peers. It ends with the version of the checksum. */
    public static final String CALL = "write-sums-1";

    /** Interval at which {@link #compare} must be called. */
    public static final long INTERVAL_SECONDS = 5;

    private static final String VERDICTS_CALL = "verdicts-1";
    private static final int RECORD_FIELD = 8;
    static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(INTERVAL_SECONDS);

    private final WriteSums sums;
    private final Cluster cluster;
    private final PeerCalls calls;
    private final Metrics.Counter equal;
    private final Metrics.Counter different;
    private final Metrics.Counter unchecked;
    private final RecordKeeper keeper;
    private final Quarantine quarantine;
    private final HashVotes votes;
    private final Map<Long, Long> compared = new HashMap<>(); // the last entry, by peer
    private final Set<Long> pending = new HashSet<>();

    /** The cluster of this member, with the names of its current members by ID. */
    public record Cluster(
            long id,
            long memberId,
            Supplier<Map<Long, String>> names,
            LongPredicate removed,
            LongSupplier appliedIndex) {}

    /** Keeps the differences across restarts. Its methods block, and may throw {@link UncheckedIOException}. */
    public interface Storage {
        /** Returns the last content; empty if there is none. */
        Bytes read();

        void write(Bytes content);

        /** Returns the verdicts that an operator has lifted here, as {@link ComparisonRecord#lifting} encodes them. */
        Bytes readLifts();
    }

    /** @param calls calls of a transport that has not started */
    public WriteComparison(WriteSums sums, Cluster cluster, PeerCalls calls, Metrics metrics) {
        this.sums = sums;
        this.cluster = cluster;
        this.calls = calls;
        String name = "quorate_write_comparisons_total";
        String help = "Comparisons of the checksums of recent writes with a peer, by result.";
        equal = metrics.counter(name, help, "result", "equal");
        different = metrics.counter(name, help, "result", "different");
        unchecked = metrics.counter(name, help, "result", "unchecked");
        keeper = new RecordKeeper(cluster, metrics);
        quarantine = new Quarantine(cluster, keeper, sums);
        votes = new HashVotes(cluster, keeper, quarantine, calls, this::informPeers);
        calls.handle(CALL, this::answer);
        calls.handle(VERDICTS_CALL, this::answer);
    }

    /**
     * Loads the known differences and verdicts, before Raft starts. Until then, peers get no answer.
     *
     * @param logSnapshotIndex index of the last snapshot in the Raft log
     */
    public void start(Storage file, Executor diskWork, long logSnapshotIndex) {
        keeper.load(file, diskWork, logSnapshotIndex);
    }

    public HashVotes votes() {
        return votes;
    }

    public Quarantine quarantine() {
        return quarantine;
    }

    private CompletionStage<Bytes> answer(Bytes request) {
        long[] fields = new long[5];
        ComparisonRecord theirs = null;
        try {
            for (ProtoReader in = new ProtoReader(request); in.next(); ) {
                if (in.field() == RECORD_FIELD) {
                    theirs = ComparisonRecord.decode(in.bytes());
                } else {
                    fields[in.field() < fields.length ? in.field() : 0] = in.varint();
                }
            }
        } catch (MalformedProtoException e) {
            return refused("the request is malformed");
        }
        if (!keeper.isLoaded() || fields[1] != cluster.id() || fields[2] != cluster.memberId()) {
            return refused(keeper.isLoaded() ? "another member answers at its peer URL" : "it is starting");
        } else if (theirs != null) {
            learn(fields[3], theirs);
            return CompletableFuture.completedFuture(quarantine.record());
        }
        ProtoWriter out = new ProtoWriter().bool(1, keeper.hasSavedDifferenceFrom(fields[3]));
        sums.marksAround(fields[4])
                .forEach((index, sum) -> out.varintAlways(2, index).varintAlways(3, sum));
        return CompletableFuture.completedFuture(
                out.bytesAlways(4, quarantine.record()).toBytes());
    }

    static CompletionStage<Bytes> refused(String reason) {
        return CompletableFuture.failedFuture(new PeerCallException(PeerCallException.Reason.REFUSED, reason));
    }

    /** Asks each peer for the marks that were not compared yet, and sends it new verdicts. Does not block. */
    public void compare() {
        keeper.change(record -> {});
        quarantine.endRound();
        askPeers();
        informPeers();
        keeper.syncLater();
    }

    private void informPeers() {
        for (long peer : cluster.names().get().keySet()) {
            if (peer != cluster.memberId() && !keeper.isInformed(peer)) {
                Bytes request = requestTo(peer)
                        .bytesAlways(RECORD_FIELD, quarantine.record())
                        .toBytes();
                calls.call(peer, VERDICTS_CALL, request, CALL_NANOS) // after a failure, the next round retries
                        .thenAccept(response -> learn(peer, ComparisonRecord.decode(response)));
            }
        }
    }

    private void learn(long peer, ComparisonRecord theirs) {
        keeper.change(peer, theirs, record -> {});
        keeper.syncLater();
    }

    private ProtoWriter requestTo(long peer) {
        return new ProtoWriter().varint(1, cluster.id()).varint(2, peer).varint(3, cluster.memberId());
    }

    private void askPeers() {
        Set<Long> members = cluster.names().get().keySet();
        Map<Long, Long> asked = new TreeMap<>();
        synchronized (this) {
            compared.keySet().retainAll(members);
            for (long peer : members) {
                long from = compared.getOrDefault(peer, 0L);
                boolean due =
                        from != sums.last() || !keeper.current().differences.isEmpty();
                if (peer != cluster.memberId() && due && pending.add(peer)) {
                    asked.put(peer, Math.min(from, firstUndecided(peer)));
                }
            }
        }
        asked.forEach(this::ask);
    }

    /** Returns the start of the first difference in which a peer has taken no side yet. */
    private long firstUndecided(long peer) {
        Map<Long, Difference> differences = keeper.current().differences;
        return differences.values().stream()
                .filter(one -> !differences.containsKey(peer) && !one.agreeing().contains(peer))
                .mapToLong(Difference::after)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private void ask(long peer, long from) {
        ComparisonRecord before = keeper.current();
        calls.call(peer, CALL, requestTo(peer).varint(4, from).toBytes(), CALL_NANOS)
                .thenApply(response -> judge(peer, response, sums.marksAround(from)))
                .whenComplete((result, failure) -> {
                    (failure == null ? result : unchecked).add(1);
                    synchronized (this) {
                        pending.remove(peer);
                    }
                    ComparisonRecord now = keeper.current();
                    if (!before.differences.containsKey(peer) && now.differences.containsKey(peer)) {
                        askPeers(); // compare with all peers now, since a restart would lose their checksums
                    }
                    if (!before.verdicts.equals(now.verdicts)) {
                        informPeers();
                    }
                    keeper.syncLater();
                });
    }

    /** Returns the counter of the result. */
    private synchronized Metrics.Counter judge(long peer, Bytes response, NavigableMap<Long, Long> own) {
        boolean mutual = false;
        ComparisonRecord theirs = null;
        long index = -1;
        NavigableMap<Long, Long> offsets = new TreeMap<>(); // of the peer's sum; constant while both write the same
        for (ProtoReader in = new ProtoReader(response); in.next(); ) {
            switch (in.field()) {
                case 1 -> mutual = in.bool();
                case 2 -> index = in.varint();
                case 3 -> {
                    long sum = in.varint();
                    offsets.compute(index, (at, none) -> own.containsKey(at) ? (Long) (sum - own.get(at)) : null);
                }
                case 4 -> theirs = ComparisonRecord.decode(in.bytes());
                default -> in.skip();
            }
        }
        compared.put(peer, offsets.isEmpty() ? 0 : offsets.lastKey());
        Difference found = firstDifference(peer, offsets, own);
        boolean savedThere = mutual;
        keeper.change(peer, theirs, record -> note(record.differences, peer, found, savedThere, offsets));
        return found != null ? different : offsets.size() > 1 ? equal : unchecked;
    }

    private static void note(
            Map<Long, Difference> differences,
            long peer,
            @Nullable Difference found,
            boolean mutual,
            NavigableMap<Long, Long> offsets) {
        Difference known = differences.get(peer);
        if (known != null && known.mutual() && !mutual) {
            differences.remove(peer);
        }
        if (found != null) {
            differences.putIfAbsent(peer, found);
        }
        if (mutual) {
            differences.computeIfPresent(peer, (same, one) -> one.asMutual());
        }
        differences.replaceAll((other, one) -> other != peer && agrees(offsets, one) ? one.withAgreeing(peer) : one);
    }

    private static @Nullable Difference firstDifference(
            long peer, NavigableMap<Long, Long> offsets, NavigableMap<Long, Long> own) {
        Map.Entry<Long, Long> before = offsets.firstEntry();
        for (Map.Entry<Long, Long> mark : offsets.entrySet()) {
            long change = mark.getValue() - before.getValue();
            if (change != 0) {
                long ownSum = own.getOrDefault(mark.getKey(), 0L) - own.getOrDefault(before.getKey(), 0L);
                return new Difference(peer, before.getKey(), mark.getKey(), ownSum + change, Set.of(), false);
            }
            before = mark;
        }
        return null;
    }

    private static boolean agrees(NavigableMap<Long, Long> offsets, Difference range) {
        Map.Entry<Long, Long> before = offsets.floorEntry(range.after());
        Map.Entry<Long, Long> after = offsets.ceilingEntry(range.last());
        return before != null && after != null && before.getValue().equals(after.getValue());
    }

    /** Returns the verdicts that stand, and the latest ones that have ended without being lifted. */
    public List<Verdict> verdicts() {
        return keeper.current().verdicts.values().stream()
                .filter(one -> !one.lifted())
                .map(VerdictState::toVerdict)
                .toList();
    }
}
