/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.shared.failover.Losses;
import dev.quorate.log.shared.failover.ReplacedServers;
import dev.quorate.log.shared.log.Phase.Unlogged;
import dev.quorate.log.shared.loop.Lane;
import dev.quorate.log.shared.loop.Loop;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.ConsensusListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Match;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.raft.spi.SharedLog.Server;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The protocol of one instance, through its {@linkplain Phase phases}. {@link #work} chooses the next step.
 *
 * <ol>
 *   <li><b>Load</b> the newest snapshot, with the {@link SnapshotLoader}.
 *   <li><b>Catch up</b> with the later rows ({@link #query}).
 *   <li><b>Join</b> with a {@link #hello}, which moves the revision if that is due, and then {@link #serve}.
 *   <li><b>Append</b> proposals, chores and heartbeats, one batch at a time ({@link #appendIfDue}), and query for
 *       reads, hints and polls. The leader also runs the {@link SnapshotKeeper}.
 *   <li><b>Check each answer.</b> After a new identity, the instance joins again ({@link #meet}). If the log does not
 *       continue the last applied row, it loads again. Otherwise it applies the new rows ({@link #take}).
 *   <li><b>Leave</b> with a last batch.
 * </ol>
 *
 * <p>Confined to the {@link Loop}, except for the status and the problems.
 */
final class Participant implements SnapshotLoader.Host {
    private static final Logger LOG = Logs.of(Participant.class);
    private static final long LEADER_HEARTBEAT_NANOS = 2 * Loop.SECOND;
    private static final long HEARTBEAT_NANOS = 10 * Loop.SECOND;
    /** A deposed primary may still answer queries. Only an append shows that a server is the primary. */
    private static final long CONFIRMATION_NANOS = 15 * Loop.SECOND;

    private static final long CLOCK_TOLERANCE_MICROS = TimeUnit.MINUTES.toMicros(1);
    private static final int APPLIED_ENTRIES_MAX = 256;

    final Fold fold = new Fold();
    final CompletableFuture<Void> ready = new CompletableFuture<>();
    final CompletableFuture<Void> left = new CompletableFuture<>();

    private final long self;
    private final SharedLog log;
    private final Replica replica;
    private final ConsensusListener listener;
    private final Loop loop;
    private final Outbox outbox;
    private final PendingReads reads;
    private final Presence presence;
    private final Interests interests;
    private final Announcer announcer;
    private final SnapshotLoader loader;
    private final SnapshotKeeper keeper;
    private final Lane queries;
    private final Lane appends;
    private final Outage outage;
    private final ReplacedServers replaced = new ReplacedServers();
    private final Losses losses = new Losses();
    private volatile SharedConsensus.Contact contact;
    private volatile ConsensusStatus status;
    private volatile List<Problem> problems = List.of();

    private Phase phase = new Phase.Loading(Unlogged.NONE);
    private Attachment attachment = new Attachment(new Server("", 0));
    private CompletableFuture<Long> served = new CompletableFuture<>(); // the revision at which it next serves
    private boolean leaving;
    private boolean triedBypass; // since the last query

    private long currentNanos; // all rows that were durable at this time are applied
    private boolean hintsWork;
    private boolean pollDue;
    private boolean appendDue;

    Participant(
            long self, SharedConsensus.Ports ports, LogOptions options, Loop loop, Outbox outbox, PendingReads reads) {
        this.self = self;
        this.loop = loop;
        this.outbox = outbox;
        this.reads = reads;
        log = ports.log();
        replica = ports.replica();
        listener = ports.listener();
        presence = new Presence(self, fold);
        interests = new Interests(self, fold, replica, loop.now());
        announcer = new Announcer(log, fold, interests, loop);
        loader = new SnapshotLoader(log, fold, replica, ports.spool(), this);
        keeper = new SnapshotKeeper(log, fold, replica, options, ports.random(), loop);
        queries = new Lane(loop, ports.random());
        appends = new Lane(loop, ports.random());
        status = new ConsensusStatus(self, 0, 0, 0, 0, 0);
        currentNanos = loop.now();
        outage = new Outage(currentNanos);
        contact = new SharedConsensus.Contact(true, currentNanos, 0);
    }

    SharedConsensus.Contact contact() {
        return contact;
    }

    ConsensusStatus status() {
        return status;
    }

    List<Problem> problems() {
        return problems;
    }

    void hinted(long row) {
        hintsWork = true;
        announcer.heard(row);
        attachment.hintedRow = Math.max(attachment.hintedRow, row);
    }

    void waited(long nanos) {
        phase = phase.waited(nanos);
    }

    /** Rejoins with a hello that raises the revision and compacts, as after a loss. Returns the new revision. */
    CompletableFuture<Long> discardHistory() {
        LOG.atWarn()
                .addKeyValue("revision", replica.revision())
                .log("discarding the history on request, so all watches end as compacted");
        phase = phase.joinAbove(replica.revision(), true);
        attach(attachment.server);
        return served;
    }

    void leave() {
        leaving = true;
    }

    void close() {
        keeper.reset();
        outbox.settle();
        served.completeExceptionally(EtcdError.STOPPED.exception());
        left.complete(null);
    }

    void tick() {
        long now = loop.now();
        // The leader's timers end the leases, so it must see their renewals soon.
        long pollNanos = leads() && announcer.skipsRenewals() ? Loop.SECOND / 5 : Loop.SECOND;
        pollDue |= !hintsWork || attachment.hintedRow > row() || now - currentNanos >= pollNanos;
        presence.forgetAbsent();
        if (isJoined()) {
            appendDue |= now - attachment.confirmedNanos >= heartbeatNanos()
                    || !presence.dueItems(currentNanos).isEmpty();
            appendDue |= leads() && replica.checkLeases();
            interests.tick(now);
            appendDue |= owesInterests();
            presence.logQuota();
        }
        if (trouble() != null) {
            waited(Math.max(1, Math.max(queries.waitedNanos(), appends.waitedNanos())));
        }
        problems = findProblems(now);
        contact = new SharedConsensus.Contact(trouble() == null, currentNanos, losses.count());
    }

    /** An instance that gets no hints polls, and needs none. */
    private boolean owesInterests() {
        return announcer.hasHeard() && interests.isDue(loop.now());
    }

    private long row() {
        return fold.position.row();
    }

    private boolean leads() {
        return fold.leader == self;
    }

    private long heartbeatNanos() {
        return leads() ? LEADER_HEARTBEAT_NANOS : HEARTBEAT_NANOS;
    }

    /** Returns whether the own hello under the current identity is applied, and with it any raise that was due. */
    private boolean isJoined() {
        return attachment.helloRow != 0 && row() >= attachment.helloRow && fold.instances.containsKey(self);
    }

    /** Moves between serving and rejoining. Called after each event that may change {@link #isJoined}. */
    private void updatePhase() {
        if (phase.isActive()) {
            phase = isJoined() ? new Phase.Serving() : new Phase.Rejoining();
        }
    }

    private boolean mayConfirmReads() {
        return isJoined()
                && loop.now() - attachment.confirmedNanos <= CONFIRMATION_NANOS
                && !fold.isColdAt(attachment.server.clockMicros());
    }

    void work() {
        if (isJoined() && phase instanceof Phase.Joining joining) {
            serve(joining.unlogged());
        }
        publishStatus(fold.index);
        if (isJoined()) {
            ready.complete(null);
            reads.confirm(row(), fold.index);
        }
        outbox.expire(loop.now());
        SharedLogException failure = queries.failure();
        boolean loading = phase instanceof Phase.Loading;
        boolean writes = !loading && (failure == null || failure.kind() != Kind.UNUSABLE);
        boolean keeps = writes && isJoined() && !presence.differs() && (leads() || keeper.owesSnapshot());
        if (keeps) {
            keeper.step(attachment.identity(), loop.now());
        } else {
            keeper.reset();
            if (!leads()) {
                keeper.corruption.forget();
            }
        }
        if (leaving && (!writes || (!fold.instances.containsKey(self) && appends.isFree()))) {
            left.complete(null);
        } else if (writes && appends.isFree() && row() >= attachment.confirmedRow) {
            appendIfDue(leaving && !outbox.hasProposals() && !(keeps && keeper.isBusy()));
        }
        if (queries.isFree() && loading) {
            loader.step(queries);
        } else if (queries.isFree() && !writes && failure != null && !triedBypass) {
            bypass(failure);
        } else if (queries.isFree() && (failure != null || isQueryDue())) {
            query();
        }
    }

    /**
     * Makes the call that a new request needs, on its thread. It neither blocks nor completes a request. If such a call
     * is pending, its answer leads to the next one.
     */
    void send() {
        if (!(phase instanceof Phase.Serving) || leaving || queries.failure() != null) {
            loop.wake();
            return;
        }
        if (appends.isFree() && row() >= attachment.confirmedRow) {
            appendIfDue(false);
        }
        if (queries.isFree() && isQueryDue()) {
            query();
        }
    }

    private void serve(Unlogged facts) {
        phase = new Phase.Serving();
        losses.recovered();
        presence.inherit(attachment.server.clockMicros(), loop.now());
        if (leads() || presence.isLeaderSilent(loop.now())) {
            outage.log(facts.waitedNanos());
        }
        replica.resume(fold.quota());
        presence.logQuota();
        publishStatus(fold.index);
        served.complete(replica.revision());
        served = new CompletableFuture<>();
    }

    /** Returns whether to query the log. A hint causes no query during an append, which returns new rows too. */
    private boolean isQueryDue() {
        boolean behind = attachment.head > row() || (attachment.hintedRow > row() && appends.isFree());
        return pollDue || (behind && !attachment.blocked) || (reads.needQuery() && mayConfirmReads());
    }

    private void query() {
        Position known = fold.position;
        long sentNanos = loop.now();
        long durableRow = attachment.confirmedRow;
        long hinted = attachment.hintedRow;
        pollDue = false;
        triedBypass = false;
        reads.beginQuery();
        queries.await(log.read(known), tail -> {
            boolean same = meet(tail.server());
            attachment.hintedRow =
                    attachment.hintedRow == hinted ? Math.min(hinted, tail.head()) : attachment.hintedRow;
            long before = hintedProgress();
            if (same && tail.head() < durableRow) {
                reload(tail, true);
            } else if (take(known, tail, sentNanos) && mayConfirmReads()) {
                reads.answered(tail.head());
            }
            hintsWork &= hintedProgress() == before || attachment.hintedRow > known.row();
        });
    }

    /** Returns a number that changes only with rows that get a hint. */
    private long hintedProgress() {
        return announcer.skipsRenewals() ? replica.revision() : fold.index;
    }

    /**
     * Skips corrupt rows by loading a later snapshot, since they may never be truncated. An instance that has served
     * clients waits for two later snapshots, because a fallback to an earlier state would look like data loss.
     */
    private void bypass(SharedLogException failure) {
        triedBypass = true;
        queries.await(log.catalog(), catalog -> {
            if (catalog.snapshots().stream()
                            .filter(one -> one.position().row() > row())
                            .count()
                    < (ready.isDone() ? SnapshotKeeper.KEPT : 1)) {
                throw failure;
            }
            meet(catalog.server());
            reload();
        });
    }

    private void appendIfDue(boolean leaves) {
        long now = loop.now();
        if (!isJoined()) {
            if (row() >= attachment.head
                    || attachment.blocked) { // a row that is not understood must stop the instance before it writes
                append(0, Batch.FIRST_SEQUENCE, List.of(hello().item()));
            }
            return;
        }
        if (!outbox.isOpen() && (appendDue || outage.isUnlogged() || leaves || outbox.hasProposals())) {
            outbox.open(chores(leaves), now);
            outage.batchOpened();
        }
        if (outbox.isOpen()) {
            List<Batch.Item> items = outbox.items(now);
            if (items.isEmpty()) { // the batch may have timed out
                outage.batchEmptied();
            }
            append(Objects.requireNonNull(fold.instances.get(self)).session(), outbox.sequence(), items);
        }
    }

    private List<Batch.Item> chores(boolean leaves) {
        List<Batch.Item> own = new ArrayList<>(presence.dueItems(currentNanos));
        if (leads()) { // the time before an outage counts only if it is logged first
            replica.leaseCommands(leaves || outage.isUnlogged())
                    .forEach(command -> own.add(new Batch.Item(Batch.Type.COMMAND, fold.term, command)));
        }
        if (outage.isUnlogged()) {
            own.add(outage.item());
        }
        if (appendDue && owesInterests()) {
            own.add(interests.item(loop.now()));
        }
        if (leaves) {
            own.add(Batch.Item.drop(self, 0));
        }
        return own;
    }

    private Batch.Hello hello() {
        Replica.Limits limits = replica.limits();
        if (ready.isDone()) { // only a startup changes the quota
            limits = new Replica.Limits(
                    0, limits.configured() == 0 ? limits.initial() : limits.configured(), limits.capacity());
        } else {
            loader.requireQuota(fold.quotaWith(limits));
        }
        return new Batch.Hello(
                attachment.identity(),
                phase.unlogged().floor(),
                phase.unlogged().compacts(),
                limits,
                replica.memberRecord());
    }

    private void append(long session, long sequence, List<Batch.Item> items) {
        Position known = fold.position;
        long sentNanos = loop.now();
        outage.appending(sentNanos);
        var progress = new Batch.Progress(
                known.row(), fold.index, replica.sumAt(fold.index).orElseThrow(), attachment.server.clockMicros());
        Bytes data = new Batch(self, session, sequence, progress, items, 0).encode();
        appends.await(log.append(attachment.identity(), known, data, session == 0), tail -> {
            long tookNanos = outage.elapsedNanos(loop.now());
            boolean confirmed = meet(tail.server()) && tail.appended() != 0;
            if (confirmed) {
                replaced.confirmedBy(attachment.identity());
                attachment.confirm(tail.appended(), sentNanos, session == 0);
                updatePhase();
            }
            if (take(known, tail, sentNanos) && confirmed) {
                appended(tookNanos);
            }
        });
    }

    private void appended(long tookNanos) {
        boolean late = tookNanos > Outage.MIN_NANOS;
        if (late) {
            // A new leader may not have seen the outage. If the leader has kept writing, only this instance was
            // disconnected.
            boolean leaderFailed = !outage.beganInTerm(fold.term) || presence.isLeaderSilent(loop.now());
            // A leader that a stall has deposed logs the outage, since its successor has measured only a part of it.
            boolean deposed = outage.beganAsLeader();
            if (phase.isActive() && (leads() || deposed || (leaderFailed && appends.failure() != null))) {
                outage.log(tookNanos);
            }
            presence.excuseAll(loop.now());
        }
        long stalledNanos = late || appends.failure() != null ? Math.max(1, tookNanos) : 0;
        appendDue = phase.isActive() && replica.appended(stalledNanos, leads());
        outage.appended(fold.term, leads(), loop.now() + heartbeatNanos());
    }

    /** Takes note of the server that has answered. Returns whether it has the same identity as before. */
    private boolean meet(Server answering) {
        if (answering.identity().equals(attachment.identity())) {
            attachment.server = answering;
            return true;
        }
        if (!attachment.identity().isEmpty()) {
            log.reconnect(); // other connections may lead to another server
            replaced.requireCurrent(answering.identity(), fold.identities);
            LOG.warn("the database was restarted, restored, replaced or upgraded, so the revision jumps");
        }
        presence.excuseAll(loop.now());
        attach(answering);
        return false;
    }

    /** Forgets all answers so far, so that the instance has to append a hello again. */
    private void attach(Server server) {
        queries.discard();
        appends.discard();
        keeper.reset();
        keeper.corruption.forget();
        reads.forgetAnswers();
        attachment = new Attachment(server);
        updatePhase();
    }

    /** Applies the new rows of an answer. Returns false if it does not continue the position that the call had. */
    private boolean take(Position known, Tail tail, long sentNanos) {
        if (tail.match() != Match.PRESENT) {
            if (tail.match() == Match.LOST || known.equals(fold.position)) {
                reload(tail, tail.match() == Match.LOST);
            }
            return false;
        }
        Position last = Scrub.verify(known, tail);
        attachment.head = Math.max(tail.head(), attachment.confirmedRow);
        attachment.blocked = false;
        if (last.row() >= row()) {
            int applied = (int) (row() - known.row()); // from the answer to another call
            if (applied > 0 && !tail.rows().get(applied - 1).position().equals(fold.position)) {
                reload(tail, true);
                return false;
            }
            fold(tail.rows().subList(applied, tail.rows().size()));
        }
        if (row() >= tail.head() && sentNanos - currentNanos > 0) {
            currentNanos = sentNanos;
            if (mayConfirmReads()) {
                replica.caughtUp(sentNanos);
            }
        }
        return true;
    }

    private void fold(List<Row> rows) {
        List<Batch> batches = new ArrayList<>(rows.size());
        rows.forEach(row -> batches.add(Batch.decode(row)));
        List<Entry> entries = new ArrayList<>();
        int compared = 0;
        int next = 0;
        for (; next < rows.size(); next++) {
            Batch batch = batches.get(next);
            boolean own = batch.writer() == self
                    && outbox.isOpen()
                    && batch.sequence() == outbox.sequence()
                    && fold.counts(batch);
            // The row may be visible only because its wait for the standby was interrupted.
            attachment.blocked = own && row() >= attachment.confirmedRow;
            if (attachment.blocked) {
                break;
            }
            if (own || entries.size() >= APPLIED_ENTRIES_MAX) {
                apply(entries, batches.subList(compared, next));
                entries = new ArrayList<>();
                compared = next;
            }
            if (fold.counts(batch)) {
                interests.take(batch);
            }
            fold.next(rows.get(next), batch, entries, own ? outbox::fenced : item -> {});
            updatePhase();
            if (own) {
                outbox.settle();
                announcer.begin(rows.get(next), batch);
                replica.observeEntries(announcer);
                apply(entries, List.of());
                replica.observeEntries(null);
                entries = new ArrayList<>();
            }
        }
        apply(entries, batches.subList(compared, next));
    }

    private void apply(List<Entry> entries, List<Batch> batches) {
        long now = loop.now();
        if (fold.term != status.term()) {
            presence.seen(fold.leader, now);
        }
        if (!entries.isEmpty()) {
            publishStatus(entries.get(0).index() - 1); // responses have the term
            replica.apply(entries, fold.quota());
            publishStatus(fold.index); // only now, since the check of a token relies on the applied index
        }
        for (Batch batch : batches) {
            presence.seen(batch.writer(), now);
            presence.compare(batch, replica.sumAt(batch.progress().index()));
        }
        if (presence.differs()) {
            keeper.distrustKept();
        }
    }

    /** @param lost whether rows are known to be lost; otherwise the last applied row was truncated */
    private void reload(Tail tail, boolean lost) {
        if (lost) {
            lose(
                    replica.revision(),
                    "at least " + Math.max(1, row() - tail.head())
                            + " rows of the log, which this instance had applied up to row " + row() + " and");
        }
        reload();
    }

    private void reload() {
        presence.forgetAbsent();
        if (presence.differs() && ready.isDone()) {
            throw new SharedLogException(
                    Kind.UNUSABLE,
                    "this instance has to load the store again, but keeps its data, which differs from another instance's",
                    "save its data with \"quoratectl snapshot save FILE --latest=false\" (in an application, with Snapshots.save) if you need it, and then restart it");
        }
        LOG.atInfo()
                .addKeyValue("row", row())
                .log("the log no longer continues the last applied row, so the store is loaded again");
        phase = new Phase.Loading(phase.unlogged());
        attach(attachment.server);
        outbox.settle();
        outbox.dropWaiting(DropReason.NO_LEADER);
        replica.abandonProposals();
    }

    private void lose(long revision, String extent) {
        if (ready.isDone()) {
            losses.witnessed("the database has lost " + extent + " revision " + revision, loop.now());
        }
        suspend(revision);
    }

    /** Makes the next hello raise the store above a revision. It compacts only if this instance has ever served. */
    private void suspend(long revision) {
        boolean witness = ready.isDone();
        if (witness || revision > 1) {
            phase = phase.joinAbove(witness ? replica.suspend(revision) : revision, witness);
            attachment.helloRow = 0;
        }
    }

    @Override
    public void loading(Server answering) {
        meet(answering);
    }

    @Override
    public void loaded(long formerRevision, boolean skippedCorrupt) {
        phase = new Phase.Joining(phase.unlogged());
        switch (replica.fateOf(formerRevision)) {
            case LOST -> lose(formerRevision, "writes that this instance had applied up to");
            case UNKNOWN -> {
                if (ready.isDone()) {
                    losses.suspected(formerRevision, loop.now());
                }
            }
            case KEPT -> {}
        }
        if (skippedCorrupt) { // only the leader repairs, since instances would prune each other's uploads
            keeper.corruption.requestScrub();
            presence.claimLead();
        }
    }

    private @Nullable SharedLogException trouble() {
        SharedLogException ofQueries = queries.trouble();
        SharedLogException ofCalls = ofQueries != null ? ofQueries : appends.trouble();
        return ofCalls != null ? ofCalls : loader.failure();
    }

    /** An instance that cannot serve reports no leader, which health checks and clients understand. */
    private void publishStatus(long applied) {
        ConsensusStatus before = status;
        long leader = phase.isActive() && trouble() == null ? fold.leader : 0;
        // The reported term must not fall while a reload replays rows of earlier terms.
        long term = phase.isActive() ? fold.term : Math.max(fold.term, before.term());
        boolean changed = leader != before.leaderId() || term != before.term();
        if (changed || applied != before.appliedIndex()) {
            status = new ConsensusStatus(self, leader, term, applied, applied, applied);
        }
        if (changed) {
            listener.leaderChanged(status);
        }
    }

    private List<Problem> findProblems(long now) {
        List<Problem> found = new ArrayList<>();
        SharedLogException trouble = trouble();
        SharedLogException ofChores = keeper.trouble();
        if (trouble != null) {
            ProblemCode code =
                    trouble.kind() == Kind.UNUSABLE ? ProblemCode.DATABASE_UNUSABLE : ProblemCode.DATABASE_UNAVAILABLE;
            found.add(code.of(FailureText.of(trouble)).withRemedy(trouble.remedy()));
        } else if (ofChores != null && leads() && !presence.differs()) {
            found.add(ProblemCode.TASKS_FAILING
                    .of(
                            "snapshots",
                            "it keeps failing to save a snapshot or to truncate the log: " + ofChores.getMessage())
                    .withRemedy(ofChores.remedy()));
        }
        keeper.corruption.addProblem(found);
        losses.addProblem(found, now);
        if (isJoined()
                && replica.revision() > fold.revisionAt(attachment.server.clockMicros() + CLOCK_TOLERANCE_MICROS)) {
            found.add(
                    ProblemCode.DATABASE_CLOCK.of(
                            "the revision is ahead of the database's clock, so a restore or a lossy failover may repeat revisions"));
        }
        presence.addProblems(found);
        return found;
    }
}
