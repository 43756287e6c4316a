/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline.io;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.timeline.Agreement;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.SeenBackups;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineState;
import dev.quorate.server.timeline.TimelineStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/**
 * The peer calls by which the leader offers its timeline, and learns what its peers hold. {@link Agreement} makes the
 * decision. Members without backups answer too, since {@code quoratectl recover} may run on any of them.
 *
 * <p>Any thread may call any method, and the methods block. The monitor of this object guards all mutable state. It is
 * held while the file is written, and never during a call.
 */
@API(status = API.Status.INTERNAL)
public final class TimelineExchange implements AutoCloseable {
    public static final String CALL = "backup-status";

    /** Like {@link #CALL}, but no member reads the backup location for it. */
    public static final String SHARE_CALL = "backup-timeline";

    private static final long CALL_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final TimelineFile file;
    private final Cluster cluster;
    private final PeerCalls calls;
    private final Executor worker;
    private final LongSupplier random;
    private Function<TimelineState, TimelineStatus> status = held -> TimelineStatus.withoutBackups(held, false);
    private boolean closed;

    /** The cluster as this member sees it. Thread-safe. */
    public interface Cluster {
        long memberId();

        /** Returns the ID of the leader that this member knows; 0 for none. Does not block. */
        long leaderId();

        default boolean isLeader() {
            return leaderId() == memberId();
        }

        List<Long> otherMembers();

        /** Waits until this member has applied all committed entries, and returns the last of them. */
        Position catchUp();
    }

    /**
     * Registers the handlers of the calls.
     *
     * @param calls not started yet
     * @param worker runs each task on a thread of its own
     * @param random draws the ID of a timeline
     */
    public TimelineExchange(TimelineFile file, Cluster cluster, PeerCalls calls, Executor worker, LongSupplier random) {
        this.file = file;
        this.cluster = cluster;
        this.calls = calls;
        this.worker = worker;
        this.random = random;
        handle(CALL, "the backup directory is still being read", request -> {
            consider(request);
            return source().apply(held()).encode();
        });
        handle(SHARE_CALL, "the timeline is still being written", request -> {
            TimelineState own = consider(request) ? held() : Ancestry.NONE;
            return TimelineStatus.withoutBackups(own, false).encode();
        });
    }

    /** Sets the function that adds this member's backups to its responses. It may block. */
    public synchronized void reportWith(Function<TimelineState, TimelineStatus> source) {
        status = source;
    }

    public Cluster cluster() {
        return cluster;
    }

    public TimelineState held() {
        return file.get();
    }

    /** Returns {@link TimelineFile#firstSerial}. */
    public long firstSerial() {
        return file.firstSerial();
    }

    /** Called before this member writes a backup. A new timeline may begin with a lower serial. */
    public synchronized void writing(long serial) {
        if (!closed) {
            file.set(held(), Math.min(firstSerial(), serial));
        }
    }

    /** Answers one call of a name at a time, so that a directory that hangs blocks only one thread. */
    private void handle(String name, String busy, UnaryOperator<Bytes> respond) {
        Semaphore answering = new Semaphore(1);
        calls.handle(
                name,
                request -> answering.tryAcquire()
                        ? CompletableFuture.supplyAsync(() -> respond.apply(request), worker)
                                .whenComplete((response, failure) -> answering.release())
                        : CompletableFuture.failedFuture(new PeerCallException(Reason.REFUSED, busy)));
    }

    private synchronized Function<TimelineState, TimelineStatus> source() {
        return status;
    }

    /**
     * Adopts an offer only from the leader, and returns whether the leader has made it. After a forced recovery, the
     * old cluster's leader may still call.
     */
    private synchronized boolean consider(Bytes request) {
        ProtoReader in = new ProtoReader(request);
        boolean fromLeader = in.next() && in.varint() == cluster.leaderId();
        if (fromLeader
                && in.next()
                && TimelineState.decode(in.bytes()) instanceof Timeline offered
                && offered.continues(held())) {
            adopt(offered);
        }
        return fromLeader;
    }

    private synchronized Timeline adopt(Timeline next) {
        if (!closed) {
            file.set(next);
        }
        return next;
    }

    /** Offers the state of this leader to its peers, and returns their responses. */
    public List<TimelineStatus> offer() {
        return offer(CALL);
    }

    /**
     * Passes the timeline on without the backup location, which may fail or hang while members are replaced. A leader
     * that has joined without one adopts its followers' timeline.
     */
    public void share() {
        List<TimelineStatus> peers = offer(SHARE_CALL);
        synchronized (this) {
            for (TimelineStatus peer : peers) {
                if (held() instanceof Ancestry own
                        && peer.held() instanceof Timeline known
                        && known.continues(own)
                        && peers.stream().map(TimelineStatus::held).allMatch(known::continues)) {
                    adopt(known);
                }
            }
        }
    }

    private List<TimelineStatus> offer(String name) {
        Bytes request = new ProtoWriter()
                .varintAlways(1, cluster.memberId())
                .bytesAlways(2, held().encode())
                .toBytes();
        List<CompletableFuture<Bytes>> responses = cluster.otherMembers().stream()
                .map(member -> calls.call(member, name, request, CALL_NANOS_MAX).toCompletableFuture())
                .toList();
        return responses.stream().map(TimelineExchange::await).toList();
    }

    private static TimelineStatus await(CompletableFuture<Bytes> response) {
        try {
            return TimelineStatus.decode(response.join());
        } catch (CompletionException | MalformedProtoException e) {
            return TimelineStatus.withoutBackups(Ancestry.NONE, false); // the peer is down, is etcd, or is too old
        }
    }

    /** A timeline, and the status of each member after the leader has offered it. */
    public record Agreed(Timeline timeline, List<TimelineStatus> members) {
        /** Returns whether a former leader still writes a backup. */
        public boolean isWriting() {
            return members.stream().anyMatch(TimelineStatus::writing);
        }
    }

    /**
     * Gives this leader a timeline.
     *
     * @param own returns the status of this member, or throws
     */
    public Agreed agree(Function<TimelineState, TimelineStatus> own, long nowMillis) {
        List<TimelineStatus> members = survey(own);
        TimelineState decided = new Agreement(members, cluster.catchUp()).decide();
        Timeline next = decided instanceof Timeline known ? known : begin(decided.ancestry(), nowMillis);
        return next.equals(held()) ? new Agreed(next, members) : new Agreed(adopt(next), survey(own));
    }

    private List<TimelineStatus> survey(Function<TimelineState, TimelineStatus> own) {
        List<TimelineStatus> members = new ArrayList<>(List.of(own.apply(held())));
        members.addAll(offer());
        return members;
    }

    /** Replaces the timeline of this leader, since another log has used its ID too. */
    public Timeline beginAnew(SeenBackups visible, long nowMillis) {
        return announce(begin(held().forkAt(Position.START).seeing(visible), nowMillis));
    }

    /** Numbers the next backup. The peers learn the number first, so that a later leader knows it. */
    public Timeline beginBackup() {
        if (held() instanceof Timeline own) {
            return announce(own.withSerial(own.serial() + 1));
        }
        throw new IllegalStateException("the member is shutting down"); // so it has not stored the agreed timeline
    }

    private Timeline announce(Timeline next) {
        adopt(next);
        offer();
        return next;
    }

    /** No peer adopts the timeline of a former leader, and its record would make a restore ask which one is meant. */
    private Timeline begin(Ancestry ancestry, long nowMillis) {
        if (!cluster.isLeader()) {
            throw new IllegalStateException("the member is no longer the leader");
        }
        TimelineId id = new TimelineId(random.getAsLong() | 1);
        Logs.of(TimelineExchange.class).atInfo().addKeyValue("history", id).log("beginning a new timeline of backups");
        return Timeline.begin(id, ancestry, nowMillis);
    }

    /** When this method returns, the file is no longer written. */
    @Override
    public synchronized void close() {
        closed = true;
    }
}
