/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code make-mirror} into a target whose limits it is not told, and with leased keys. */
@Timeout(180)
@Tag("slow")
class MirrorTest {
    private static final int TARGET_OPERATIONS = 8;
    private static final int TARGET_BYTES = 400_000;
    private static final int KEYS = 300;

    private final EmbeddedMember source =
            EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    private final EmbeddedMember target = EmbeddedMember.inMemory()
            .settings(Map.of("max-txn-ops", "" + TARGET_OPERATIONS, "max-request-bytes", "" + TARGET_BYTES))
            .listen("http://127.0.0.1:0")
            .start();
    private final Random random = new Random(1);

    @AfterEach
    void stop() {
        source.close();
        target.close();
    }

    private RunningCommand mirror(String flags) {
        return new RunningCommand(
                source.clientUrls().getFirst(),
                "make-mirror " + flags + target.clientUrls().getFirst(),
                InputStream.nullInputStream());
    }

    private PutRequest put(int key, int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return PutRequest.of(Bytes.utf8("k" + key), Bytes.wrap(value));
    }

    private long commit(List<RequestOp> operations) {
        return source.kv()
                .txn(new TxnRequest(List.of(), operations, List.of()))
                .join()
                .header()
                .revision();
    }

    /** Writes some distinct keys in one revision, which fits the target if they are few. */
    private long change(int count) {
        List<Integer> keys = new ArrayList<>(IntStream.range(0, KEYS).boxed().toList());
        Collections.shuffle(keys, random);
        List<RequestOp> operations =
                new ArrayList<>(List.of(put(keys.getFirst(), random.nextInt(5) == 0 ? 250_000 : 8)));
        for (int key : keys.subList(1, count)) {
            operations.add(
                    random.nextBoolean() ? put(key, 8) : DeleteRangeRequest.of(KeyRange.single(Bytes.utf8("k" + key))));
        }
        return commit(operations);
    }

    private static RangeRequest all(long revision) {
        return RangeRequest.builder(KeyRange.prefix(Bytes.utf8("k")))
                .revision(revision)
                .build();
    }

    private static Map<Bytes, Integer> state(EmbeddedMember member, long revision) {
        Map<Bytes, Integer> state = new TreeMap<>();
        member.kv()
                .range(all(revision))
                .join()
                .kvs()
                .forEach(each -> state.put(each.key(), each.value().hashCode()));
        return state;
    }

    private static long revision(EmbeddedMember member) {
        return member.kv()
                .range(RangeRequest.of(Bytes.utf8("none")))
                .join()
                .header()
                .revision();
    }

    private void awaitEqual() {
        Conditions.await("an equal target", () -> state(target, 0).equals(state(source, 0)));
    }

    @Test
    @SuppressWarnings("try") // the mirror only has to run
    void copiesUnderWritesAndSplitsWhatIsTooLarge() {
        for (int key = 0; key < KEYS; key++) {
            commit(List.of(put(key, key % 50 < 4 ? 300_000 : 8)));
        }
        try (RunningCommand mirror = mirror("")) {
            Conditions.await("the first batch", () -> revision(target) > 1);
            for (int i = 0; i < 100; i++) {
                change(1 + random.nextInt(4 * TARGET_OPERATIONS));
            }
            commit(List.of(put(0, 300_000), put(1, 300_000), put(2, 300_000), put(3, 300_000)));
            source.kv()
                    .deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("k2"))))
                    .join();
            commit(List.of(DeleteRangeRequest.of(new KeyRange(Bytes.utf8("k99"), KeyRange.FROM_KEY)), put(99, 8)));
            commit(List.of(DeleteRangeRequest.of(new KeyRange(Bytes.utf8("k99"), KeyRange.FROM_KEY)), put(99, 8)));
            awaitEqual();
        }
    }

    @Test
    @SuppressWarnings("try")
    void showsOnlyStatesOfTheSourceInTheirOrder() {
        for (int i = 0; i < 150; i++) {
            change(1 + random.nextInt(i % 3 == 0 ? TARGET_OPERATIONS : 2));
        }
        try (RunningCommand mirror = mirror("--rev 2 ")) {
            for (int i = 0; i < 50; i++) {
                change(1 + random.nextInt(TARGET_OPERATIONS));
            }
            awaitEqual();
        }

        long matched = 1;
        for (long shown = 2; shown <= revision(target); shown++) {
            Map<Bytes, Integer> state = state(target, shown);
            while (!state(source, matched).equals(state)) {
                assertThat(++matched)
                        .as("the source's state at %d of the target", shown)
                        .isLessThanOrEqualTo(revision(source));
            }
        }
        assertThat(revision(target)).as("joined revisions").isLessThan(revision(source));
    }

    private static long grant(EmbeddedMember member, long seconds) {
        return member.leases().grant(new LeaseGrantRequest(seconds, 0)).join().id();
    }

    /** Returns the granted TTL of each key; 0 for none. */
    private static Map<Bytes, Long> ttls(EmbeddedMember member) {
        Map<Bytes, Long> ttls = new TreeMap<>();
        for (KeyValue each : member.kv().range(all(0)).join().kvs()) {
            ttls.put(
                    each.key(),
                    each.lease() == 0
                            ? 0
                            : member.leases()
                                    .timeToLive(each.lease(), false)
                                    .join()
                                    .grantedTtlSeconds());
        }
        return ttls;
    }

    private void awaitEqualWithLeases() {
        Conditions.await("equal keys, with TTLs that are not longer", () -> {
            Map<Bytes, Long> copied = ttls(target);
            return state(target, 0).equals(state(source, 0))
                    && ttls(source).entrySet().stream().allMatch(each -> {
                        long ttl = copied.getOrDefault(each.getKey(), -1L);
                        return ttl <= each.getValue() && ttl >= each.getValue() * 7 / 8;
                    });
        });
    }

    private void expireLeasesOfTarget() {
        target.leases()
                .leases()
                .join()
                .ids()
                .forEach(id -> target.leases().revoke(id).join());
    }

    /** Each run begins where the last one has stopped. The first one is etcdctl's, which makes the keys permanent. */
    @Test
    @SuppressWarnings("try")
    void leasedKeysLiveAsLongAsTheMirror() {
        Random seeded = TestSeed.random();
        List<Long> leases = new ArrayList<>();
        Runnable writes = () -> {
            for (int i = 0; i < 60; i++) {
                if (leases.isEmpty() || seeded.nextInt(3) == 0) {
                    leases.add(grant(source, 1000L << seeded.nextInt(3)));
                } else if (seeded.nextInt(8) == 0) {
                    source.leases()
                            .revoke(leases.remove(seeded.nextInt(leases.size())))
                            .join();
                    continue;
                }
                long lease = seeded.nextInt(4) == 0 ? 0 : leases.get(seeded.nextInt(leases.size()));
                commit(List.of(put(seeded.nextInt(40), 8).withLease(lease)));
            }
        };
        writes.run();
        String line = "etcdctl make-mirror " + target.clientUrls().getFirst();
        try (RunningCommand compat =
                new RunningCommand(source.clientUrls().getFirst(), line, InputStream.nullInputStream())) {
            awaitEqual();
            assertThat(ttls(target).values()).containsOnly(0L);
        }
        for (int run = 0; run < 3; run++) {
            String flags = run == 1 ? "" : "--rev " + (revision(source) + 1) + " ";
            if (run != 1) {
                writes.run();
            }
            try (RunningCommand mirror = mirror(flags)) {
                awaitEqualWithLeases();
                writes.run();
                awaitEqualWithLeases();
                expireLeasesOfTarget();
                writes.run();
                awaitEqualWithLeases();
            }
            expireLeasesOfTarget();
            ttls(source)
                    .forEach((key, ttl) ->
                            assertThat(state(target, 0).containsKey(key)).isEqualTo(ttl == 0));
        }
    }

    /** The source is quiet and compacted, both sides have users with few permissions, and the TTL really passes. */
    @Test
    @SuppressWarnings("try")
    void copiesThousandsOfLeasesAgainAfterAnOutageOfTheTarget(@TempDir Path data) throws IOException {
        String url = "http://127.0.0.1:" + Ports.next();
        Supplier<EmbeddedMember> start =
                () -> EmbeddedMember.on(data).storage("bbolt").listen(url).start();
        IntStream.range(0, 2000)
                .mapToObj(key -> source.leases()
                        .grant(new LeaseGrantRequest(1000, 0))
                        .thenCompose(lease -> source.kv()
                                .put(PutRequest.of(Bytes.utf8("k" + key), Bytes.EMPTY)
                                        .withLease(lease.id()))))
                .toList()
                .forEach(CompletableFuture::join);
        EmbeddedMember away = start.get();
        String from = source.clientUrls().getFirst();
        protect(from, "read");
        protect(url, "write");
        String brief = run(from, "--user u:p lease grant 3").split(" ")[1];
        try (RunningCommand holder = new RunningCommand(
                        from, "--user root:p lease keep-alive " + brief, InputStream.nullInputStream());
                RunningCommand mirror = new RunningCommand(
                        from,
                        "--user u:p make-mirror --prefix k --dest-user u:p " + url,
                        InputStream.nullInputStream())) {
            holder.awaitOutput("keepalived");
            run(from, "--user root:p put kbrief v --lease " + brief);
            String count = "--user root:p get --prefix k --count-only -w fields";
            Conditions.await("all keys", () -> run(url, count).contains(": 2001"));
            away.close();
            run(from, "--user root:p put other v");
            run(from, "--user root:p put other v");
            run(from, "--user root:p compact 2004");
            Conditions.await("the warning", () -> mirror.errors().contains("copied again"));
            away = start.get();
            String get = "--user root:p get kbrief -w fields";
            Conditions.await("the second copy", () -> run(url, get).matches("(?s).*Version\" : [2-9].*"));
            mirror.close();
            Conditions.await("the expiry", () -> run(url, count).contains(": 2000"));
        } finally {
            away.close();
        }
    }

    private static String run(String url, String line) {
        Program result = new RunningCommand(url, line, InputStream.nullInputStream()).result();
        assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
        return result.out();
    }

    private static void protect(String url, String permission) {
        List.of(
                        "user add root:p",
                        "role add root",
                        "user grant-role root root",
                        "user add u:p",
                        "role add r",
                        "role grant-permission r --prefix " + permission + " k",
                        "user grant-role u r",
                        "auth enable")
                .forEach(line -> run(url, line));
    }

    @Test
    void namesAKeyThatIsTooLargeAlone() {
        commit(List.of(put(1, 8), put(2, TARGET_BYTES)));

        assertThat(mirror("").result().err()).contains("\"k2\"", "request is too large", "--max-request-bytes");
    }
}
