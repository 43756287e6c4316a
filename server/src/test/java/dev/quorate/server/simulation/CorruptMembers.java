/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.problem.Blame;
import dev.quorate.api.problem.DataOrigin;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.digest.Verdict;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.HashRecord;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.SimulatedBackups;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A stored value becomes wrong, and snapshots and backups may copy it before one {@link Detector} finds it. An operator
 * then follows the remedy, and restores the latest backup. The rules look at the rows to see which copies are wrong.
 *
 * <p>The seed selects the detector. No good copy may be blamed, or be overwritten by a leader that knows of the
 * difference; the tally counts the earlier copies. After the repair, a restore must have the data that was kept.
 *
 * <p>The model runs the rule of {@code doctor} ({@code Blame}), but not the command. It has one shared bucket and no
 * log archive, and reads the restored file without starting a cluster from it. It accepts a verdict on a good member in
 * two cases, in which its operator lifts that verdict: the same fault has struck a majority, or the comparison of
 * writes has counted a copy that is older than the first differing write. Without a verdict, it also accepts that a
 * wrong leader sends a snapshot to a good member. If a leader that knows of no difference gives one side the other's
 * data, the difference stays reported, and the operator replaces the member that has changed sides.
 */
final class CorruptMembers implements AutoCloseable {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
    private static final int ROUND_MILLIS = 12_000; // covers one run of each detector, also with a slow clock
    private static final int BACKUP_MILLIS_MAX = 370_000; // the longest pause between extra backups, and a check
    private static final int LOG_ENTRIES = 400; // more than a leader keeps for a follower
    private static final int INHERITED_MILLIS_MAX = 2 * ROUND_MILLIS;

    /** Only with {@code WRITES} does a write depend on the wrong value. */
    private enum Detector {
        WRITES(Rule.FOUND_BY_WRITES, MemberConfig.DEFAULTS),
        PERIODIC(Rule.FOUND_PERIODICALLY, MemberConfig.DEFAULTS.with(Flags.CORRUPT_CHECK_TIME, CHECK_INTERVAL)),
        COMPACTION(
                Rule.FOUND_AFTER_COMPACTION,
                MemberConfig.DEFAULTS
                        .with(FeatureGate.COMPACT_HASH_CHECK, true)
                        .with(Flags.COMPACT_HASH_CHECK_TIME, CHECK_INTERVAL)),
        DOCTOR(Rule.FOUND_BY_DOCTOR, MemberConfig.DEFAULTS);

        final Rule found;

        @SuppressWarnings("ImmutableEnumChecker") // a record of immutable values
        final MemberConfig checks;

        Detector(Rule found, MemberConfig checks) {
            this.found = found;
            this.checks = checks;
        }
    }

    enum Rule {
        FOUND_BY_WRITES,
        FOUND_PERIODICALLY,
        FOUND_AFTER_COMPACTION,
        FOUND_BY_DOCTOR,
        WRONG_LEADER,
        WRONG_FOLLOWER,
        MEMBER_DOWN,
        COPIES_COUNT_ONCE,
        MAJORITY_BLAMES,
        CHECKED_COPY_VOTES,
        NO_SOURCE,
        COPY_BEFORE_DETECTION,
        LAST_COPY_BEFORE_DETECTION,
        SERVED_FROM_THE_LOG,
        FOLLOWER_WAITS,
        EARLY_DISARM,
        ADVISED_REPLACEMENT,
        CHOSEN_SIDE,
        LIFT,
        DISCARDED_BACKUP
    }

    final Tally<Rule> tally = new Tally<>(Rule.class);
    private final Detector detector;
    private final int size;
    private final ServerSimulation world;
    private final ManualOperator operator;
    private final SimulatedBackups backups;
    private final Map<ServerProcess, Runnable> schedules = new HashMap<>(); // iteration order must not matter
    private final Set<Long> wrong = new TreeSet<>(); // members whose value was wrong when they last ran
    private final Set<Long> everWrong = new TreeSet<>();
    private final Set<Long> right = new TreeSet<>(); // members whose value was right when they last ran
    private final Set<Long> knowing = new TreeSet<>(); // members that knew of a disagreement at the last tick
    private final Set<Long> changedSides = new TreeSet<>(); // by a snapshot that has ended no reported difference
    private final Map<Verdict, Long> inherited = new HashMap<>(); // when each was first seen, in nanoseconds
    private final Map<List<Long>, Long> installed = new HashMap<>(); // senders of snapshots, by member and index
    private final List<String> story = new ArrayList<>();
    private Bytes kept = WrongValue.RIGHT;
    private boolean backingUp;
    private boolean widespread; // the same fault has struck all members but one
    private boolean deceived; // a wrong majority may blame a good member
    private boolean isolated; // each wrong member has saved a verdict on itself
    private boolean overwritten; // the last good copy is gone
    private boolean abandoned; // the operator or a deceived majority has decided against the last good copy
    private long checkedSnapshots; // the value of snapshots() when a hash check found all members equal
    private int ticks;

    CorruptMembers(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        detector = Detector.values()[random.nextInt(Detector.values().length)];
        size = random.nextInt(3) == 0 ? 5 : 3;
        world = new ServerSimulation(random.nextLong(), size, detector.checks);
        operator = new ManualOperator(world, this::tick);
        backups = new SimulatedBackups(seed, world::nanos, () -> world.pass(10));
    }

    String run() {
        try {
            spread(plant());
            detect();
            delayRemedy();
            Bytes before = restored();
            remedy();
            tally.countIf(Rule.DISCARDED_BACKUP, !before.isEmpty() && !before.equals(kept));
            checkRestore();
            world.run(0);
        } catch (Violation e) {
            throw new IllegalStateException(FailureText.of(e) + " " + List.of(detector, size, story), e);
        }
        return world.summary() + ", " + tally;
    }

    /** Corrupts the leader, which then usually writes the first backup. Returns a member that stays good. */
    private ServerMember plant() {
        operator.pass(1_000);
        ask(one -> one.services().kv().put(PutRequest.of(Bytes.utf8("earlier"), Bytes.EMPTY)));
        ask(one -> one.services().kv().put(PutRequest.of(WrongValue.KEY, WrongValue.RIGHT)));
        operator.write(LOG_ENTRIES);
        if (world.dice(4) == 0) {
            copyTo(world.anyOther(awaitLeader()).host());
            provoke();
            provoke(); // this compaction covers all rows that the first check has seen
            checkedSnapshots = detector.checks.equals(MemberConfig.DEFAULTS) ? 0 : snapshots();
            moveLeader(any());
        }
        backingUp = world.dice(4) == 0;
        operator.pass(world.dice(ROUND_MILLIS));
        ServerProcess leader = awaitLeader();
        ServerProcess good = world.anyOther(leader);
        widespread = world.dice(6) == 0;
        deceived = widespread;
        for (ServerProcess victim : widespread ? world.others(good) : List.of(leader)) {
            note("corrupt", victim.memberId());
            WrongValue.plant(victim);
            right.remove(victim.memberId());
        }
        backingUp = true;
        operator.pass(3_500);
        return good.host();
    }

    /** Lets snapshots copy or heal the value, also through a chain of members of which some leave. */
    private void spread(ServerMember good) {
        for (int steps = world.dice(2) * (1 + world.dice(size)); steps > 0; steps--) {
            awaitLeader();
            ServerProcess target = world.anyOther(good.life());
            if (world.dice(3) == 0) {
                replace(List.of(target.host()));
            } else {
                copyTo(target.host());
            }
            if (world.dice(3) == 0) {
                moveLeader(any());
            }
        }
        if (detector == Detector.COMPACTION && world.dice(3) > 0) { // its hashes omit the wrong row, and are equal
            world.revisions().compacts(2);
            var _ = awaitLeader().services().kv().compact(new CompactionRequest(2, false));
            operator.pass(ROUND_MILLIS);
        }
        if (world.dice(4) == 0) {
            restartSome();
        }
        if (world.dice(2) == 0) {
            moveLeader(any());
        }
        // The comparison of writes cannot tell that a snapshot had the value before any write depended on it.
        deceived |= detector == Detector.WRITES && 2 * wrong.size() > size;
    }

    private void detect() {
        ServerProcess leader = awaitLeader();
        ServerMember away = world.anyOther(leader).host();
        if (tally.applies(Rule.MEMBER_DOWN, world.dice(3) == 0)) {
            note("stop", away.id());
            operator.stop(away);
            operator.write(world.dice(2) * LOG_ENTRIES);
        }
        provoke();
        if (differ()) {
            tally.count(wrong.contains(leader.memberId()) ? Rule.WRONG_LEADER : Rule.WRONG_FOLLOWER);
            tally.countIf(Rule.COPIES_COUNT_ONCE, !deceived && 2 * wrong.size() > size);
            operator.await("a difference is reported", () -> switch (detector) {
                case WRITES -> isReported();
                case PERIODIC, COMPACTION -> isAlarmed();
                case DOCTOR -> examine().hasDifference();
            });
            tally.count(detector.found);
            checkBlame();
        }
        away.resume();
        awaitLeader();
    }

    /** Sends the requests that trigger the detector. During an alarm, the members reject them. */
    private void provoke() {
        ServerProcess leader = awaitLeader();
        note("provoke", leader.memberId());
        for (int i = 0; i < 3; i++) {
            world.kv().put(leader, 0);
        }
        operator.pass(100);
        if (detector == Detector.WRITES) {
            var _ = leader.services().kv().put(new PutRequest(WrongValue.KEY, Bytes.EMPTY, 0, false, true, false));
        } else if (detector == Detector.COMPACTION) {
            world.kv().compact(leader, 3);
        }
        operator.pass(detector == Detector.DOCTOR ? 100 : ROUND_MILLIS);
    }

    /** Requires that a good majority blames the wrong member, unless a snapshot followed the last hash check. */
    private void checkBlame() {
        Set<Long> advised = advice();
        if (tally.applies(
                Rule.MAJORITY_BLAMES,
                snapshots() == checkedSnapshots && 2 * having(WrongValue.RIGHT).size() > size)) {
            tally.countIf(Rule.CHECKED_COPY_VOTES, checkedSnapshots > 0);
            require(advised.equals(wrong), "doctor names the member that a majority contradicts", advised);
            operator.await(
                    "the cluster outvotes the member that it blames", () -> isolated || detector == Detector.DOCTOR);
        }
        if (tally.applies(Rule.NO_SOURCE, isolated)) {
            operator.await(
                    "an outvoted member hands over its leadership",
                    () -> !wrong.contains(awaitLeader().memberId()));
            for (ServerProcess one : having(WrongValue.WRONG)) {
                CompletableFuture<?> snapshot = one.services().maintenance().snapshot();
                operator.pass(100);
                require(snapshot.isCompletedExceptionally(), "an outvoted member gives no snapshot", one);
            }
        }
    }

    /** Grows with each snapshot, whether the simulation has seen its installation or only the member's record. */
    private long snapshots() {
        return (long) world.wrongWrite().snapshots() + installed.size();
    }

    private void delayRemedy() {
        for (int steps = world.dice(4); steps > 0; steps--) {
            switch (world.dice(4)) {
                case 0 -> restartSome();
                case 1 -> moveLeader(any());
                case 2 -> {
                    tally.countIf(Rule.EARLY_DISARM, isAlarmed());
                    disarm();
                    provoke();
                }
                default -> {
                    if (isolated || knowing.contains(awaitLeader().memberId())) {
                        long before = snapshots();
                        copyTo(any().host());
                        tally.countIf(Rule.SERVED_FROM_THE_LOG, snapshots() == before);
                    }
                }
            }
        }
    }

    /** Replaces the member that is named. Otherwise, or if the operator disagrees, it follows "Members disagree". */
    private void remedy() {
        operator.pass(ROUND_MILLIS);
        if (having(kept).isEmpty() || (isolated && differ() && world.dice(4) == 0)) {
            overwritten = having(kept).isEmpty();
            boolean excused = abandoned || tally.of(Rule.LAST_COPY_BEFORE_DETECTION) > 0;
            require(!overwritten || excused, "a good copy is left", wrong);
            kept = WrongValue.WRONG;
            deceived = true;
            isolated = false;
        }
        for (int attempt = 0; differ() || isReported(); attempt++) {
            require(attempt < size, "each state has a remedy that ends it", any().problems());
            Set<Long> named = advice();
            List<ServerMember> discarded = running().stream()
                    .filter(one -> !WrongValue.of(one).equals(kept))
                    .map(ServerProcess::host)
                    .toList();
            if (discarded.size() == 1 && named.equals(Set.of(discarded.get(0).id()))) {
                tally.count(Rule.ADVISED_REPLACEMENT);
                replace(discarded);
                require(!differ(), "the advised replacement ends the difference", named);
            } else {
                chooseSide(discarded);
            }
            operator.pass(ROUND_MILLIS);
        }
        disarm();
        provoke();
        require(!isReported() && !isAlarmed(), "no problem returns after the remedy", any().problems());
        require(having(kept).size() == size, "all members have the data that was kept", kept);
    }

    /** A side without a quorum gets the leadership, so that it can replace one other member at a time. */
    private void chooseSide(List<ServerMember> discarded) {
        tally.count(Rule.CHOSEN_SIDE);
        for (ServerProcess one : having(kept)) {
            if (deceived && one.member().quarantine().isOutvoted(one.memberId())) {
                note("lift", one.memberId());
                world.wrongWrite().lift(any().memberId(), one.memberId());
                operator.pass(2 * ROUND_MILLIS);
                require(one.member().quarantine().maySend(), "a lifted verdict stays lifted", one);
                tally.count(Rule.LIFT);
            }
        }
        if (discarded.isEmpty()) { // a saved difference outlasts a snapshot that no verdict has called for
            replace(running().stream()
                    .filter(one -> changedSides.contains(one.memberId()) && isReportedToDiffer(one))
                    .map(ServerProcess::host)
                    .limit(1)
                    .toList());
        } else if (2 * discarded.size() < size) {
            replace(discarded);
        } else {
            leadWithKeptData();
            replace(discarded.subList(0, 1));
        }
    }

    private void checkRestore() {
        operator.await("a restore has the data that was kept", BACKUP_MILLIS_MAX, () -> {
            operator.pass(2_000);
            return restoresKeptData();
        });
        restartSome();
        operator.pass(ROUND_MILLIS);
        require(restoresKeptData(), "a restore has the data that was kept", backups.objects());
    }

    /** A backup from before the fault is right too, unless the operator has chosen to discard its value. */
    private boolean restoresKeptData() {
        Bytes value = restored();
        return value.equals(kept) || (overwritten && value.equals(WrongValue.RIGHT));
    }

    /** Returns the value after a restore; empty if there is no backup to restore. */
    private Bytes restored() {
        return backups.restore(any().host().folder().resolveSibling("restored"))
                .map(file -> {
                    try (file) {
                        return WrongValue.in(file.scan(Buckets.KEY.name()));
                    }
                })
                .orElse(Bytes.EMPTY);
    }

    /** Returns the members that the count of {@code doctor} blames. */
    private Set<Long> advice() {
        Blame blame = examine();
        Set<Long> named = new TreeSet<>(blame.hashes().keySet());
        named.removeIf(id -> blame.majorityAgainst(id).isEmpty());
        require(widespread || wrong.containsAll(named), "no good copy is blamed", blame);
        return named;
    }

    private Blame examine() {
        awaitLeader();
        operator.pass(100);
        Map<Long, Blame.Hash> hashes = new TreeMap<>();
        Map<Long, DataOrigin> origins = new TreeMap<>();
        for (ServerProcess one : running()) {
            HashRecord hash = one.member().hashKeys();
            hashes.put(one.memberId(), new Blame.Hash(hash.hashRevision(), hash.compactRevision(), hash.hash(), true));
            origins.put(one.memberId(), one.member().quarantine().origin());
        }
        return new Blame(size, hashes, origins, Set.of(), Map.of());
    }

    private void disarm() {
        note("disarm", awaitLeader().memberId());
        for (AlarmMember alarm : alarmsOf(any())) {
            ask(one -> one.services()
                    .maintenance()
                    .alarm(new AlarmRequest(AlarmAction.DEACTIVATE, alarm.memberId(), alarm.alarm())));
        }
    }

    private void replace(List<ServerMember> old) {
        old.forEach(operator::stop);
        for (ServerMember one : old) {
            note("remove", one.id());
            operator.remove(one);
            wrong.remove(one.id());
            right.remove(one.id());
        }
        for (int i = 0; i < old.size(); i++) {
            if (!operator.tryAdd()) {
                operator.addUnchecked();
            }
            note(
                    "added "
                            + Long.toHexString(world.members()
                                    .get(world.members().size() - 1)
                                    .id()) + " under",
                    awaitLeader().memberId());
        }
    }

    /** Waits until all members have caught up. Replaces those that are reported to wait for a snapshot. */
    private ServerProcess awaitLeader() {
        List<ServerMember> waiting = operator.awaitCatchUp();
        if (!waiting.isEmpty()) {
            tally.count(Rule.FOLLOWER_WAITS);
            waiting.forEach(operator::stop);
            abandoned |= having(kept).isEmpty();
            if (having(kept).stream().anyMatch(one -> one.member().quarantine().maySend())) {
                leadWithKeptData();
            }
            replace(waiting);
        }
        return world.awaitLeader();
    }

    private void leadWithKeptData() {
        operator.await("the chosen side can lead", () -> {
            having(kept).stream()
                    .filter(one -> one.member().quarantine().maySend())
                    .findFirst()
                    .ifPresent(this::moveLeader);
            return WrongValue.of(awaitLeader()).equals(kept);
        });
    }

    private void copyTo(ServerMember member) {
        operator.stop(member);
        operator.write(LOG_ENTRIES);
        member.resume();
        note(
                "copied to " + Long.toHexString(member.id()) + " under",
                awaitLeader().memberId());
        operator.pass(100);
    }

    private void restartSome() {
        for (ServerProcess one : running()) {
            if (world.dice(2) == 0) {
                note("crash", one.memberId());
                one.host().crash(world);
            }
        }
        awaitLeader();
    }

    private void moveLeader(ServerProcess target) {
        var _ = awaitLeader().services().maintenance().moveLeader(target.memberId());
        operator.pass(500);
    }

    private void ask(Function<ServerProcess, CompletableFuture<?>> request) {
        operator.await("the operator's request succeeds", () -> {
            CompletableFuture<?> response = request.apply(awaitLeader());
            operator.pass(100);
            return response.isDone() && !response.isCompletedExceptionally();
        });
    }

    private void tick() {
        running().forEach(this::checkCopy);
        running().forEach(this::checkBlamed);
        knowing.clear();
        running().stream().filter(CorruptMembers::knowsOfDisagreement).forEach(one -> knowing.add(one.memberId()));
        isolated |= !deceived
                && !wrong.isEmpty()
                && wrong.stream().allMatch(id -> world.wrongWrite().recordOf(id).isOutvoted(id));
        if (backingUp && ++ticks % 10 == 0) {
            for (ServerProcess one : running()) {
                if (one.isUp()) {
                    schedules
                            .computeIfAbsent(one, first -> backups.start(one.member(), one.calls(), one::isDead))
                            .run();
                }
            }
        }
    }

    private void checkCopy(ServerProcess one) {
        one.crashIn(0); // only a startup crashes by itself, so the operator knows which member leads
        long snapshotIndex = one.member().quarantine().snapshotIndex();
        if (snapshotIndex > 0) {
            installed.put(
                    List.of(one.memberId(), snapshotIndex),
                    one.member().quarantine().origin().sender());
        }
        if (hasChangedSides(one)
                && !knowing.contains(one.member().quarantine().origin().sender())
                && isReportedToDiffer(one)) {
            changedSides.add(one.memberId());
        }
        if (WrongValue.of(one).equals(WrongValue.WRONG)) {
            require(!wrong.add(one.memberId()) || !isolated, "no good copy is overwritten after the verdict", one);
            everWrong.add(one.memberId());
            if (right.remove(one.memberId())) {
                checkOverwritten(one);
            }
        } else {
            wrong.remove(one.memberId());
            if (WrongValue.of(one).equals(WrongValue.RIGHT)) {
                right.add(one.memberId());
            }
        }
    }

    private boolean hasChangedSides(ServerProcess one) {
        Bytes value = WrongValue.of(one);
        return (value.equals(WrongValue.WRONG) && right.contains(one.memberId()))
                || (value.equals(WrongValue.RIGHT) && wrong.contains(one.memberId()));
    }

    private boolean isReportedToDiffer(ServerProcess member) {
        String subject = Long.toHexString(member.memberId());
        return running().stream()
                .flatMap(one -> one.member().quarantine().problems().stream())
                .anyMatch(problem -> ProblemCode.HASHES_DIFFER.is(problem)
                        && problem.subject().equals(subject));
    }

    /** Only a verdict on the receiver, or a lifted one on the sender, lets a snapshot settle a known disagreement. */
    private void checkOverwritten(ServerProcess one) {
        long sender = one.member().quarantine().origin().sender();
        boolean decided = world.wrongWrite().recordOf(sender).isLifted(sender)
                || (deceived
                        && one.member().verdicts().stream().anyMatch(verdict -> verdict.member() == one.memberId()));
        if (!decided) {
            require(!knowing.contains(sender), "no good copy is overwritten after the detection", one);
            tally.count(Rule.COPY_BEFORE_DETECTION);
        }
        tally.countIf(Rule.LAST_COPY_BEFORE_DETECTION, !decided && right.isEmpty());
        abandoned |= decided && right.isEmpty();
    }

    private static boolean knowsOfDisagreement(ServerProcess one) {
        return !alarmsOf(one).isEmpty()
                || one.member().quarantine().problems().stream().anyMatch(ProblemCode.HASHES_DIFFER::is);
    }

    private void checkBlamed(ServerProcess one) {
        for (Verdict verdict : one.member().verdicts()) {
            if (!isBrieflyInherited(verdict)) {
                requireWrong(verdict.member(), verdict);
            }
        }
        alarmsOf(one).stream()
                .filter(alarm -> alarm.memberId() != 0)
                .forEach(alarm -> requireWrong(alarm.memberId(), alarm));
    }

    /** A member can learn the verdict on its snapshot's sender before it learns that this verdict had ended. */
    private boolean isBrieflyInherited(Verdict verdict) {
        long sender = installed.getOrDefault(List.of(verdict.member(), verdict.last()), 0L);
        long nanos = world.nanos() - inherited.computeIfAbsent(verdict, first -> world.nanos());
        return everWrong.contains(sender)
                && (!verdict.stands() || TimeUnit.NANOSECONDS.toMillis(nanos) <= INHERITED_MILLIS_MAX);
    }

    private void requireWrong(long blamed, Object accuser) {
        world.rules()
                .require(
                        deceived || everWrong.contains(blamed),
                        "no good copy is blamed",
                        Long.toHexString(blamed),
                        accuser);
    }

    private static List<AlarmMember> alarmsOf(ServerProcess one) {
        return one.member().state().alarms().get(AlarmType.CORRUPT);
    }

    private boolean isAlarmed() {
        return running().stream().anyMatch(one -> !alarmsOf(one).isEmpty());
    }

    private boolean isReported() {
        return running().stream()
                .flatMap(one -> one.problems().stream())
                .anyMatch(problem -> problem.isCurrent() && problem.code().startsWith("hashes."));
    }

    private boolean differ() {
        return !having(WrongValue.RIGHT).isEmpty() && !having(WrongValue.WRONG).isEmpty();
    }

    private List<ServerProcess> having(Bytes value) {
        return running().stream()
                .filter(one -> WrongValue.of(one).equals(value))
                .toList();
    }

    private List<ServerProcess> running() {
        return world.others(null);
    }

    private ServerProcess any() {
        return world.anyOther(null);
    }

    private void note(String step, long member) {
        story.add(TimeUnit.NANOSECONDS.toSeconds(world.nanos()) + " s: " + step + " " + Long.toHexString(member));
    }

    private void require(boolean holds, String rule, Object detail) {
        world.rules().require(holds, rule, detail);
    }

    @Override
    public void close() {
        world.close();
    }
}
