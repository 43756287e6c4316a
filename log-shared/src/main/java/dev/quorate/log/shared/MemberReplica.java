/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.alarm.Quota;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.platform.Metrics;
import dev.quorate.log.shared.log.Fields;
import dev.quorate.log.shared.log.Replica;
import dev.quorate.member.app.Member;
import dev.quorate.member.apply.KeyMemory;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.transfer.StoreStreams;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.MemberRecords;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A member's state as the replica of a shared log. */
final class MemberReplica implements Replica {
    private final Member member;
    private final MemberState state;
    private final Member.ApplyParts parts;
    private final LeaseTimers leases;
    private final Jumps jumps;
    private final RowEffects effects;
    private final Limits limits;
    private long installedIndex;
    private long installedSum;
    private volatile boolean setBack = true;

    MemberReplica(Member member, Environment environment) {
        this.member = member;
        state = member.state();
        parts = member.applyParts();
        leases = new LeaseTimers(state.lessor(), environment.clock(), parts.applier()::appliedIndex);
        jumps = new Jumps(state, leases);
        state.store().refuseSkipped();
        Metrics.Counter expiries = environment
                .metrics()
                .counter("etcd_debugging_server_lease_expired_total", "The total number of expired leases.");
        effects = new RowEffects(state.lessor());
        state.lessor().observeDetached(effects::detached);
        parts.watches().observe(effects::changed);
        parts.applier().prepend(next -> new LogCommandApplier(next, state, leases, jumps, effects, expiries));
        MemberSettings settings = member.settings();
        long capacity = settings.onHeap()
                ? KeyMemory.rowBytesMax(environment.memory().share(MemoryBudget.Use.KEYS))
                : Long.MAX_VALUE;
        limits = new Limits(
                settings.quotaBytes() < 0 ? Long.MAX_VALUE : settings.quotaBytes(),
                settings.onHeap() ? Math.min(MEMORY_QUOTA_BYTES, capacity) : Quota.DEFAULT_BYTES,
                capacity);
    }

    boolean isSetBack() {
        return setBack;
    }

    @Override
    public Limits limits() {
        return limits;
    }

    @Override
    public Bytes memberRecord() {
        MemberSettings settings = member.settings();
        return MemberRecords.encode(new dev.quorate.api.model.Member(
                settings.memberId(), settings.name(), List.of(), member.publishedUrls(), false));
    }

    @Override
    public void apply(List<Entry> entries, long quotaBytes) {
        setQuota(quotaBytes);
        long before = revision();
        parts.applier().apply(entries);
        if (entries.stream().mapToLong(entry -> entry.data().length()).sum() > quotaBytes / 64) {
            state.quota().discardSample(); // one from the middle of a batch lacks the rows of that batch
        }
        if (state.store().compactRevision() > before + 1) {
            parts.watches().restored(); // a raise has no event by which the watches would notice it
        }
    }

    private void setQuota(long bytes) {
        state.quota().setLimit(bytes == Long.MAX_VALUE ? -1 : bytes);
    }

    @Override
    public long sizeBytes() {
        return state.engine().sizeOnDisk();
    }

    @Override
    public void observeEntries(@Nullable Observer observer) {
        effects.observer = observer;
    }

    @Override
    public void observeWatches(Consumer<KeyRange> receiver) {
        parts.watches().hub().observeRanges(receiver);
    }

    @Override
    public long revision() {
        return state.store().revision();
    }

    @Override
    public OptionalLong sumAt(long index) {
        OptionalLong since =
                index == installedIndex ? OptionalLong.of(0) : parts.sums().markAt(index);
        return since.isPresent() ? OptionalLong.of(installedSum + since.getAsLong()) : since;
    }

    /**
     * The content is the length of a head (4 bytes), the head with the jumps, the sum and the ages of leases, and the
     * rows.
     */
    @Override
    public InputStream snapshot() throws IOException {
        ProtoWriter head = new ProtoWriter();
        jumps.writeTo(head);
        return content(
                head,
                sumAt(parts.applier().appliedIndex()).orElseThrow(),
                leases.ages(),
                StoreStreams.open(state.engine(), state.openSnapshots()));
    }

    static InputStream content(ProtoWriter head, long sum, LeaseAges ages, InputStream rows) {
        ages.writeTo(Fields.add(head, sum));
        return Fields.prefix(head.toBytes(), rows);
    }

    @Override
    public void install(long index, long term, InputStream content) throws IOException {
        setBack = true;
        Fields head = new Fields(Fields.readPrefix(content));
        jumps.restore(head);
        effects.forgetKeys();
        installedIndex = index;
        installedSum = head.number();
        leases.restore(LeaseAges.read(head));
        parts.applier().installRows(new SnapshotMark(index, term, ConfState.EMPTY), content);
    }

    @Override
    public void abandonProposals() {
        member.replication().proposals().abandon();
    }

    @Override
    public Fate fateOf(long revision) {
        return jumps.fateOf(revision);
    }

    @Override
    public long suspend(long servedRevision) {
        member.replication().reads().suspend(true);
        long floor = parts.history().disown(servedRevision);
        parts.watches().restored();
        return floor;
    }

    @Override
    public void resume(long quotaBytes) {
        setQuota(quotaBytes);
        leases.start();
        setBack = false;
        member.replication().reads().suspend(false);
    }

    @Override
    public void caughtUp(long nanos) {
        state.auth().tokens().caughtUp(parts.applier().appliedIndex(), nanos);
    }

    @Override
    public boolean checkLeases() {
        return leases.check();
    }

    @Override
    public List<Bytes> leaseCommands(boolean flush) {
        return leases.commands(flush);
    }

    @Override
    public boolean appended(long stalledNanos, boolean leads) {
        return leases.appended(stalledNanos, leads);
    }
}
