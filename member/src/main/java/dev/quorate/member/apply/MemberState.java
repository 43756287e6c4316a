/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.alarm.AlarmStore;
import dev.quorate.alarm.Quota;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.RequestRules;
import dev.quorate.auth.SimpleTokens;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import dev.quorate.member.replication.RequestTimes;
import dev.quorate.member.replication.SlowRequests;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Headers;
import dev.quorate.member.runtime.LogKind.Trait;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.transfer.OpenSnapshots;
import dev.quorate.membership.Membership;
import dev.quorate.mvcc.IndexFile;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.SavedIndex;
import dev.quorate.schema.AlarmRecords;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.CommandStage;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a member: log entries are applied to it.
 *
 * @param engine the storage engine that persists it
 * @param store keys and their history
 * @param quota limits the size of storage; with the autopilot, only on a voter
 * @param keyMemory limits the key index and the leases
 * @param prefixQuotas limits the keys and bytes under prefixes
 * @param compactor removes the rows of compacted revisions
 * @param counts counts operations on keys
 * @param times measures requests
 * @param openSnapshots the snapshots that are being read
 * @param savedIndex the copy of the key index for the next start; null if the member keeps none
 * @param lessor leases
 * @param membership members and versions
 * @param auth users and roles
 * @param onStorageFailure called when a defragmentation or a snapshot for a follower fails. The member survives that,
 *     unless its store is corrupt and the autopilot can replace it
 */
// More than seven components: each service and applier takes the few that it needs.
@API(status = API.Status.INTERNAL)
public record MemberState(
        StorageEngine engine,
        MvccStore store,
        Quota quota,
        KeyMemory keyMemory,
        PrefixQuotas prefixQuotas,
        Compactor compactor,
        OperationCounts counts,
        RequestTimes times,
        OpenSnapshots openSnapshots,
        @Nullable SavedIndex savedIndex,
        Lessor lessor,
        Membership membership,
        AlarmStore alarms,
        AuthStore auth,
        Consumer<Throwable> onStorageFailure) {
    /** This many tokens need about 15 MB. */
    private static final int SIMPLE_TOKENS_MAX = 100_000;

    /** Restores the state from storage. */
    public static MemberState restore(
            StorageEngine engine, @Nullable IndexFile indexFile, MemberSettings settings, Environment environment) {
        LeaseSettings leases = LeaseSettings.of(LeaseSettings.minTtlSeconds(settings.electionMillis()));
        Lessor lessor =
                new Lessor(leases, environment.metrics(), environment.clock().monotonicNanos());
        lessor.restore(storedLeases(engine));
        SavedIndex saved = indexFile == null ? null : new SavedIndex(engine, lessor, indexFile);
        MvccStore store = saved == null ? MvccStore.open(engine, lessor) : saved.store();
        MemoryBudget budget = environment.memory();
        boolean onHeap = settings.onHeap();
        long quotaBytes = onHeap && settings.quotaBytes() == 0
                ? Math.min(Quota.DEFAULT_BYTES, KeyMemory.rowBytesMax(budget.share(MemoryBudget.Use.KEYS)))
                : settings.quotaBytes();
        Membership membership = restoreMembership(engine);
        boolean autopilot = settings.config().get(Flags.AUTOPILOT);
        return new MemberState(
                engine,
                store,
                new Quota(quotaBytes, engine::sizeOnDisk, () -> autopilot && !membership.isVoter(settings.memberId())),
                new KeyMemory(store, lessor, onHeap ? engine::sizeOnDisk : () -> 0, quotaBytes >= 0, budget),
                new PrefixQuotas(store, lessor, environment),
                new Compactor(
                        store.writer(),
                        environment.timer(),
                        environment.pools().compaction(),
                        settings.config(),
                        deferredHashBytesMax(settings, budget),
                        new CompactionTimes(environment.clock(), environment.metrics())),
                new OperationCounts(environment.metrics()),
                new RequestTimes(
                        environment.clock(),
                        environment.metrics(),
                        new SlowRequests(settings.config().get(Flags.WARNING_APPLY_DURATION), environment.metrics())),
                new OpenSnapshots(environment.clock()),
                saved,
                lessor,
                membership,
                new AlarmStore(storedAlarms(engine)),
                restoreAuth(engine, settings.config(), settings.log().has(Trait.READABLE_BY_OTHERS)),
                cause -> {
                    if (ChecksumException.isIn(cause) && settings.isReplaceable()) {
                        environment.faults().fail(cause);
                    }
                });
    }

    /** No hash is deferred if the check of compactions will request each. */
    private static long deferredHashBytesMax(MemberSettings settings, MemoryBudget budget) {
        return settings.config().compactHashCheckInterval().isZero()
                ? budget.share(MemoryBudget.Use.KEYS).limitBytes() / 10
                : 0;
    }

    /** Returns the chain that a command passes: alarms and quota, permissions, metrics, and then this state. */
    public CommandStage commandChain(
            Headers headers, Environment environment, LongFunction<@Nullable CompletableFuture<?>> activateNoSpace) {
        CommandStage changes = new StateApplier(this, headers, environment.clock());
        CommandStage counted =
                new CountingApplier(changes, counts, environment.clock(), environment.metrics(), times.slow());
        CommandStage permitted = new AuthApplier(counted, auth, new RequestRules(lessor));
        return new PolicyApplier(permitted, alarms, quota, activateNoSpace);
    }

    /** Reloads everything except keys from storage, after a snapshot was installed. */
    void reload() {
        lessor.restore(storedLeases(engine));
        membership.reload(engine);
        alarms.reload(storedAlarms(engine));
        auth.reload(engine);
    }

    private static Membership restoreMembership(StorageEngine engine) {
        Membership membership = Membership.restore(engine);
        WriteBatch update = new WriteBatch();
        membership.updateStorageVersion(update);
        if (update.size() > 0) {
            engine.write(update, engine.durableMark());
        }
        return membership;
    }

    private static AuthStore restoreAuth(StorageEngine engine, MemberConfig config, boolean hashesTokens) {
        int ttlSeconds = config.get(Flags.AUTH_TOKEN_TTL);
        SimpleTokens tokens = new SimpleTokens(
                TimeUnit.SECONDS.toNanos(ttlSeconds > 0 ? ttlSeconds : Flags.AUTH_TOKEN_TTL.defaultValue()),
                config.tokenType().equals("simple") ? SIMPLE_TOKENS_MAX : 0,
                hashesTokens);
        AuthStore auth = new AuthStore(engine, tokens);
        WriteBatch first = new WriteBatch();
        auth.begin(first);
        if (first.size() > 0) {
            engine.write(first, engine.durableMark());
        }
        return auth;
    }

    private static List<LeaseRecord> storedLeases(StorageEngine engine) {
        List<LeaseRecord> leases = new ArrayList<>();
        try (Cursor cursor = engine.scan(Buckets.LEASE, Bytes.EMPTY, null, false)) {
            while (cursor.next()) {
                leases.add(LeaseRecord.decode(cursor.value()));
            }
        }
        return leases;
    }

    private static List<AlarmMember> storedAlarms(StorageEngine engine) {
        List<AlarmMember> alarms = new ArrayList<>();
        try (Cursor cursor = engine.scan(Buckets.ALARM, Bytes.EMPTY, null, false)) {
            while (cursor.next()) {
                alarms.add(AlarmRecords.decode(cursor.key()));
            }
        }
        return alarms;
    }
}
