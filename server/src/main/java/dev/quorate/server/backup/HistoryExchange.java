/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.log.Logs;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.node.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * The call by which the leader agrees with its peers on the history of their log, and learns of their backups. Members
 * without backups answer it too, since {@code quoratectl recover} may run on any of them. Blocks. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class HistoryExchange implements AutoCloseable {
    static final String CALL = "backup-status";

    private static final long CALL_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final HistoryFile file;
    private final BackedUpCluster cluster;
    private final PeerCalls calls;
    private final LongSupplier random;
    private volatile Function<BackupHistory, Status> status =
            history -> new Status(0, false, history, BackupHistory.NONE);
    private final AtomicBoolean answering = new AtomicBoolean(); // a mount that hangs takes only one thread
    private boolean closed; // guarded by this

    /**
     * The request and the response. Release 0.0.5 sends an empty request, and responds with the first two fields.
     *
     * @param lastMillis time of the last backup of {@code history} in the member's location; 0 for none
     * @param running whether the member writes a backup
     * @param visible has seen the backups in that location
     */
    record Status(long lastMillis, boolean running, BackupHistory history, BackupHistory visible) {
        static final Status NONE = new Status(0, false, BackupHistory.NONE, BackupHistory.NONE);

        ProtoWriter encode() {
            return new ProtoWriter()
                    .varint(1, lastMillis)
                    .bool(2, running)
                    .bytes(3, history.encode())
                    .bytes(4, visible.encode());
        }

        static Status decode(Bytes message) {
            long last = 0;
            boolean runs = false;
            BackupHistory history = BackupHistory.NONE;
            BackupHistory visible = BackupHistory.NONE;
            for (ProtoReader in = new ProtoReader(message); in.next(); ) {
                switch (in.field()) {
                    case 1 -> last = in.varint();
                    case 2 -> runs = in.bool();
                    case 3 -> history = BackupHistory.decode(in.bytes());
                    case 4 -> visible = BackupHistory.decode(in.bytes());
                    default -> in.skip();
                }
            }
            return new Status(last, runs, history, visible);
        }
    }

    /**
     * Registers the handler of the call.
     *
     * @param calls not started yet
     * @param worker runs each task on a thread of its own
     * @param random draws the id of a history
     */
    public HistoryExchange(
            HistoryFile file, BackedUpCluster cluster, PeerCalls calls, Executor worker, LongSupplier random) {
        this.file = file;
        this.cluster = cluster;
        this.calls = calls;
        this.random = random;
        calls.handle(
                CALL,
                request -> answering.compareAndSet(false, true)
                        ? CompletableFuture.supplyAsync(() -> answer(request), worker)
                                .whenComplete((response, failure) -> answering.set(false))
                        : CompletableFuture.failedFuture(
                                new PeerCallException(Reason.REFUSED, "the backup directory is still being read")));
    }

    void reportWith(Function<BackupHistory, Status> source) {
        status = source;
    }

    BackupHistory history() {
        return file.get();
    }

    /** After {@code --force-new-cluster}, a leader of the old history may still call under the same cluster id. */
    private Bytes answer(Bytes request) {
        ProtoReader in = new ProtoReader(request);
        if (in.next() && in.varint() == cluster.leaderId() && in.next()) {
            BackupHistory offered = BackupHistory.decode(in.bytes());
            synchronized (this) {
                if (offered.continues(history())) {
                    adopt(offered);
                }
            }
        }
        return status.apply(history()).encode().toBytes();
    }

    private synchronized void adopt(BackupHistory next) {
        if (!closed) {
            file.set(next);
        }
    }

    /** Offers this leader's history to its peers, and returns their responses. */
    List<Status> offer() {
        Bytes request = new ProtoWriter()
                .varintAlways(1, cluster.memberId())
                .bytesAlways(2, history().encode())
                .toBytes();
        return cluster.otherMembers().stream()
                .map(member -> calls.call(member, CALL, request, CALL_NANOS_MAX).toCompletableFuture())
                .toList()
                .stream()
                .map(HistoryExchange::await)
                .toList();
    }

    private static Status await(CompletableFuture<Bytes> response) {
        try {
            return Status.decode(response.join());
        } catch (CompletionException | MalformedProtoException e) {
            return Status.NONE; // the peer is down, is etcd, or runs an earlier release without backups
        }
    }

    /**
     * Gives this leader a history with an id, and returns the status of each member under that history.
     *
     * @param own returns the status of this member, or throws
     */
    List<Status> agree(Function<BackupHistory, Status> own, long nowMillis) {
        List<Status> members = survey(own);
        List<BackupHistory> held = members.stream().map(Status::history).toList();
        BackupHistory visible = members.stream().map(Status::visible).reduce(BackupHistory.NONE, BackupHistory::plus);
        Position end = cluster.position(); // after the listings, so that no backup of this log is beyond it
        Set<Long> copied = held.stream()
                .filter(history -> isCopied(history.id(), members, visible, end))
                .map(BackupHistory::id)
                .collect(Collectors.toSet());
        BackupHistory next = held.stream()
                .filter(candidate -> !copied.contains(candidate.id()))
                .filter(candidate -> held.stream().allMatch(other -> serves(candidate, other, visible)))
                .findFirst()
                .orElseGet(() -> draw(held, visible, id -> copied.contains(id) ? Position.START : end, nowMillis));
        if (next.equals(history())) {
            return members;
        }
        adopt(next);
        return survey(own);
    }

    private List<Status> survey(Function<BackupHistory, Status> own) {
        List<Status> members = new ArrayList<>(List.of(own.apply(history())));
        members.addAll(offer());
        return members;
    }

    /** Returns whether another log has written a backup under an id: a clone, or this one before a volume rollback. */
    private static boolean isCopied(long id, List<Status> members, BackupHistory visible, Position end) {
        List<Status> holders =
                members.stream().filter(member -> member.history.id() == id).toList();
        long begun = holders.stream()
                .mapToLong(member -> member.history.serial())
                .max()
                .orElse(0);
        return holders.stream().anyMatch(member -> member.visible.serial() > begun)
                || visible.seen().getOrDefault(id, Position.START).isBeyond(end);
    }

    /** Returns whether the backups of a history that a member holds are in order if the log goes on as a candidate. */
    private static boolean serves(BackupHistory candidate, BackupHistory held, BackupHistory visible) {
        Position last = visible.seen().get(held.id());
        return candidate.continues(held)
                && (last == null || candidate.id() == held.id() || candidate.follows(held.id(), last));
    }

    /** Gives up the id, since another log has used it too. Returns the new one. */
    long beginAnew(List<KnownSnapshot> visible, long nowMillis) {
        adopt(draw(List.of(history()), BackupHistory.NONE.seeing(visible), id -> Position.START, nowMillis));
        offer();
        return history().id();
    }

    /** Numbers the next backup. The peers learn the number first, so that a later leader knows it. */
    BackupHistory beginBackup() {
        BackupHistory next = history().withSerial(history().serial() + 1);
        adopt(next);
        offer();
        return next;
    }

    private BackupHistory draw(
            List<BackupHistory> held, BackupHistory visible, LongFunction<Position> forks, long nowMillis) {
        long id = random.getAsLong() | 1;
        BackupHistory next = new BackupHistory(id, 0, nowMillis, Map.of(), Map.of());
        for (BackupHistory earlier : held) {
            next = next.plus(earlier.forkedAt(forks.apply(earlier.id())));
        }
        Logs.of(HistoryExchange.class)
                .atInfo()
                .addKeyValue("history", Long.toHexString(id))
                .log("beginning a new history of backups");
        return next.plus(visible);
    }

    /** When this method returns, the history file is no longer written. */
    @Override
    public synchronized void close() {
        closed = true;
    }
}
