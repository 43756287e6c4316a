/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.DowngradeInfo;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.log.shared.log.LogOptions;
import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import dev.quorate.schema.AlarmRecords;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.DowngradeRecord;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.schema.UserRecord;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Disturbs each call of a restore of a random history, and compares the store with a model. */
@Tag("slow")
@Timeout(120)
class DatabaseRestoreTest {
    private static final Bytes NAME = Bytes.utf8("name");
    private static final long LEASE = 7;

    enum Fault {
        LOST_CALL,
        LOST_REPLY,
        RESTART,
        CORRUPTION,
        INSTANCE,
        RIVAL
    }

    private final Random random = new Random(TestSeed.VALUE);
    private final Map<Bytes, KeyValue> model = new TreeMap<>();

    @AutoClose
    private final StorageEngine source = StorageEngines.named("memory").open(Path.of(""), Buckets.ALL);

    /** The last revision is a deletion. The memory is so small that finding the keys takes several passes. */
    private CurrentRows history(long first, int valueBytes) {
        WriteBatch batch = new WriteBatch().put(Buckets.KEY, RevisionKeys.of(first - 1, 0), Bytes.EMPTY);
        for (long revision = first; revision <= first + 200; revision++) {
            Bytes key = Bytes.utf8("key" + random.nextInt(40));
            KeyValue old = model.remove(key);
            if (revision == first + 200 || (old != null && random.nextInt(4) == 0)) {
                batch.put(
                        Buckets.KEY,
                        RevisionKeys.ofTombstone(revision, 0),
                        new KeyValue(key, 0, 0, 0, Bytes.EMPTY, 0).encode());
            } else {
                byte[] value = new byte[valueBytes];
                random.nextBytes(value);
                KeyValue next = new KeyValue(
                        key,
                        old == null ? revision : old.createRevision(),
                        revision,
                        old == null ? 1 : old.version() + 1,
                        Bytes.wrap(value),
                        random.nextInt(2) * LEASE);
                model.put(key, next);
                batch.put(Buckets.KEY, RevisionKeys.of(revision, 0), next.encode());
            }
        }
        batch.put(Buckets.LEASE, LeaseRecord.key(LEASE), new LeaseRecord(LEASE, 9000, 1).encode())
                .put(Buckets.AUTH_USERS, NAME, new UserRecord(NAME, NAME, List.of(), null).encode())
                .put(Buckets.ALARM, AlarmRecords.encode(new AlarmMember(1, AlarmType.NOSPACE)), Bytes.EMPTY)
                .put(Buckets.CLUSTER, Buckets.DOWNGRADE, DowngradeRecord.encode(new DowngradeInfo(true, "3.6.0")))
                .put(
                        Buckets.MEMBERS,
                        MemberRecords.key(1),
                        MemberRecords.encode(new Member(1, "old", List.of(), List.of(), false)));
        source.write(batch, 1);
        return new CurrentRows(source, 0, 2000 + random.nextInt(10_000));
    }

    private static void restore(CurrentRows rows, SharedLog log) {
        try (log) {
            DatabaseRestore.restore(
                    rows, log, (int) Math.min(rows.sizeBytes / 5, LogOptions.DEFAULTS.partBytes()), share -> {});
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static EmbeddedMember.Builder instance(FakeDatabase database) {
        return EmbeddedMember.inMemory().database(database);
    }

    /** Starts an instance on a copy, and fails unless its store is empty or equals the model. */
    private boolean isRestored(FakeDatabase database) {
        try (EmbeddedMember member = instance(database.copy()).start()) {
            List<KeyValue> keys = member.kv()
                    .range(RangeRequest.of(KeyRange.prefix(Bytes.EMPTY)))
                    .join()
                    .kvs();
            boolean restored = !keys.isEmpty();
            assertThat(keys).containsExactlyElementsOf(restored ? model.values() : List.of());
            assertThat(member.auth().userList().join().names()).hasSize(restored ? 1 : 0);
            var lease = member.leases().timeToLive(LEASE, true).join();
            assertThat(lease.ttlSeconds() > 8000).isEqualTo(restored);
            assertThat(lease.keys())
                    .containsExactlyInAnyOrderElementsOf(keys.stream()
                            .filter(one -> one.lease() != 0)
                            .map(KeyValue::key)
                            .toList());
            assertThat(member.cluster().memberList(true).join().members()).hasSize(1);
            assertThat(member.maintenance().status().join().errors()).isEmpty();
            assertThat(member.maintenance().status().join().downgrade().enabled())
                    .isFalse();
            return restored;
        }
    }

    /** Returns a client with a fault at the call that finds the countdown at 0. */
    private SharedLog disturbed(FakeDatabase database, Fault fault, AtomicInteger countdown) {
        SharedLog log = database.connect();
        var lost = CompletableFuture.failedFuture(new SharedLogException(Kind.UNAVAILABLE, "away", "wait"));
        return (SharedLog) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {SharedLog.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("close") || countdown.getAndDecrement() != 0) {
                        return method.invoke(log, arguments);
                    }
                    switch (fault) {
                        case LOST_CALL -> {}
                        case LOST_REPLY -> method.invoke(log, arguments);
                        case RESTART -> database.restart();
                        case INSTANCE -> instance(database).start().close();
                        case RIVAL -> restore(new CurrentRows(source, 1, Long.MAX_VALUE), database.connect());
                        case CORRUPTION -> {
                            if (method.getName().equals("putPart")) {
                                arguments[3] = NAME;
                            } else {
                                database.tables().parts.clear();
                            }
                        }
                    }
                    return fault == Fault.LOST_CALL || fault == Fault.LOST_REPLY ? lost : method.invoke(log, arguments);
                });
    }

    @ParameterizedTest
    @EnumSource
    void leavesTheStoreEmptyOrComplete(Fault fault) {
        CurrentRows rows = history(3, 50);
        AtomicInteger countdown = new AtomicInteger(1000);
        restore(rows, disturbed(new FakeDatabase(), fault, countdown));
        int calls = 1000 - countdown.get();
        assertThat(calls).isGreaterThan(7);
        for (int call = 0; call < calls; call++) {
            FakeDatabase database = new FakeDatabase();
            countdown.set(call);
            Throwable failure = catchThrowable(() -> restore(rows, disturbed(database, fault, countdown)));

            boolean committed = fault == Fault.RIVAL || (fault == Fault.LOST_REPLY && call == calls - 1);
            assertThat(isRestored(database)).as("call %s", call).isEqualTo(failure == null || committed);
            if (fault == Fault.INSTANCE || fault == Fault.RIVAL) {
                assertThat(failure).isInstanceOf(StorageException.class).hasMessageContaining("has been written");
            } else {
                restore(rows, database.connect());
                assertThat(database.tables().parts).hasSize(1);
                assertThat(isRestored(database)).isTrue();
            }
        }
    }

    @Test
    void anInstanceThatHasLoadedTheEmptyStoreLoadsTheRestoredOne() {
        history(3, 50);
        for (int call = 0; call <= 4; call++) { // open, listen, catalog, read and its first append
            FakeDatabase database = new FakeDatabase();
            SharedLog log = disturbed(database, Fault.RIVAL, new AtomicInteger(call));
            try (EmbeddedMember member =
                    EmbeddedMember.inMemory().database(() -> log).start()) {
                assertThat(member.kv()
                                .range(RangeRequest.of(KeyRange.prefix(Bytes.EMPTY)))
                                .join()
                                .kvs())
                        .containsExactlyElementsOf(model.values());
            }
            assertThat(database.tables().snapshots).as("a second copy").hasSize(2);
        }
    }

    @Test
    void revisionsAheadOfTheClockStillRiseAfterALoss() {
        AtomicInteger seconds = new AtomicInteger(1_800_000_000);
        FakeDatabase database = new FakeDatabase(1, () -> seconds.get() * 1_000_000L);
        restore(history(1L << 60, 50), database.connect());
        long last = (1L << 60) + 200;
        for (int i = 0; i < 2; i++) {
            try (EmbeddedMember member = instance(database.copy()).start()) {
                long revision = member.kv()
                        .put(PutRequest.of(NAME, NAME))
                        .join()
                        .header()
                        .revision();
                assertThat(revision).isGreaterThan(last);
                last = revision;
            }
            seconds.incrementAndGet();
        }
        assertThatThrownBy(() -> new CurrentRows(source, Long.MAX_VALUE, 1)).hasMessageContaining("no room");
    }

    @Test
    void setsAQuotaThatTheCurrentKeysFit() {
        FakeDatabase database = new FakeDatabase();
        CurrentRows rows = history(3, 450_000);
        restore(rows, database.connect());

        assertThat(rows.sizeBytes / 450_000).isEqualTo(model.size());
        assertThatThrownBy(instance(database).memoryBytes(3 * rows.sizeBytes)::start)
                .hasMessageContaining("raise the heap size");
        try (EmbeddedMember member = instance(database).memoryBytes(256 << 20).start()) {
            assertThat(member.maintenance().status().join().dbSizeQuotaBytes()).isGreaterThan(16 << 20);
            assertThat(member.maintenance().status().join().dbSizeBytes()).isLessThan(rows.sizeBytes * 11 / 10);
        }
    }
}
