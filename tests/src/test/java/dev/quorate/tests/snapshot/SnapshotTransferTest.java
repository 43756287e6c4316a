/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.member.transfer.OutgoingSnapshot;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.TransferProgress;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.server.config.MemberConfig;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshot transfer to a member that is far behind, for all combinations of storage engines. */
@Tag("slow")
class SnapshotTransferTest {
    private static final KeyRange ALL = new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY);

    @TempDir
    Path work;

    private Path snap = Path.of("");

    @BeforeEach
    void makeFolder() throws IOException {
        snap = Files.createDirectories(work.resolve("snap"));
    }

    private ReceivedSnapshots received() {
        return ReceivedSnapshots.in(snap, TestMember.FORMAT);
    }

    private List<String> files() throws IOException {
        try (Stream<Path> list = Files.list(snap)) {
            return list.map(file -> String.valueOf(file.getFileName())).toList();
        }
    }

    /** Returns a log with leases and random changes. */
    private static CommittedLog history(long seed) {
        CommittedLog history = new CommittedLog(seed, 300);
        history.grant(70, 600);
        history.grant(71, 900);
        history.put("of70", 70);
        history.put("of71", 71);
        history.addRandomChanges(400);
        return history;
    }

    private static void extend(CommittedLog history) {
        history.addRandomChanges(1500);
        history.add(new Command.LeaseRevoke(71));
        history.grant(72, 1200);
        history.put("of72", 72);
        history.put("key1", 72);
        history.add(new Command.LeaseCheckpoint(List.of(new Command.Checkpoint(70, 123))));
        history.compact(history.revisionMin() - 300);
        history.addMember(4);
        history.alarm(AlarmAction.ACTIVATE, 2);
    }

    /** A leader of etcd 3.5.16 sends member rows without later changes. Only the v2 store of its snapshot has them. */
    @Test
    void takesTheMembersOfEtcd35FromItsV2Store() throws IOException {
        CommittedLog history = history(1);
        history.addMember(4);
        history.add(new Command.ClusterVersionSet("3.5.0"));
        try (StorageEngine sourceEngine = TestMember.open("memory", work.resolve("source"));
                StorageEngine targetEngine = TestMember.open("memory", work.resolve("target"));
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            source.apply(history.from(1), 50);
            Bytes key = Bytes.utf8("4");
            Bytes current = sourceEngine.get(Buckets.MEMBERS, key);
            Bytes outdated = Bytes.utf8("{\"id\":4,\"peerURLs\":[\"http://127.0.0.1:1\"]}");
            sourceEngine.write(new WriteBatch().put(Buckets.MEMBERS, key, outdated), history.lastIndex());

            target.install(source.sendSnapshotTo(target));

            assertThat(targetEngine.get(Buckets.MEMBERS, key)).isEqualTo(current);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "h2,h2,db",
        "h2,rocksdb,db",
        "h2,memory,db",
        "rocksdb,h2,db",
        "rocksdb,rocksdb,db",
        "memory,rocksdb,db",
        "memory,memory,db",
        "rocksdb,bbolt,rows",
        "bbolt,h2,rows",
        "h2,rocksdb,rows"
    })
    void bringsLaggingMemberUpToDate(String from, String to, String form) throws IOException {
        long seed = from.hashCode() * 31L + to.hashCode();
        CommittedLog history = history(seed);
        try (StorageEngine sourceEngine = TestMember.open(from, work.resolve("source"));
                StorageEngine targetEngine = TestMember.open(to, work.resolve("target"));
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            target.apply(history.from(1), 50);
            source.apply(history.from(1), 50);
            extend(history);
            source.apply(history.from(source.machine.appliedIndex() + 1), 20);
            source.awaitCompacted();

            Snapshot snapshot = form.equals("rows") ? source.sendRowsTo(target) : source.sendSnapshotTo(target);
            String name = form.equals("rows") ? "tmp%016x-\\d+\\.rows" : "%016x\\.snap\\.db";
            assertThat(files())
                    .singleElement()
                    .asString()
                    .matches(String.format(Locale.ROOT, name, history.lastIndex()));
            assertThat(target.machine.appliedIndex()).isLessThan(snapshot.index());
            target.install(snapshot);

            assertThat(snapshot.index()).isEqualTo(history.lastIndex());
            assertThat(snapshot.mark().confState().isEquivalent(ConfState.of(List.of(1L, 2L, 3L, 4L), List.of())))
                    .isTrue();
            assertThat(snapshot.data().toUtf8()).contains("/0/members/4");
            assertThat(target.machine.appliedIndex()).isEqualTo(snapshot.index());
            assertThat(target.machine.durableIndex()).isEqualTo(snapshot.index());
            assertThat(files()).isEmpty();
            assertSame(source, target, seed);
            assertThat(target.services().leases().leases().join().ids()).containsExactlyInAnyOrder(70L, 72L);
            // Keys attached to a lease are checked below, when the lease is revoked: a follower would forward a query
            // to the leader.

            history.alarm(AlarmAction.DEACTIVATE, 2);
            history.addRandomChanges(100);
            history.add(new Command.LeaseRevoke(72));
            source.apply(history.from(snapshot.index() + 1), 10);
            target.apply(history.from(snapshot.index() + 1), 10);
            assertThat(target.services()
                            .kv()
                            .range(RangeRequest.of(Bytes.utf8("of72")))
                            .join()
                            .count())
                    .isZero();
            assertSame(source, target, seed);
        }
        if (!to.equals("memory")) {
            try (StorageEngine engine = TestMember.open(to, work.resolve("target"));
                    TestMember again = new TestMember(engine, received(), 2)) {
                assertThat(again.machine.appliedIndex()).isEqualTo(history.lastIndex());
            }
        }
    }

    @Test
    void indexesTheKeysOfAnEmptyMemberWhileTheyArrive() throws IOException {
        CommittedLog history = history(3);
        extend(history);
        List<Bytes> scannedFrom = new ArrayList<>();
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open("rocksdb", work.resolve("target"));
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(noteScansOfKeys(targetEngine, scannedFrom), received(), 2)) {
            source.apply(history.from(1), 50);
            source.awaitCompacted();
            Snapshot snapshot = source.sendRowsTo(target);
            target.install(snapshot);

            assertThat(scannedFrom)
                    .endsWith(RevisionKeys.of(source.hashKv().header().revision() + 1, 0));
            history.add(new Command.LeaseRevoke(72)); // deletes the keys that the index has attached to it
            source.apply(history.from(snapshot.index() + 1), 10);
            target.apply(history.from(snapshot.index() + 1), 10);
            assertSame(source, target, 3);
        }
    }

    private static StorageEngine noteScansOfKeys(StorageEngine engine, List<Bytes> starts) {
        return (StorageEngine) Proxy.newProxyInstance(
                StorageEngine.class.getClassLoader(),
                new Class<?>[] {StorageEngine.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("scan") && arguments[0].equals(Buckets.KEY)) {
                        starts.add((Bytes) arguments[1]);
                    }
                    return method.invoke(engine, arguments);
                });
    }

    /** A page of bbolt holds only one row of this size, so the store is almost twice as large as the snapshot. */
    @ParameterizedTest
    @CsvSource({"bbolt,rows", "bbolt,db", "h2,rows"})
    void asksForTheSpaceThatAnEmptyStoreTakes(String to, String form) throws IOException {
        List<Long> copies = new ArrayList<>();
        ReceivedSnapshots checked = received();
        checked.checkSpace(new ReceivedSnapshots.SpaceCheck() {
            @Override
            public BiPredicate<Long, Long> measure() {
                return (bytes, copy) -> copies.add(copy);
            }

            @Override
            public IOException reject(long snapshotBytes, long copyBytes, boolean temporary) {
                throw new AssertionError("everything fits");
            }
        });
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open(to, work.resolve("target"));
                TestMember source = new TestMember(sourceEngine, received(), 1)) {
            CommittedLog history = new CommittedLog(1, 300);
            source.apply(history.from(1), 50);
            WriteBatch rows = new WriteBatch();
            for (int i = 0; i < 2000; i++) {
                rows.put(Buckets.KEY, RevisionKeys.of(2L + i, 0), Bytes.wrap(new byte[i % 10 == 0 ? 5000 : 2100]));
            }
            sourceEngine.write(rows, history.lastIndex());
            StateSnapshot sent = source.machine.takeSnapshot();
            try (OutgoingSnapshot state = (OutgoingSnapshot) sent.state();
                    InputStream content = form.equals("rows") ? state.openRows() : state.open();
                    TransferProgress.Step step = new TransferProgress(() -> 0).begin("", "")) {
                checked.receive(sent.snapshot(), content, targetEngine, () -> () -> {}, step);
            }
            checked.recover(targetEngine, sent.snapshot().mark());

            assertThat(copies.getLast()).isCloseTo(targetEngine.sizeOnDisk(), withinPercentage(3));
        }
    }

    private static void assertSame(TestMember source, TestMember target, long seed) {
        assertThat(target.hashKv().hash())
                .as("HashKV, seed %s", seed)
                .isEqualTo(source.hashKv().hash());
        assertThat(target.hash()).as("Hash, seed %s", seed).isEqualTo(source.hash());
        assertThat(target.services().cluster().memberList(false).join().members())
                .as("members, seed %s", seed)
                .isEqualTo(source.services().cluster().memberList(false).join().members());
        assertThat(alarms(target)).isEqualTo(alarms(source));
        assertThat(target.services().kv().range(serializable(ALL)).join().kvs())
                .isEqualTo(
                        source.services().kv().range(serializable(ALL)).join().kvs());
    }

    private static List<String> alarms(TestMember member) {
        return member.services().maintenance().status().join().errors();
    }

    private static RangeRequest serializable(KeyRange range) {
        return RangeRequest.builder(range).serializable(true).build();
    }

    /** A new member may receive its own command inside a snapshot. It must not wait for the command any longer. */
    @Test
    void publishesAttributesThatArriveInASnapshot() throws IOException {
        CommittedLog history = history(1);
        history.add(new Command.ClusterMemberAttrSet(2, "m2", MemberConfig.DEFAULTS.publishedUrls()));
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open("memory", work);
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            source.apply(history.from(1), 100);
            CompletableFuture<Void> published = target.member.publish();
            assertThat(published).isNotDone();
            target.install(source.sendSnapshotTo(target));
            published.join();
        }
    }

    @Test
    void keepsRemainingTtlOfLeases() throws IOException {
        CommittedLog history = history(1);
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open("memory", work);
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            extend(history);
            source.apply(history.from(1), 100);
            target.install(source.sendSnapshotTo(target));
            assertThat(targetEngine.get(Buckets.LEASE, LeaseRecord.key(70)))
                    .isNotNull()
                    .isEqualTo(sourceEngine.get(Buckets.LEASE, LeaseRecord.key(70)))
                    .satisfies(row -> assertThat(LeaseRecord.decode(row).remainingTtlSeconds())
                            .isEqualTo(123));
            assertThat(source.services().maintenance().status().join().errors())
                    .contains("memberID:2 alarm:" + new AlarmMember(2, AlarmType.NOSPACE).alarm());
        }
    }

    /** Watcher that collects its events. */
    private static final class Watcher implements AutoCloseable {
        private final WatchStream stream;
        private final List<Event> events = new ArrayList<>();
        private final AtomicInteger notifications = new AtomicInteger();
        private long compactRevision;

        Watcher(TestMember member, KeyRange range, long fromRevision) {
            stream = member.services().watches().open(notifications::incrementAndGet);
            stream.create(WatchCreateRequest.of(range).from(fromRevision));
        }

        /** Waits until the latest received event has the given revision. */
        void await(long revision) {
            await("watch event of revision " + revision, () -> last() == revision);
        }

        void await(String description, BooleanSupplier condition) {
            Conditions.await(description, () -> {
                receive();
                return condition.getAsBoolean();
            });
        }

        private void receive() {
            for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
                events.addAll(response.events());
                compactRevision = Math.max(compactRevision, response.compactRevision());
            }
        }

        List<Long> revisions() {
            return events.stream().map(event -> event.kv().modRevision()).toList();
        }

        long last() {
            return events.isEmpty() ? 0 : events.getLast().kv().modRevision();
        }

        @Override
        public void close() {
            stream.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb", "memory"})
    void deliversEachEventOnceAndCancelsCompactedWatchers(String storage) throws IOException {
        CommittedLog history = history(5);
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open(storage, work.resolve("target"));
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            source.apply(history.from(1), 50);
            target.apply(history.from(1), 50);
            long start = source.hashKv().header().revision();
            try (Watcher synced = new Watcher(target, ALL, 0);
                    Watcher late = new Watcher(target, ALL, start - 50);
                    Watcher future = new Watcher(target, ALL, start + 400);
                    Watcher reference = new Watcher(source, ALL, start + 1)) {
                late.await(start);
                history.addRandomChanges(300);
                source.apply(history.from(source.machine.appliedIndex() + 1), 10);
                target.install(source.sendSnapshotTo(target));
                long first = source.hashKv().header().revision();
                synced.await(first);
                late.await(first);
                history.addRandomChanges(300);
                source.apply(history.from(source.machine.appliedIndex() + 1), 10);
                target.install(source.sendSnapshotTo(target));
                history.addRandomChanges(20);
                source.apply(history.from(source.machine.appliedIndex() + 1), 10);
                target.apply(history.from(target.machine.appliedIndex() + 1), 10);
                long last = source.hashKv().header().revision();
                reference.await(last);
                synced.await(last);
                late.await(last);
                future.await(last);
                assertThat(synced.events).isEqualTo(reference.events);
                assertThat(late.events.subList(late.revisions().indexOf(start + 1), late.events.size()))
                        .isEqualTo(reference.events);
                assertThat(future.events)
                        .isEqualTo(reference.events.subList(
                                reference.revisions().indexOf(start + 400), reference.events.size()));
                try (Watcher behind = new Watcher(target, KeyRange.single(Bytes.utf8("never written")), 0)) {
                    // The watcher continues at the last revision that it has received. A compaction beyond that
                    // revision cancels it.
                    history.addRandomChanges(200);
                    history.compact(history.revisionMin() - 20);
                    source.apply(history.from(source.machine.appliedIndex() + 1), 10);
                    source.awaitCompacted();
                    target.install(source.sendSnapshotTo(target));
                    behind.await("cancellation by compaction", () -> behind.compactRevision > 0);
                    assertThat(behind.compactRevision).isEqualTo(history.revisionMin() - 20);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb", "memory"})
    void readsAreConsistentDuringInstall(String storage) throws Exception {
        CommittedLog history = history(9);
        history.putTwins();
        ExecutorService readers = Executors.newFixedThreadPool(3);
        AtomicBoolean stop = new AtomicBoolean();
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open(storage, work.resolve("target"));
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            source.apply(history.from(1), 50);
            target.apply(history.from(1), 50);
            Set<Integer> hashes = ConcurrentHashMap.newKeySet();
            Set<Integer> known = new HashSet<>();
            known.addAll(List.of(source.hashKv().hash(), source.hash()));
            List<Future<Integer>> done = new ArrayList<>();
            for (int reader = 0; reader < 2; reader++) {
                done.add(readers.submit(() -> readTwins(target, stop)));
            }
            done.add(readers.submit(() -> {
                int count = 0;
                while (!stop.get()) {
                    hashes.addAll(List.of(target.hashKv().hash(), target.hash()));
                    count++;
                }
                return count;
            }));
            for (int round = 0; round < 8; round++) {
                history.addRandomChanges(200);
                if (round % 2 == 1) {
                    history.compact(history.revisionMin() - 100);
                }
                source.apply(history.from(source.machine.appliedIndex() + 1), 50);
                source.awaitCompacted();
                known.addAll(List.of(source.hashKv().hash(), source.hash()));
                target.install(source.sendSnapshotTo(target));
                CompletableFuture<RangeResponse> linearizable =
                        target.services().kv().range(RangeRequest.of(ALL));
                assertThat(linearizable.join().kvs())
                        .isEqualTo(source.services()
                                .kv()
                                .range(RangeRequest.of(ALL))
                                .join()
                                .kvs());
            }
            stop.set(true);
            for (Future<Integer> one : done) {
                assertThat(one.get()).as("number of reads").isPositive();
            }
            assertThat(known).containsAll(hashes);
        } finally {
            stop.set(true);
            readers.shutdown();
        }
    }

    private static int readTwins(TestMember member, AtomicBoolean stop)
            throws ExecutionException, InterruptedException {
        int count = 0;
        long revision = 0;
        KeyRange both = KeyRange.prefix(Bytes.utf8("twin-"));
        while (!stop.get()) {
            RangeResponse seen =
                    member.services().kv().range(serializable(both)).get();
            assertThat(seen.kvs()).hasSize(2);
            assertThat(seen.kvs().get(0).value()).isEqualTo(seen.kvs().get(1).value());
            assertThat(seen.kvs().get(0).modRevision())
                    .isEqualTo(seen.kvs().get(1).modRevision())
                    .isLessThanOrEqualTo(seen.header().revision());
            assertThat(seen.header().revision()).isGreaterThanOrEqualTo(revision);
            revision = seen.header().revision();
            count++;
        }
        return count;
    }

    /** Returns an engine whose writes fail after the given number of successful ones, like a failed disk. */
    private static StorageEngine failing(StorageEngine engine, int writes) {
        AtomicInteger left = new AtomicInteger(writes);
        return (StorageEngine) Proxy.newProxyInstance(
                SnapshotTransferTest.class.getClassLoader(),
                new Class<?>[] {StorageEngine.class},
                (proxy, method, arguments) -> {
                    boolean changes =
                            method.getName().equals("write") || method.getName().equals("flush");
                    if (changes && left.getAndDecrement() <= 0) {
                        throw new StorageException("simulated disk failure", null);
                    }
                    try {
                        return method.invoke(engine, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb"})
    void finishesInterruptedInstallAtNextStart(String storage) throws IOException {
        CommittedLog history = new CommittedLog(11, 60_000);
        history.addRandomChanges(150);
        int crashes = 0;
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                TestMember source = new TestMember(sourceEngine, received(), 1)) {
            source.apply(history.from(1), 50);
            long behind = history.lastIndex();
            history.addRandomChanges(250);
            history.compact(history.revisionMin() - 50);
            source.apply(history.from(behind + 1), 50);
            source.awaitCompacted();
            for (boolean installed = false; !installed; crashes++) {
                Path folder = work.resolve("target" + crashes);
                Snapshot snapshot;
                try (StorageEngine engine = TestMember.open(storage, folder)) {
                    try (TestMember target = new TestMember(engine, received(), 2)) {
                        target.apply(history.range(1, behind), 50);
                        snapshot = source.sendSnapshotTo(target);
                    }
                    try (TestMember target = new TestMember(failing(engine, crashes), received(), 2)) {
                        target.install(snapshot);
                        installed = true;
                    } catch (StorageException e) {
                        assertThat(files())
                                .as("snapshot file kept for the next start")
                                .hasSize(1);
                    }
                }
                try (StorageEngine engine = TestMember.open(storage, folder)) {
                    received().recover(engine, snapshot.mark());
                    assertThat(files()).isEmpty();
                    try (TestMember target = new TestMember(engine, received(), 2)) {
                        assertThat(target.machine.appliedIndex()).isEqualTo(snapshot.index());
                        assertSame(source, target, 11);
                    }
                }
            }
        }
        assertThat(crashes).as("number of batches with a simulated crash").isGreaterThan(5);
    }

    @Test
    void rejectsReadsAfterFailedInstall() throws IOException {
        CommittedLog history = history(3);
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open("memory", work);
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(failing(targetEngine, 1), received(), 2)) {
            source.apply(history.from(1), 50);
            Snapshot snapshot = source.sendSnapshotTo(target);
            assertThatThrownBy(() -> target.install(snapshot)).isInstanceOf(StorageException.class);
            assertThatThrownBy(() -> target.hashKv()).hasMessageContaining("server stopped");
        }
    }

    @Test
    void rejectsDamagedTruncatedOrMismatchedSnapshot() throws IOException {
        CommittedLog history = history(4);
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open("memory", work);
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            source.apply(history.from(1), 50);
            StateSnapshot state = source.machine.takeSnapshot();
            byte[] whole;
            try (InputStream content = state.state().open()) {
                whole = content.readAllBytes();
            }
            assertThat(whole).hasSize((int) state.state().length());
            state.state().close();
            SnapshotMark mark = state.snapshot().mark();
            Random random = new Random(4);
            for (int i = 0; i < 20; i++) {
                byte[] damaged = whole.clone();
                int page = 2 + random.nextInt(whole.length / 4096 - 2);
                damaged[page * 4096 + 8] ^= 0x40;
                assertThatThrownBy(() ->
                                target.machine.receiveSnapshot(state.snapshot(), new ByteArrayInputStream(damaged)))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("rejected the snapshot at index " + mark.index());
            }
            for (int page = 3; page < whole.length / 4096; page++) { // the trees follow the free list
                byte[] damaged = whole.clone();
                damaged[page * 4096 + random.nextInt(4096 - 8)] ^= 0x40; // mostly in a value
                assertThatThrownBy(() ->
                                target.machine.receiveSnapshot(state.snapshot(), new ByteArrayInputStream(damaged)))
                        .hasMessageContaining("is damaged");
            }
            assertThatThrownBy(() -> target.machine.receiveSnapshot(
                            state.snapshot(), new ByteArrayInputStream(whole, 0, whole.length - 4096)))
                    .isInstanceOf(IOException.class);
            byte[] wrongHash = Arrays.copyOf(whole, whole.length + 32);
            assertThatThrownBy(
                            () -> target.machine.receiveSnapshot(state.snapshot(), new ByteArrayInputStream(wrongHash)))
                    .hasMessageContaining("expected sha256");
            Snapshot other = new Snapshot(new SnapshotMark(mark.index() + 1, 2, mark.confState()), Bytes.EMPTY);
            assertThatThrownBy(() -> target.machine.receiveSnapshot(other, new ByteArrayInputStream(whole)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("its content has index " + mark.index());
            assertThat(files()).isEmpty();
            assertThat(target.machine.appliedIndex()).isZero();
            assertThat(targetEngine.get(Buckets.META, Buckets.CONSISTENT_INDEX)).isNull();
        }
    }

    /** Raft ignores a snapshot of an earlier term, and one whose entries the log has. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletesAnIgnoredSnapshotOnceItsIndexIsApplied(boolean asRows) throws IOException {
        CommittedLog history = history(1);
        try (StorageEngine sourceEngine = TestMember.open("memory", work.resolve("source"));
                StorageEngine targetEngine = TestMember.open("memory", work.resolve("target"));
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            List<Entry> entries = history.from(1);
            source.apply(entries, 50);
            Snapshot early = asRows ? source.sendRowsTo(target) : source.sendSnapshotTo(target);

            target.apply(entries.subList(0, entries.size() - 1), 50);
            assertThat(files()).as("Raft may still install it").hasSize(1);

            target.apply(history.from(early.index()), 50);
            assertThat(files()).isEmpty();

            Snapshot late = asRows ? source.sendRowsTo(target) : source.sendSnapshotTo(target);
            assertThat(late.index()).isEqualTo(target.machine.appliedIndex());
            assertThat(files()).isEmpty();
        }
    }

    @Test
    void deletesTemporarySnapshotFiles() throws IOException {
        CommittedLog history = history(6);
        Path folder;
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open("memory", work);
                ReceivedSnapshots temporary = ReceivedSnapshots.temporary(snap, TestMember.FORMAT);
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, temporary, 2)) {
            source.apply(history.from(1), 50);
            Snapshot snapshot = source.sendSnapshotTo(target);
            folder = snap.resolve(files().get(0));
            assertThat(folder).isNotEmptyDirectory();
            target.install(snapshot);
            assertThat(folder).isEmptyDirectory();
            assertSame(source, target, 6);
        }
        assertThat(folder).doesNotExist();
    }

    @Test
    void newMemberLearnsMemberNamesFromSnapshot() throws IOException {
        CommittedLog history = history(7);
        try (StorageEngine sourceEngine = TestMember.open("memory", work);
                StorageEngine targetEngine = TestMember.open("memory", work);
                TestMember source = new TestMember(sourceEngine, received(), 1);
                TestMember target = new TestMember(targetEngine, received(), 2)) {
            source.apply(history.from(1), 50);
            target.install(source.sendSnapshotTo(target));
            assertThat(target.services().cluster().memberList(false).join().members())
                    .extracting(Member::name)
                    .containsExactly("m1", "m2", "m3");
        }
    }
}
