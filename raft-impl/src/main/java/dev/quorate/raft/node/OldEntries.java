/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.logging.Logs;
import dev.quorate.raft.core.LogStorage;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.raft.spi.SnapshotGuard;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Serves followers the entries that have left the leader's memory, from its log on disk (ADR 0016).
 *
 * <p>The core asks for entries and gets none at first. A thread of its own reads them, and the core is then told to ask
 * again. This class also decides which entries the log has to keep.
 *
 * <p>Confined to the thread that runs the mailbox, except for {@link #work}.
 */
final class OldEntries {
    private static final Logger LOG = Logs.of(OldEntries.class);

    /**
     * The result of a read.
     *
     * @param slice null if the follower needs a snapshot
     * @param byChoice whether a snapshot is only cheaper, and the log may have the entries
     */
    record Loaded(long memberId, long first, LogReader.@Nullable Slice slice, boolean byChoice) {}

    private record Request(long memberId, long first, long committed, boolean afterSnapshot) {}

    private final LogReader reader;
    private final LogLimits limits;
    private final RaftCore core;
    private final SlowFollowers slowFollowers;
    private final SnapshotPacing pacing;
    private final SnapshotGuard guard;
    private final LogStage logStage;
    private final Consumer<Loaded> mailbox;
    private final Workers.Worker worker;
    private final Map<Long, Loaded> loaded = new HashMap<>(); // the last result, by member
    private final Set<Long> loading = new HashSet<>();
    private final Queue<Request> requests = new ConcurrentLinkedQueue<>();
    private volatile Map<Long, Long> needs = Map.of(); // the first entry that each lagging follower lacks
    private volatile long givenUp; // there is no room for the entries up to this one

    /** @param mailbox must pass each result to {@link #loaded} */
    OldEntries(
            LogReader reader,
            RaftConfig config,
            NodeParts parts,
            SlowFollowers slowFollowers,
            SnapshotGuard guard,
            Workers workers,
            Consumer<Loaded> mailbox) {
        this.reader = reader;
        limits = config.limits();
        pacing = new SnapshotPacing(config.times());
        this.slowFollowers = slowFollowers;
        this.guard = guard;
        this.mailbox = mailbox;
        core = parts.core();
        logStage = parts.logStage();
        worker = workers.make("quorate-raft-read", this::work);
    }

    void start() {
        worker.start();
    }

    void stop() {
        worker.stop();
    }

    /** See {@link LogStorage#droppedEntries}. */
    @Nullable
    List<Entry> entries(long memberId, long first) {
        Loaded last = loaded.get(memberId);
        if (last != null && last.first == first && last.slice != null) {
            return last.slice.entries();
        }
        if (!serves(memberId, first)
                || (last != null && last.first == first && (!last.byChoice || guard.mayOverwrite(memberId)))) {
            if (!guard.requestSnapshot(memberId, first == 1)) {
                return List.of();
            }
            return limits.keepsMoreOnDemand() && pacing.delays(memberId) ? List.of() : null;
        }
        if (loading.add(memberId)) {
            boolean afterSnapshot = slowFollowers.contains(memberId) || pacing.contains(memberId);
            requests.add(new Request(memberId, first, core.appliedIndex(), afterSnapshot));
            worker.wake();
        }
        return List.of();
    }

    /**
     * An empty member gets a snapshot, which is quicker than the whole log. With a low limit of catch-up entries, only
     * a follower that has got a snapshot is served, or it would need the next one at once.
     */
    private boolean serves(long memberId, long first) {
        return first > 1
                && (limits.keepsMoreOnDemand() || slowFollowers.contains(memberId) || !guard.mayOverwrite(memberId));
    }

    /** See {@link LogStorage#droppedTerm}. The log may have released an entry since it was read. */
    long term(long index) {
        for (Loaded last : loaded.values()) {
            if (last.first == index + 1 && last.slice != null) {
                return last.slice.previousTerm();
            }
        }
        return reader.term(index);
    }

    void loaded(Loaded result) {
        loading.remove(result.memberId);
        loaded.put(result.memberId, result);
        core.sendMore(result.memberId);
    }

    void snapshotArrived(long memberId) {
        pacing.snapshotArrived(memberId);
    }

    void tick(long firstInMemory) {
        pacing.tick(core.progress(), core.appliedIndex(), firstInMemory);
        updateKept(firstInMemory);
    }

    /**
     * Tells the log which entries the followers still need.
     *
     * @param firstInMemory the first entry that needs no disk
     */
    void updateKept(long firstInMemory) {
        Map<Long, Long> lagging = new HashMap<>();
        long keep = Long.MAX_VALUE;
        for (MemberProgress member : core.progress()) {
            long need = slowFollowers.neededIndex(member);
            if (serves(member.memberId(), need)) {
                keep = need > givenUp ? Math.min(keep, need) : keep;
                if (need < firstInMemory) {
                    lagging.put(member.memberId(), need);
                }
            }
        }
        loaded.keySet().retainAll(lagging.keySet());
        logStage.keepFrom(keep);
        needs = lagging;
        if (!lagging.isEmpty()) {
            worker.wake();
        }
    }

    private void work() {
        for (Request request = requests.poll(); request != null; request = requests.poll()) {
            long bytes = reader.bytesFrom(request.first);
            boolean byChoice = guard.mayOverwrite(request.memberId)
                    && (!limits.room().isWorthSending(bytes)
                            || (!request.afterSnapshot && limits.room().prefersSnapshot(bytes)));
            mailbox.accept(new Loaded(request.memberId, request.first, byChoice ? null : read(request), byChoice));
        }
        givenUp = needs.entrySet().stream()
                .filter(need -> !mayKeep(need.getKey(), reader.bytesFrom(need.getValue())))
                .map(Map.Entry::getValue)
                .max(Long::compare)
                .orElse(0L);
    }

    private boolean mayKeep(long memberId, long logBytes) {
        LogRoom room = limits.room();
        return guard.mayOverwrite(memberId) ? room.mayKeep(logBytes) : room.fits(logBytes);
    }

    private LogReader.@Nullable Slice read(Request request) {
        try {
            return reader.read(request.first, request.committed, RaftNode.MESSAGE_BYTES_MAX)
                    .orElse(null);
        } catch (UncheckedIOException e) {
            LOG.atWarn()
                    .addKeyValue("to", Long.toHexString(request.memberId))
                    .setCause(e)
                    .log("failed to read entries from the WAL, so the follower gets a snapshot; check the disk");
            return null;
        }
    }
}
