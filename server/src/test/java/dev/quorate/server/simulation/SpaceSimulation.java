/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Space management of three voters and two learners, on one thread with a fake clock and fake volumes. The members are
 * real, and their log is a list that commits each proposal at once.
 *
 * <p>With an even seed, clients overwrite a few keys, so only other programs can fill a voter. With an odd seed, they
 * add keys until the quota or a disk is full, and sometimes delete them.
 */
final class SpaceSimulation implements Clock {
    private static final long MIB = 1 << 20;
    private static final long QUOTA = 128 * MIB;
    private static final long GENERATION_MAX = QUOTA / 8;
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final int VOTERS = 3;

    /** A step, which runs all members, counts as this many events. */
    private static final int EVENTS_PER_STEP = 10;

    enum Kind {
        ELECTION,
        RESTART,
        FOREIGN_FILE,
        COMPACTION,
        ALARM,
        LEARNER_STOP,
        // Conditional rules.
        LEARNER_WRITE_CHECKED,
        HISTORY_CHECKED,
        COMPACTION_CAUSE_CHECKED,
        FULL_LEARNER_CHECKED
    }

    private record Proposal(SpaceMember proposer, boolean leads, Bytes command) {}

    private final Random random;
    private final boolean growing;
    private final boolean onlyLearnersWrite;
    private final List<SpaceMember> members = new ArrayList<>();
    private final List<Entry> log = new ArrayList<>();
    private final Queue<Proposal> proposals = new ArrayDeque<>();
    private final Tally<Kind> counts = new Tally<>(Kind.class);
    private final TreeMap<Long, Long> writtenAt = new TreeMap<>(Map.of(0L, 0L)); // bytes, by revision
    private final Map<SpaceMember, Long> hadSpaceNanos = new HashMap<>();
    private SpaceMember leader;
    private long term = 1;
    private long nanos;
    private long written; // bytes
    private long writtenAtCount; // at the last compaction or restart of a voter
    private long writeNanos;
    private long alarmNanos = -100 * SECOND;
    private long fullVoterNanos;
    private long compacted = -1;
    private boolean alarm;
    private int keys;

    SpaceSimulation(long seed) {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        growing = seed % 2 == 1;
        onlyLearnersWrite = random.nextBoolean();
        for (long id = 1; id <= VOTERS; id++) {
            boolean small = growing && id == VOTERS && random.nextBoolean();
            members.add(new SpaceMember(this, id, true, QUOTA, (small ? 112 : 1024) * MIB));
        }
        members.add(new SpaceMember(this, VOTERS + 1, false, QUOTA, 1024 * MIB));
        members.add(new SpaceMember(this, VOTERS + 2, false, (8 + random.nextInt(64)) * MIB, 256 * MIB));
        leader = members.get(0);
        members.forEach(member -> member.bootstrap(members));
        members.forEach(SpaceMember::start);
    }

    /** Returns the numbers of faults and outcomes. */
    String run(int events) {
        for (int step = 0; step < events / EVENTS_PER_STEP; step++) {
            disturb();
            if (step % 500 < 400 && random.nextBoolean()) { // there are pauses of five seconds
                put(writer());
            }
            step();
        }
        members.forEach(member -> member.foreignBytes = 0);
        deleteAll();
        for (int step = 0; step < 200; step++) {
            step();
        }
        CompletableFuture<?> write = put(leader);
        step();
        check(write.isDone() && !write.isCompletedExceptionally(), "a deletion makes a full store writable");
        return counts + ", entries " + log.size();
    }

    Tally<Kind> tally() {
        return counts;
    }

    private void count(Kind kind) {
        counts.count(kind);
    }

    private void disturb() {
        SpaceMember any = members.get(random.nextInt(members.size()));
        int dice = random.nextInt(1000);
        if (dice < 50) {
            elect();
        } else if (dice < (any.voter ? 53 : 60)) {
            count(Kind.RESTART);
            any.start();
            hadSpaceNanos.put(any, nanos);
            writtenAtCount = any.voter ? written : writtenAtCount;
            if (any.equals(leader)) {
                elect();
            }
        } else if (dice >= 995 && !(any.voter && growing) && any.id != VOTERS + 1) {
            count(Kind.FOREIGN_FILE);
            any.foreignBytes = any.disk - any.size - random.nextInt(32) * MIB;
        } else if (dice >= (any.voter ? 950 : 990)) {
            any.foreignBytes = 0;
        } else if (dice == 100 && growing) {
            deleteAll();
        }
    }

    private void elect() {
        count(Kind.ELECTION);
        leader = members.get(random.nextInt(VOTERS));
        term++;
        propose(leader, Bytes.EMPTY);
    }

    private SpaceMember writer() {
        SpaceMember any = members.get(random.nextInt(members.size()));
        return any.isUp() && !(any.voter && onlyLearnersWrite) ? any : member(VOTERS + 1);
    }

    private CompletableFuture<?> put(SpaceMember through) {
        Bytes key = Bytes.utf8("k" + (growing ? keys++ : random.nextInt(4)));
        Bytes value = Bytes.wrap(new byte[500 + random.nextInt(500)]);
        through.catchUp();
        CompletableFuture<?> put = through.member().services().kv().put(PutRequest.of(key, value));
        check(
                !counts.applies(Kind.LEARNER_WRITE_CHECKED, !alarm && !through.voter)
                        || !put.isCompletedExceptionally(),
                "a learner refuses no write that the voters accept",
                through);
        long before = revision();
        commit();
        if (revision() > before) {
            written += value.length() * SpaceMember.SCALE;
            writtenAt.put(revision(), written);
            writeNanos = nanos;
        }
        return put;
    }

    private void deleteAll() {
        KeyRange all = new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY);
        var _ = leader.member().services().kv().deleteRange(new DeleteRangeRequest(all, false));
        writeNanos = nanos;
    }

    private long revision() {
        return leader.member().state().store().revision();
    }

    private void step() {
        nanos += STEP_NANOS;
        commit();
        for (SpaceMember member : members) {
            member.tick();
            commit();
        }
        members.forEach(this::checkSpace);
        alarmNanos = alarm ? nanos : alarmNanos;
        check(!alarm || nanos - fullVoterNanos < 5 * SECOND, "only a full voter holds NOSPACE");
        check(
                growing || written - writtenAtCount < 5 * GENERATION_MAX,
                "history stays bounded under frequent leader changes");
    }

    private void commit() {
        members.forEach(SpaceMember::catchUp);
        for (Proposal next = proposals.poll(); next != null; next = proposals.poll()) {
            log.add(new Entry(term, log.size() + 1L, EntryType.NORMAL, next.command()));
            members.forEach(SpaceMember::catchUp);
            var state = leader.member().state();
            if (state.alarms().isActive(AlarmType.NOSPACE) && !alarm) {
                count(Kind.ALARM);
                check(next.proposer().voter, "only a voter raises NOSPACE", next.proposer());
            }
            alarm = state.alarms().isActive(AlarmType.NOSPACE);
            if (state.store().compactRevision() > Math.max(0, compacted)) {
                compacted = state.store().compactRevision();
                checkCompaction(next);
            }
        }
    }

    private void checkCompaction(Proposal compaction) {
        count(Kind.COMPACTION);
        writtenAtCount = written;
        check(compaction.leads(), "only the leader compacts", compaction.proposer());
        check(
                !counts.applies(Kind.COMPACTION_CAUSE_CHECKED, nanos - alarmNanos >= SECOND)
                        || nanos - writeNanos < SECOND,
                "a restart or an election alone discards no history");
        long kept = written
                - Objects.requireNonNull(writtenAt.floorEntry(compacted)).getValue();
        check(
                !counts.applies(Kind.HISTORY_CHECKED, !growing) || kept > GENERATION_MAX / 4,
                "history is discarded only if that can free space",
                kept);
    }

    private void checkSpace(SpaceMember member) {
        if (member.voter) {
            if (member.size > QUOTA * 7 / 8 || member.free() < member.reserve() * 9 / 8) {
                fullVoterNanos = nanos;
            }
            check(member.size < QUOTA + 16 * MIB, "the voters enforce their quota", member);
            check(member.foreignBytes > 0 || member.free() > 0, "the store does not fill a voter's disk", member);
        } else if (!member.isUp() || alarm || (member.free() > 8 * MIB && member.used <= member.quota)) {
            hadSpaceNanos.put(member, nanos);
        } else {
            count(Kind.FULL_LEARNER_CHECKED);
            check(nanos - hadSpaceNanos.getOrDefault(member, 0L) < 30 * SECOND, "a full learner stops", member);
        }
    }

    /** Called when a member has failed. */
    void stopped(SpaceMember member, Throwable cause) {
        count(Kind.LEARNER_STOP);
        check(member.id == VOTERS + 2, "only a learner with less space than the voters stops", member, cause);
        check(FailureText.of(cause).contains("has run out of space"), "it names the cause", cause);
    }

    private void check(boolean holds, String rule, Object... values) {
        if (!holds) {
            throw new Violation(rule, nanos / STEP_NANOS, List.of(values));
        }
    }

    void propose(SpaceMember proposer, Bytes command) {
        proposals.add(new Proposal(proposer, proposer.equals(leader), command));
    }

    SpaceMember member(long id) {
        return members.get((int) id - 1);
    }

    SpaceMember leader() {
        return leader;
    }

    long term() {
        return term;
    }

    List<Entry> log() {
        return log;
    }

    @Override
    public long monotonicNanos() {
        return nanos;
    }

    @Override
    public long wallMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }
}
