/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Txn;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.TextSettings;
import dev.quorate.server.datadir.Volume;
import dev.quorate.tests.harness.Ports;
import java.io.File;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A store that has filled its quota, its memory or its disk accepts writes again after a deletion. */
@Timeout(180)
@Tag("alone") // checks Raft terms, which an election on a busy machine would change
@Tag("extended")
class SpaceIT {
    private static final int MIB = 1 << 20;
    private static final int VALUE_BYTES = 200_000;
    private static final long DISK_BYTES = 48 * MIB;
    private static final Map<String, String> SMALL_QUOTA = Map.of("quota-backend-bytes", String.valueOf(8 * MIB));

    private final Random random = new Random(1);
    private final List<RunningMember> members = new CopyOnWriteArrayList<>();
    private final List<String> actions = new CopyOnWriteArrayList<>();
    private final List<String> alarmOwners = new CopyOnWriteArrayList<>(); // IDs of the members that ever had an alarm
    private final AtomicLong leastFreeBytes = new AtomicLong(DISK_BYTES);

    @TempDir
    Path folder;

    @AfterEach
    void stop() {
        members.forEach(RunningMember::close);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file:DIR?", "mem:?autopilot=true&"})
    void anEmbeddedStoreRecoversFromItsQuota(String url) {
        try (Quorate store = Quorate.open(url.replace("DIR", folder.toString()) + "quota-backend-bytes=" + 8 * MIB)) {
            recovers(store, "delete keys");
        }
    }

    @Test
    void anEmbeddedStoreRecoversFromItsMemoryForKeys() {
        String name = "k".repeat(20_000);
        try (Quorate store = Quorate.open("file:" + folder + "?memory-budget-bytes=" + 32 * MIB)) {
            QuorateException refusal = null;
            for (int i = 0; refusal == null; i++) {
                refusal = put(store, i + name, 1);
            }
            assertThat(refusal).isNotInstanceOf(UnknownOutcomeException.class).hasMessageContaining("memory");
            store.deletePrefix("");
            Conditions.await("room for a key", () -> put(store, "new" + name, 1) == null);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb"})
    void aMemberRecoversFromItsDisk(String engine) {
        try (Quorate store = clientOf(start("a", Map.of("storage", engine), true))) {
            recovers(store, "disk");
        }
        assertThat(leastFreeBytes).hasPositiveValue();
    }

    @Test
    void aClusterRecoversFromItsQuotaAndDefragmentsItsLeaderLast() {
        Map<String, String> lateCommits = new HashMap<>(SMALL_QUOTA);
        lateCommits.put("backend-batch-interval", "10m"); // as on a busy disk
        startThree(lateCommits, "");
        try (Quorate store = clientOf(members.get(0))) {
            long term = store.services().maintenance().status().join().raftTerm();
            int stored = fill(store, "delete keys");
            // Rows that are removed before their commit never reach the file, and leave nothing to defragment.
            members.forEach(member -> commit(member, 1));
            acceptsWritesAfterDeletion(store, stored);
            var status = store.services().maintenance().status().join();
            String leader = store.services().cluster().memberList(true).join().members().stream()
                    .filter(member -> member.id() == status.leader())
                    .findAny()
                    .orElseThrow()
                    .name();
            List<String> order =
                    actions.stream().filter(line -> line.endsWith("defragment")).toList();
            assertThat(order).contains("a defragment", "b defragment", "c defragment");
            if (status.raftTerm() == term) {
                assertThat(order).endsWith(leader + " defragment");
            }
        }
    }

    @Test
    void aClusterRecoversFromTheDiskOfAMemberThatGetsNoRequests() {
        startThree(Map.of(), "c");
        try (Quorate store = clientOf(members.get(0))) {
            recovers(store, "");
        }
        assertThat(actions).contains("c raise_alarm");
    }

    /** Its own quota is smaller, so that the past certainly exceeds it. */
    @ParameterizedTest
    @CsvSource({"bbolt, false", "h2, false", "rocksdb, true"})
    void aReturningFollowerRaisesTheAlarmOnlyWhenItIsFullInThePresent(String engine, String autopilot) {
        Map<String, String> settings = new HashMap<>(SMALL_QUOTA);
        settings.putAll(Map.of("storage", engine, "autopilot", autopilot));
        Map<String, String> away = startThree(settings, "");
        RunningMember first = members.remove(0);
        String id = Long.toHexString(
                first.services().maintenance().status().join().header().memberId());
        first.close();
        try (Quorate store = clientOf(members.get(0))) {
            fill(store, "");
            cleanUp(store);
            away.put("quota-backend-bytes", String.valueOf(2 * MIB));

            try (Quorate returned = clientOf(start("a", away, false))) {
                Conditions.await("a write", () -> {
                    QuorateException failure = put(returned, "after", VALUE_BYTES);
                    assertThat(alarmOwners).doesNotContain(id);
                    return failure == null;
                });
            }

            for (int i = 0; i < 12; i++) {
                String key = "blob/" + i;
                Conditions.await(key, () -> alarmOwners.contains(id) || put(store, key, VALUE_BYTES) == null);
            }
            Conditions.await("the alarm of a", () -> alarmOwners.contains(id));
        }
    }

    /** Follows the manual on the members that run. */
    private void cleanUp(Quorate store) {
        store.deletePrefix("blob/");
        members.forEach(member -> {
            long revision =
                    member.services().kv().range(Txn.get("any")).join().header().revision();
            commit(member, revision);
            member.services().maintenance().defragment().join();
        });
        Conditions.await("a write after the cleanup", () -> {
            var maintenance = store.services().maintenance();
            maintenance
                    .alarm(new AlarmRequest(AlarmAction.GET, 0, AlarmType.NOSPACE))
                    .join()
                    .alarms()
                    .forEach(alarm -> maintenance
                            .alarm(new AlarmRequest(AlarmAction.DEACTIVATE, alarm.memberId(), alarm.alarm()))
                            .join());
            return put(store, "cleaned", 1) == null;
        });
    }

    @Test
    void limitsTheHistoryOfAMemberUnlessItsRetentionIsZero() {
        Map<String, String> keeping = new HashMap<>(SMALL_QUOTA);
        keeping.put("auto-compaction-retention", "0");
        try (Quorate all = clientOf(start("all", keeping, false));
                Quorate limited = clientOf(start("limited", SMALL_QUOTA, false))) {
            fill(all, "");
            all.deletePrefix("");
            for (int i = 0; i < 2; i++) {
                long before = actions.stream().filter("limited compact"::equals).count();
                Conditions.await("a compaction", () -> {
                    put(limited, "key", VALUE_BYTES);
                    return actions.stream().filter("limited compact"::equals).count() > before;
                });
            }
            assertThat(actions).doesNotContain("all compact");
            var first = Txn.get("blob/0").toBuilder().revision(2).build();
            assertThat(all.services().kv().range(first).join().kvs()).hasSize(1);
        }
    }

    private void recovers(Quorate store, String reason) {
        acceptsWritesAfterDeletion(store, fill(store, reason));
    }

    private void acceptsWritesAfterDeletion(Quorate store, int stored) {
        assertThat(stored).isGreaterThan(10);
        assertThat(store.list("blob/").count()).isGreaterThanOrEqualTo(stored);
        store.deletePrefix("blob/");
        for (int i = 0; i < stored / 4; i++) {
            String key = "again/" + i;
            Conditions.await("room for " + key, () -> put(store, key, VALUE_BYTES) == null);
        }
    }

    /** Writes until a write is certainly refused under the alarm, and returns the number of stored keys. */
    private int fill(Quorate store, String reason) {
        for (int stored = 0; ; ) {
            QuorateException failure = put(store, "blob/" + stored, VALUE_BYTES);
            if (failure == null) {
                stored++;
            } else if (failure.is(EtcdError.NO_SPACE)
                    && !(failure instanceof UnknownOutcomeException)
                    && failure.toString().contains(reason)
                    && hasAlarm(store)) {
                return stored;
            }
        }
    }

    /** A physical compaction ends with a commit, also if its revision is already compacted. */
    private static void commit(RunningMember member, long revision) {
        Conditions.await(
                "a commit",
                () -> member.services()
                        .kv()
                        .compact(new CompactionRequest(revision, true))
                        .handle((done, failure) -> failure == null
                                || (EtcdException.causeOf(failure) instanceof EtcdException e
                                        && e.is(EtcdError.COMPACTED)))
                        .join());
    }

    private static boolean hasAlarm(Quorate store) {
        AlarmRequest list = new AlarmRequest(AlarmAction.GET, 0, AlarmType.NOSPACE);
        return !store.services().maintenance().alarm(list).join().alarms().isEmpty();
    }

    /** Returns the failure, or null. A busy machine may cause an election, so a timeout is returned too. */
    private @Nullable QuorateException put(Quorate store, String key, int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        try {
            store.put(Bytes.utf8(key), Bytes.wrap(value));
            return null;
        } catch (QuorateException e) {
            if (Thread.currentThread().isInterrupted() || e.is(EtcdError.STOPPED)) {
                throw e;
            }
            return e;
        }
    }

    private static Quorate clientOf(RunningMember member) {
        return Quorate.builder(member.services()).open();
    }

    /** Returns the settings of a, which is then the first of the members. */
    private Map<String, String> startThree(Map<String, String> settings, String withSmallDisk) {
        Map<String, String> urls = new HashMap<>();
        Stream.of("a", "b", "c").forEach(name -> urls.put(name, "http://127.0.0.1:" + Ports.next()));
        Map<String, CompletableFuture<RunningMember>> starts = new HashMap<>();
        Map<String, String> ofFirst = new HashMap<>(settings);
        urls.forEach((name, url) -> {
            Map<String, String> own = name.equals("a") ? ofFirst : new HashMap<>(settings);
            own.put("initial-cluster", "a=" + urls.get("a") + ",b=" + urls.get("b") + ",c=" + urls.get("c"));
            own.put("listen-peer-urls", url);
            own.put("initial-advertise-peer-urls", url);
            starts.put(
                    name,
                    CompletableFuture.supplyAsync(
                            () -> start(name, own, name.equals(withSmallDisk)),
                            task -> new Thread(task, "start-" + name).start()));
        });
        starts.values().forEach(CompletableFuture::join);
        RunningMember first = Objects.requireNonNull(starts.get("a")).join();
        members.remove(first);
        members.add(0, first);
        return ofFirst;
    }

    private RunningMember start(String name, Map<String, String> settings, boolean smallDisk) {
        Path data = folder.resolve(name);
        Map<String, String> flags = new HashMap<>(Map.of("storage", "bbolt", "autopilot", "true", "name", name));
        flags.put("data-dir", data.toString());
        flags.putAll(settings);
        MemberConfig config = TextSettings.of(flags).applyTo(MemberConfig.DEFAULTS);
        // The small reserve of the other members only keeps their log files small.
        Volume volume = new Volume(DISK_BYTES / 4, () -> {
            long free = smallDisk ? DISK_BYTES - sizeOf(data.toFile()) : Integer.MAX_VALUE;
            leastFreeBytes.accumulateAndGet(free, Math::min);
            return Math.max(0, free);
        });
        RunningMember member = RunningMember.launch(
                LaunchSettings.of(config),
                new ActionLog(name),
                Adapters.INSTALLED.with(Volume.class, volume),
                new StartWaits());
        members.add(member);
        return member.awaitReady();
    }

    /** Ignores files that disappear meanwhile. Counts the holes of a bbolt file too. */
    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(SpaceIT::sizeOf).sum();
    }

    /** Adds each counted action to {@link #actions}. */
    private final class ActionLog implements Metrics {
        private final String member;

        ActionLog(String member) {
            this.member = member;
        }

        @Override
        public Counter counter(String name, String help, String... labels) {
            return name.equals("quorate_autopilot_actions_total")
                    ? amount -> actions.add(member + " " + labels[1])
                    : NONE.counter(name, help, labels);
        }

        @Override
        public void gauge(String name, String help, DoubleSupplier value, String... labels) {
            if (name.equals("etcd_debugging_server_alarms")) {
                alarmOwners.add(labels[1]);
            }
        }

        @Override
        public Histogram histogram(String name, String help, double[] buckets, String... labels) {
            return NONE.histogram(name, help, buckets, labels);
        }
    }
}
