/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.alarm.AlarmStore;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.RequestRules;
import dev.quorate.auth.SimpleTokens;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import dev.quorate.membership.Membership;
import dev.quorate.mvcc.IndexFile;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.SavedIndex;
import dev.quorate.schema.AlarmRecords;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.CommandStage;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.server.config.AuthConfig;
import dev.quorate.server.runtime.Environment;
import dev.quorate.server.runtime.Headers;
import dev.quorate.server.runtime.MemberSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a member: log entries are applied to it.
 *
 * @param engine the storage engine that persists it
 * @param store keys and their history
 * @param support quota, compaction and statistics of keys
 * @param lessor leases
 * @param membership members and versions
 * @param auth users and roles
 */
@API(status = API.Status.INTERNAL)
public record MemberState(
        StorageEngine engine,
        MvccStore store,
        KeyStoreSupport support,
        Lessor lessor,
        Membership membership,
        AlarmStore alarms,
        AuthStore auth) {
    /** This many tokens need about 15 MB. */
    private static final int SIMPLE_TOKENS_MAX = 100_000;

    private static final long CHECKPOINT_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** Restores the state from storage. */
    public static MemberState restore(
            StorageEngine engine, @Nullable IndexFile indexFile, MemberSettings settings, Environment environment) {
        LeaseSettings leases = LeaseSettings.of(LeaseSettings.minTtlSeconds(settings.electionMillis()));
        Lessor lessor = new Lessor(
                new LeaseSettings(
                        leases.minTtlSeconds(),
                        settings.leases().checkpoint() ? CHECKPOINT_INTERVAL_NANOS : 0,
                        leases.retryNanos(),
                        leases.expiriesPerSecondMax()),
                environment.metrics(),
                environment.clock().monotonicNanos());
        lessor.restore(storedLeases(engine));
        SavedIndex saved = indexFile == null ? null : new SavedIndex(engine, lessor, indexFile);
        MvccStore store = saved == null ? MvccStore.open(engine, lessor) : saved.store();
        return new MemberState(
                engine,
                store,
                KeyStoreSupport.of(engine, store, saved, lessor, settings, environment),
                lessor,
                restoreMembership(engine),
                new AlarmStore(storedAlarms(engine)),
                restoreAuth(engine, settings.auth()));
    }

    /** Returns the chain that a command passes: alarms and quota, permissions, metrics, and then this state. */
    public CommandStage commandChain(
            Headers headers, Environment environment, Supplier<CompletableFuture<?>> activateNoSpace) {
        CommandStage changes = new StateApplier(this, headers, environment.clock());
        CommandStage counted = new CountingApplier(
                changes,
                support.counts(),
                environment.clock(),
                environment.metrics(),
                support.times().slow());
        CommandStage permitted = new AuthApplier(counted, auth, new RequestRules(lessor));
        return new PolicyApplier(permitted, alarms, support.quota(), activateNoSpace);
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

    private static AuthStore restoreAuth(StorageEngine engine, AuthConfig config) {
        long ttlNanos = config.simpleTokenTtl().toNanos();
        SimpleTokens tokens = new SimpleTokens(
                ttlNanos > 0 ? ttlNanos : AuthConfig.DEFAULTS.simpleTokenTtl().toNanos(),
                config.tokenType().equals("simple") ? SIMPLE_TOKENS_MAX : 0);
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
