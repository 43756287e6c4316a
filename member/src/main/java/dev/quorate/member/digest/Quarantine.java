/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.problem.DataOrigin;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.SnapshotGuard;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/** Keeps outvoted data from being copied, and disputed data from replacing any. Reports both. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class Quarantine implements SnapshotGuard {
    private static final String DISPUTE = "the alarm CORRUPT or a difference puts the leader's data in doubt";

    private final WriteComparison.Cluster cluster;
    private final RecordKeeper keeper;
    private final WriteSums sums;
    private final Set<Long> withheld = ConcurrentHashMap.newKeySet(); // since the last round
    private final Set<Long> filled = ConcurrentHashMap.newKeySet(); // were empty when they last needed a snapshot
    private volatile Function<AlarmType, List<AlarmMember>> alarms = type -> List.of();
    private volatile Set<Long> waiting = Set.of();
    private volatile long staleRevision;

    Quarantine(WriteComparison.Cluster cluster, RecordKeeper keeper, WriteSums sums) {
        this.cluster = cluster;
        this.keeper = keeper;
        this.sums = sums;
    }

    /** Lets the alarm CORRUPT count as a disagreement. Called before Raft starts. */
    public void follow(Function<AlarmType, List<AlarmMember>> activeAlarms) {
        alarms = activeAlarms;
    }

    /** Returns the advice on how to lift a verdict, which means accepting the wrong data. */
    public static String howToLift(long member) {
        return "If no good copy is left, accept the wrong data with \"quoratectl lift-verdict "
                + Long.toHexString(member)
                + " --data-dir DIR\"; see docs/operators/disaster-recovery.md#an-outvoted-member";
    }

    /** Returns why a cluster is not recovered from the data of an outvoted member. */
    public static String noSurvivor(long member) {
        return "a majority has outvoted this data. Recover another member, or restore a backup. " + howToLift(member);
    }

    public boolean isOutvoted(long member) {
        return keeper.current().isOutvoted(member);
    }

    /** Returns whether a peer is in the majority that has outvoted this member. */
    public boolean isOutvotedBy(long peer) {
        VerdictState own = keeper.current().verdicts.get(cluster.memberId());
        return own != null && own.majority().contains(peer);
    }

    /**
     * Returns whether this outvoted member may transfer leadership to a peer that is not outvoted. A peer of the
     * majority qualifies. Any other peer must not have written the same wrong rows, and must already know the verdict,
     * because only then would it have been outvoted too for a snapshot from this member.
     */
    public boolean mayTakeOver(long peer) {
        boolean informed = keeper.isInformed(peer);
        ComparisonRecord record = keeper.current();
        boolean agrees = !record.verdicts.containsKey(peer) // otherwise it is outvoted, or has new data
                && record.differences.values().stream()
                        .anyMatch(one -> one.agreeing().contains(peer));
        return !record.isOutvoted(peer) && (isOutvotedBy(peer) || (informed && !agrees));
    }

    /**
     * Returns whether this member is outvoted, and no other. Several verdicts must not take a cluster out of service.
     */
    public boolean isOutvotedAlone() {
        return !maySend()
                && cluster.names().get().keySet().stream()
                                .filter(this::isOutvoted)
                                .count()
                        <= 1;
    }

    /** Returns the index of the last snapshot that this member has installed; 0 for none. */
    public long snapshotIndex() {
        return keeper.current().snapshotIndex;
    }

    /** Returns an ID for each lifted verdict. The records of backups store these IDs. */
    public Set<Long> lifts() {
        return keeper.current().verdicts.values().stream()
                .filter(VerdictState::lifted)
                .map(one -> one.member() + one.round())
                .collect(Collectors.toSet());
    }

    /** Returns the encoded {@link ComparisonRecord} of this member. */
    public Bytes record() {
        return keeper.current().encode();
    }

    /** Returns why this member gives no snapshot to a peer or a client; empty if it does. */
    public Optional<String> refusal() {
        return maySend()
                ? Optional.empty()
                : Optional.of(
                        "a majority has outvoted the data of this member, so it sends no snapshot. Use another member. "
                                + howToLift(cluster.memberId()));
    }

    /** Returns why a snapshot that is on its way to a follower must not arrive; empty if it may. */
    public Optional<String> refusalFor(long followerId) {
        return mayReceive(followerId) ? Optional.empty() : refusal().or(() -> Optional.of(DISPUTE));
    }

    /** Returns whether this member is not outvoted. */
    public boolean maySend() {
        return !isOutvoted(cluster.memberId());
    }

    @Override
    public boolean mayOverwrite(long followerId) {
        return maySend() && (!isDisputed() || isOutvoted(followerId) || isChosen());
    }

    private boolean isDisputed() {
        ComparisonRecord record = keeper.current();
        return !alarms.apply(AlarmType.CORRUPT).isEmpty()
                || !record.differences.keySet().stream().allMatch(this::isOutvoted)
                || record.verdicts.values().stream()
                        .anyMatch(one ->
                                record.stillDiffers(one) && !cluster.removed().test(one.member()));
    }

    /** Returns whether an operator has accepted this member's data, against a majority that is not yet replaced. */
    private boolean isChosen() {
        ComparisonRecord record = keeper.current();
        return record.isLifted(cluster.memberId())
                && record.verdicts.values().stream()
                        .filter(VerdictState::lifted)
                        .flatMap(one -> one.majority().stream())
                        .anyMatch(cluster.names().get()::containsKey);
    }

    /** An alarm outlasts the verdict that came with it, so it accuses only a member that has had no verdict. */
    private boolean mayReceive(long followerId) {
        boolean accused = alarms.apply(AlarmType.CORRUPT).stream().anyMatch(one -> one.memberId() == cluster.memberId())
                && !keeper.current().verdicts.containsKey(cluster.memberId());
        return mayOverwrite(followerId) || (filled.contains(followerId) && maySend() && !accused);
    }

    @Override
    public boolean requestSnapshot(long followerId, boolean empty) {
        if (empty) {
            filled.add(followerId);
        } else {
            filled.remove(followerId);
        }
        boolean granted = mayReceive(followerId);
        if (!granted) {
            withheld.add(followerId);
        }
        return granted;
    }

    /** Forgets the followers that have not asked for a snapshot since the last call. */
    void endRound() {
        waiting = new TreeSet<>(withheld);
        withheld.clear();
    }

    @Override
    public void checkSender(long senderId) throws IOException {
        if (isOutvoted(senderId)) {
            withheld.add(cluster.memberId());
            throw new IOException("a majority has outvoted the data of the sender " + Long.toHexString(senderId));
        }
    }

    @Override
    public void received(long senderId, long index) throws IOException {
        checkSender(senderId);
        keeper.change(record -> record.pendingSnapshots.put(index, senderId));
        UncheckedIOException failure = keeper.save();
        if (failure != null) {
            throw new IOException("cannot record the sender of the snapshot: " + FailureText.of(failure), failure);
        }
    }

    public DataOrigin origin() {
        return keeper.current().origin();
    }

    /** Called before a snapshot is installed. The store keeps the hashes of the compactions of its former data. */
    public void installing(long compactRevision) {
        staleRevision = Math.max(0, compactRevision);
    }

    /** Returns the revision up to which this member's hashes may be of other data than {@link #origin} describes. */
    long staleRevision() {
        return keeper.current().pendingSnapshots.isEmpty() ? staleRevision : Long.MAX_VALUE;
    }

    /** Called on the apply thread when a snapshot has replaced the data, before the applied index advances. */
    public void installed(long index) {
        sums.restartAt(index);
        keeper.change(record -> record.install(index));
        keeper.save();
    }

    /** Returns a problem for each verdict, for each difference that none explains, and for each waiting follower. */
    public List<Problem> problems() {
        ComparisonRecord record = keeper.current();
        if (record.differences.isEmpty() && record.verdicts.isEmpty() && waiting.isEmpty()) {
            return List.of();
        }
        Map<Long, String> names = new TreeMap<>(cluster.names().get());
        List<Problem> found = new ArrayList<>();
        names.forEach((id, name) -> {
            String subject = Long.toHexString(id);
            VerdictState verdict = record.verdicts.get(id);
            Difference one = record.differences.get(id);
            if (verdict != null && verdict.stands()) {
                found.add(ProblemCode.HASHES_MINORITY.of(subject, verdict.cause(name)));
            } else if (one != null && maySend()) {
                String self = names.getOrDefault(cluster.memberId(), "this member");
                found.add(ProblemCode.HASHES_DIFFER.of(
                        subject, Difference.describe(one.after(), one.last(), name, self)));
            } else if (record.stillDiffers(verdict) && maySend()) {
                found.add(ProblemCode.HASHES_DIFFER.of(
                        subject, "its keys differ from those of " + name + ", whose verdict was lifted"));
            }
            if (waiting.contains(id) && id != cluster.memberId() && maySend()) {
                if (!mayReceive(id)) {
                    found.add(ProblemCode.HASHES_NO_SOURCE.of(
                            subject, name + " needs a snapshot, and waits because " + DISPUTE));
                }
            } else if (waiting.contains(id) && !record.outvoted().isEmpty()) {
                long leader = maySend() ? record.outvoted().get(0) : cluster.memberId();
                found.add(ProblemCode.HASHES_NO_SOURCE
                        .of(
                                subject,
                                name + " needs a snapshot, and waits because a majority has outvoted the leader's data")
                        .withRemedy(ProblemCode.HASHES_NO_SOURCE.remedy() + ". " + howToLift(leader)));
            }
        });
        return List.copyOf(found);
    }
}
