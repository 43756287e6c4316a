/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.problem.Blame;
import dev.quorate.api.problem.DataOrigin;
import dev.quorate.raft.spi.PeerCalls;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * Applies {@link Blame} to the hashes that a check has collected, and records the result. Thread-safe.
 *
 * <p>The request of the call has the cluster (1) and the callee (2). It may have the callee's origin with the peers
 * that it has just matched (3). The response has the callee's origin (1) and {@link Quarantine#staleRevision} (2).
 */
@API(status = API.Status.INTERNAL)
public final class HashVotes {
    private static final String CALL = "origin-1";

    private final WriteComparison.Cluster cluster;
    private final RecordKeeper keeper;
    private final Quarantine quarantine;
    private final PeerCalls calls;
    private final Runnable informPeers;
    private long latestEpoch; // of any member
    private long epochRevision; // at or after that epoch

    /** A member's response. Its hashes up to the stale revision may be those of its former data. */
    public record Witness(DataOrigin origin, long staleRevision) {
        /** Only the hash of a compaction outlasts a snapshot, and its compact revision is before its revision. */
        boolean isStale(Blame.Hash hash) {
            return staleRevision == Long.MAX_VALUE
                    || (hash.revision() <= staleRevision && hash.compactRevision() < hash.revision());
        }
    }

    HashVotes(
            WriteComparison.Cluster cluster,
            RecordKeeper keeper,
            Quarantine quarantine,
            PeerCalls calls,
            Runnable informPeers) {
        this.cluster = cluster;
        this.keeper = keeper;
        this.quarantine = quarantine;
        this.calls = calls;
        this.informPeers = informPeers;
        calls.handle(CALL, this::answer);
    }

    /**
     * Asks all members for their origins, before a check asks for their hashes. Omits those that give none.
     *
     * @param revision returns the current revision of this member
     */
    public CompletableFuture<Map<Long, Witness>> witnesses(LongSupplier revision) {
        return ask(keeper.isLoaded() ? cluster.names().get().keySet() : Set.of())
                .thenApply(found -> {
                    noteEpoch(latestEpochOf(blame(found, found, Map.of())), revision);
                    return found;
                });
    }

    private static long latestEpochOf(Blame blame) {
        return blame.origins().keySet().stream().mapToLong(blame::epochOf).max().orElse(0);
    }

    private synchronized void noteEpoch(long epoch, LongSupplier revision) {
        if (epoch > latestEpoch && epoch <= cluster.appliedIndex().getAsLong()) {
            latestEpoch = epoch;
            epochRevision = revision.getAsLong();
        }
    }

    /** Returns whether a hash is recent enough to cover the rows of all installed snapshots and lifted verdicts. */
    private synchronized boolean coversEpochs(Blame.Hash hash, Blame blame) {
        return latestEpochOf(blame) <= latestEpoch && hash.revision() >= epochRevision;
    }

    /**
     * Gives each blamed member an alarm and a verdict. A difference without blame raises the alarm for member 0.
     *
     * @param before the result of {@link #witnesses}, which reveals a snapshot that was installed during the check
     * @param suspect whether the check has found a contradiction that the hashes do not show
     */
    public CompletableFuture<Void> judge(
            Map<Long, Witness> before, Map<Long, Blame.Hash> hashes, boolean suspect, LongConsumer alarm) {
        return ask(before.keySet()).thenAccept(after -> {
            Blame blame = blame(before, after, hashes);
            List<Long> blamed = blame.hashes().keySet().stream()
                    .filter(id -> !blame.majorityAgainst(id).isEmpty())
                    .toList();
            if (blamed.isEmpty() && (suspect || blame.hasDifference())) {
                alarm.accept(0);
            }
            blamed.forEach(alarm::accept); // first, since a leader drops proposals while it yields
            if (!blamed.isEmpty()) {
                keeper.change(record -> blamed.forEach(id -> outvote(record, id, blame)));
                keeper.syncLater();
                informPeers.run();
            }
            blame.hashes().forEach((id, hash) -> reportEqualPeers(id, hash, blame));
        });
    }

    private Blame blame(Map<Long, Witness> before, Map<Long, Witness> after, Map<Long, Blame.Hash> hashes) {
        Set<Long> members = cluster.names().get().keySet();
        Map<Long, Blame.Hash> current = new TreeMap<>(hashes);
        current.keySet().retainAll(members);
        Map<Long, DataOrigin> origins = new TreeMap<>();
        after.forEach((id, last) -> origins.put(id, last.origin()));
        before.forEach((id, first) -> {
            Witness last = after.getOrDefault(id, first);
            boolean replaced = last.origin().snapshotIndex() != first.origin().snapshotIndex();
            current.computeIfPresent(id, (same, hash) -> replaced || last.isStale(hash) ? null : hash);
        });
        ComparisonRecord record = keeper.current();
        Map<Long, Long> lifted = record.verdicts.values().stream()
                .filter(VerdictState::lifted)
                .collect(Collectors.toMap(VerdictState::member, VerdictState::last));
        return new Blame(members.size(), current, origins, Set.copyOf(record.outvoted()), lifted);
    }

    private void outvote(ComparisonRecord record, long member, Blame blame) {
        if (!record.isOutvoted(member) && !blame.outvoted().contains(member)) { // it may just have been lifted
            long index = Math.max(cluster.appliedIndex().getAsLong(), blame.epochOf(member) + 1);
            record.begin(member, 0, index, blame.majorityAgainst(member));
        }
    }

    /** Sends a member the equal hashes on which its vote depends. After a failure, the next check retries. */
    private void reportEqualPeers(long member, Blame.Hash hash, Blame blame) {
        DataOrigin origin = blame.origins().get(member);
        if (origin == null || !coversEpochs(hash, blame)) {
            return;
        }
        Map<Long, Long> matchedPeers = new TreeMap<>(origin.matchedPeers());
        blame.membersWith(hash).stream()
                .filter(peer -> peer != member
                        && (origin.snapshotIndex() > 0 || blame.lifted().containsKey(peer)))
                .forEach(peer -> matchedPeers.merge(peer, blame.epochOf(peer), Math::max));
        if (!matchedPeers.equals(origin.matchedPeers())) {
            call(member, new DataOrigin(origin.snapshotIndex(), origin.sender(), matchedPeers).text());
        }
    }

    private CompletableFuture<Map<Long, Witness>> ask(Set<Long> members) {
        Map<Long, Witness> found = new ConcurrentSkipListMap<>();
        return CompletableFuture.allOf(members.stream()
                        .map(id -> call(id, "")
                                .thenAccept(response -> found.put(id, decode(response)))
                                .toCompletableFuture())
                        .toArray(CompletableFuture[]::new))
                .handle((all, failure) -> found); // etcd and earlier releases do not know the call
    }

    private static Witness decode(Bytes response) {
        String origin = "";
        long staleRevision = 0;
        for (ProtoReader in = new ProtoReader(response); in.next(); ) {
            switch (in.field()) {
                case 1 -> origin = in.bytes().toUtf8();
                case 2 -> staleRevision = in.varint();
                default -> in.skip();
            }
        }
        return new Witness(DataOrigin.parse(origin).orElseThrow(), staleRevision);
    }

    private CompletionStage<Bytes> call(long member, String origin) {
        Bytes request = new ProtoWriter()
                .varint(1, cluster.id())
                .varint(2, member)
                .bytesAlways(3, Bytes.utf8(origin))
                .toBytes();
        return member == cluster.memberId()
                ? answer(request)
                : calls.call(member, CALL, request, WriteComparison.CALL_NANOS);
    }

    private CompletionStage<Bytes> answer(Bytes request) {
        long[] ids = new long[3];
        String origin = "";
        try {
            for (ProtoReader in = new ProtoReader(request); in.next(); ) {
                switch (in.field()) {
                    case 1, 2 -> ids[in.field()] = in.varint();
                    case 3 -> origin = in.bytes().toUtf8();
                    default -> in.skip();
                }
            }
        } catch (MalformedProtoException e) {
            return WriteComparison.refused("the request is malformed");
        }
        if (!keeper.isLoaded() || ids[1] != cluster.id() || ids[2] != cluster.memberId()) {
            return WriteComparison.refused("it is starting, or another member answers at its peer URL");
        }
        DataOrigin.parse(origin).ifPresent(compared -> {
            keeper.change(record -> record.addMatchedPeers(compared));
            keeper.syncLater();
        });
        long staleRevision = quarantine.staleRevision(); // first, so that the end of an installation is not missed
        return CompletableFuture.completedFuture(new ProtoWriter()
                .bytesAlways(1, Bytes.utf8(quarantine.origin().text()))
                .varint(2, staleRevision)
                .toBytes());
    }
}
