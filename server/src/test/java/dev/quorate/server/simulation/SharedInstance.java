/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.security.PasswordHasher;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.shared.SharedMember;
import dev.quorate.log.shared.log.SharedConsensus;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Credentials;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.LogKind;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.Pools;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.CommandStage;
import dev.quorate.schema.Commands;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.space.HistoryLimit;
import dev.quorate.server.feature.space.SpaceReclaimer;
import dev.quorate.server.simulation.SharedHistory.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One process of a {@link SharedSimulation}. It reports what it applies to the models. */
final class SharedInstance {
    private static final List<ProblemCode> NEED_A_CAUSE = List.of(
            ProblemCode.DATABASE_UNUSABLE,
            ProblemCode.DATABASE_CORRUPT,
            ProblemCode.DATABASE_CLOCK,
            ProblemCode.DATABASE_DIFFERS);
    private static final Map<ProblemCode, String> TEXTS =
            Stream.of(ProblemCode.values()).collect(Collectors.toMap(code -> code, ProblemCode::text));

    final long id;
    final SharedConnection connection;
    final Member member;
    final SharedConsensus log;
    State state;
    /** Whether it adds another role than the log says. */
    boolean writesWrongly;
    /** False while the thread of the watches gets no time. */
    boolean dispatches = true;
    /** Whether a command was applied under NOSPACE. */
    boolean alarmed;
    /** Why a small heap has ended its startup. */
    String refusal = "";

    private final SharedSimulation world;
    private final boolean smallHeap;
    private final SimulatedTimer loop;
    private final SimulatedTimer timer;
    private final SimulatedTimer pool;
    private final Map<Long, State> states = new HashMap<>(); // by revision, also lost ones
    private long termBefore; // the current step
    private long reloadedAt = Long.MAX_VALUE; // the first revision that a snapshot has replaced
    private long frozenUntil;
    private boolean published;
    private boolean stopping;
    private boolean dead;

    /**
     * Starts an instance.
     *
     * @param quotaBytes 0 to accept the quota of the log
     * @param heapBytes 0 for an engine on disk
     */
    SharedInstance(SharedSimulation world, long id, long quotaBytes, long heapBytes) {
        this.world = world;
        this.id = id;
        smallHeap = heapBytes != 0;
        state = world.history.empty;
        int drift = world.dice(2 * MemberClock.DRIFT_PER_MILLE_MAX + 1) - MemberClock.DRIFT_PER_MILLE_MAX;
        MemberClock clock = new MemberClock(world::nanos, (world.dice(2000) - 1000) * SECOND, drift);
        loop = new SimulatedTimer(clock, this::failed);
        timer = new SimulatedTimer(clock, this::failed);
        pool = new SimulatedTimer(clock, this::failed);
        connection = new SharedConnection(world, loop);
        Environment environment = new Environment(
                clock,
                Metrics.NONE,
                timer,
                new Pools(pool, pool, pool, pool, timer),
                new RowFiles(),
                new Credentials(new PlainPasswords(), pool, world.signsTokens ? new SharedLogins.PlainSigner() : null),
                null,
                this::failed,
                new MemoryBudget(smallHeap ? heapBytes : 1L << 30),
                new ProblemList(clock, Metrics.NONE));
        MemberConfig config = MemberConfig.DEFAULTS
                .with(Flags.NAME, "i" + id)
                .with(Flags.CLIENT_TLS.clientCertAuth, true)
                .with(Flags.QUOTA_BACKEND_BYTES, quotaBytes)
                .with(Flags.AUTH_TOKEN_TTL, world.tokenTtlSeconds);
        SharedMember shared = SharedMember.assemble(
                new MemberSettings(SharedDatabase.STORE_ID, id, config, smallHeap, LogKind.DATABASE),
                new SharedMember.Ports(
                        environment, new MapStorageEngine(Buckets.ALL), connection, loop, world::dice, null),
                world.options);
        member = shared.member();
        log = shared.log();
        member.applyParts().applier().prepend(Observer::new);
        SpaceReclaimer space = SpaceReclaimer.ofInstance(member, Volume.UNLIMITED, environment);
        space.enable(() -> published, new HistoryLimit.State());
        var _ = timer.scheduleWithFixedDelay(() -> space.tick(clock.monotonicNanos()), 0, 250, TimeUnit.MILLISECONDS);
        log.start();
        var _ = log.ready().thenComposeAsync(joined -> member.publish(), pool).thenRun(() -> published = true);
    }

    private static final class PlainPasswords implements PasswordHasher {
        @Override
        public Bytes hash(Bytes password, int cost) {
            return password;
        }

        @Override
        public boolean matches(Bytes password, Bytes hash) {
            return password.equals(hash);
        }
    }

    /** Sees each command, and the rows that it writes. */
    private final class Observer implements CommandStage, WriteBatch.Visitor {
        private final CommandStage next;
        private final List<KeyValue> changes = new ArrayList<>();
        private long revision;

        Observer(CommandStage next) {
            this.next = next;
        }

        @Override
        public <R> R apply(Command<R> command, CommandContext context) {
            alarmed |= member.state().alarms().isActive(AlarmType.NOSPACE);
            if (command instanceof Command.LeaseRevoke chore && chore.id() < 0) {
                world.tally.count(SharedEvent.CHORE);
                world.require(-chore.id() >= termBefore, "no command of a past term is applied", chore, termBefore);
            }
            world.require(
                    log.status().appliedIndex() < context.index(), "an index is announced only after it is applied");
            long authBefore = authRevision();
            int size = context.batch().size();
            int bytes = context.batch().sizeBytes();
            try {
                if (writesWrongly && command instanceof AuthCommand.RoleAdd) {
                    next.apply(new AuthCommand.RoleAdd(Bytes.utf8(WrongWrite.WRONG)), context);
                }
                return next.apply(command, context);
            } finally {
                revision = 0;
                changes.clear();
                context.batch().forEachSince(size, bytes, this);
                if (revision != 0) {
                    boolean raise = member.state().store().writer().view().compactRevision() == revision;
                    adopt(world.history.next(
                            state, revision, List.copyOf(changes), changes.isEmpty() && !raise, log.position()));
                    world.require(!raise || authRevision() >= revision, "a raise lifts the auth revision", state);
                }
                if (authRevision() != authBefore) {
                    world.history.authChanged(authRevision(), state, context.index());
                }
            }
        }

        @Override
        public void put(Bucket bucket, byte[] data, int keyFrom, int keyLength, int valueFrom, int valueLength) {
            if (bucket.equals(Buckets.KEY)) {
                revision = RevisionKeys.main(Bytes.copyOf(data, keyFrom, keyLength));
                if (valueLength > 0) {
                    changes.add(KeyValue.decode(Bytes.copyOf(data, valueFrom, valueLength)));
                }
            }
        }

        @Override
        public void delete(Bucket bucket, byte[] data, int keyFrom, int keyLength) {
            if (bucket.equals(Buckets.LEASE)) {
                world.leases.ended(Buckets.longValue(Bytes.copyOf(data, keyFrom, keyLength)), log.position());
            }
        }
    }

    private long authRevision() {
        return member.state().auth().state().revision();
    }

    long compactRevision() {
        return member.state().store().compactRevision();
    }

    private void adopt(State next) {
        state = next;
        State at = next;
        while (at != null && !at.equals(states.put(at.revision, at))) {
            at = at.parent;
        }
    }

    State stateAt(long revision) {
        State found = states.get(revision);
        if (found == null) {
            throw world.violated("a response has a revision that exists", this, revision);
        }
        return found;
    }

    /** Proposes a command without an effect, which names the term in which this instance believes to lead. */
    void proposeChore() {
        ConsensusStatus status = log.status();
        if (status.isLeader()) {
            log.proposeInTerm(
                    Commands.encode(new CommandHeader(0, "root", 0), new Command.LeaseRevoke(-status.term())),
                    status.term(),
                    reason -> world.tally.countIf(SharedEvent.FENCED_CHORE, reason == DropReason.NOT_LEADER));
        }
    }

    private void failed(Throwable cause) {
        if (smallHeap && !published) {
            refusal = FailureText.of(cause);
            kill();
        } else {
            throw world.violated("no instance fails", this, cause, List.of(cause.getStackTrace()));
        }
    }

    /** Returns a time in which no task becomes due, even on a fast clock. */
    long idleNanos() {
        return isFrozen() ? frozenUntil - world.nanos() : Math.min(loop.delayNanos(), timer.delayNanos()) / 21 * 20;
    }

    void addReady(List<Runnable> ready) {
        if (isFrozen()) {
            return;
        }
        if (loop.isReady()) {
            ready.add(this::step);
        }
        if (timer.isReady()) {
            ready.add(timer::runOne);
        }
        if (pool.isReady()) {
            ready.add(pool::runOne);
        }
    }

    private void step() {
        State before = state;
        termBefore = log.status().leaderId() == 0 ? 0 : log.status().term(); // a reload passes earlier terms
        loop.runOne();
        State common = world.history.reached(log.position(), state);
        world.require(
                (state.equals(before) || state.equals(common))
                        && common.revision == member.state().store().revision(),
                "all instances have the same keys after the same row",
                this,
                common);
        if (!state.equals(common) && log.ready().isDone()) {
            reloadedAt = Math.min(reloadedAt, state.revision);
        }
        adopt(common); // it may have loaded a snapshot
        if (dispatches && world.dice(3) == 0) {
            member.dispatchWatchEvents();
        }
        for (ProblemCode code : NEED_A_CAUSE) {
            world.require(
                    !reports(code) || world.excused.contains(code), "no problem is reported without a cause", this);
        }
        world.require(
                !reports(ProblemCode.DATABASE_LOSS) || connection.mayHaveSeenLoss || state.skippedAfter(reloadedAt),
                "no loss is reported without a cause",
                this);
    }

    boolean reports(ProblemCode code) {
        for (Problem problem : log.problems()) {
            if (problem.code().equals(TEXTS.get(code))) {
                return true;
            }
        }
        return false;
    }

    Services services() {
        return member.services();
    }

    /** Returns the IDs in its answer to a serializable call for the member list. */
    CompletableFuture<List<Long>> listed() {
        return services()
                .cluster()
                .memberList(false)
                .thenApply(list -> list.members().stream().map(one -> one.id()).toList());
    }

    /** Passes a response on, unless the process has ended. */
    <T> void ask(CompletableFuture<T> request, Consumer<T> then) {
        var _ = request.whenComplete((response, failure) -> {
            if (failure != null) {
                world.require(
                        EtcdException.causeOf(failure) instanceof EtcdException,
                        "a request fails only with an etcd error",
                        failure);
            } else if (!dead) {
                try {
                    then.accept(response);
                } catch (RuntimeException e) {
                    throw world.violated("a response is well-formed", response, e);
                }
            }
        });
    }

    boolean serves() {
        return published && !stopping && !dead && !isFrozen();
    }

    boolean isDead() {
        return dead;
    }

    private boolean isFrozen() {
        return world.nanos() < frozenUntil;
    }

    /** Freezes the process for a time; 0 wakes it. */
    void freeze(long nanos) {
        world.tally.countIf(SharedEvent.FREEZE, nanos > 0);
        frozenUntil = world.nanos() + nanos;
    }

    void kill() {
        world.tally.countIf(SharedEvent.KILL, !stopping);
        dead = true;
        world.instances.remove(this);
    }

    void stop() {
        world.tally.count(SharedEvent.CLEAN_STOP);
        stopping = true;
        var _ = member.drain().thenCompose(drained -> log.leave()).thenRun(this::kill);
        world.after(3 * SECOND, this::kill);
    }

    @Override
    public String toString() {
        return "instance " + Long.toHexString(id) + (published ? "" : " (starting)") + " at row "
                + log.position().row() + " "
                + log.problems().stream().map(Problem::cause).toList();
    }
}
