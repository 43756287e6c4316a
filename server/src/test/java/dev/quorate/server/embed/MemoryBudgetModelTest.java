/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryBudget.Use;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.boot.BootException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A member with the smallest budget refuses what has no room, and gets all memory back afterwards. */
@Timeout(120)
class MemoryBudgetModelTest {
    private static final KeyRange ALL = new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY);
    private static final int LEASES = 4;

    @TempDir
    Path directory;

    private EmbeddedMember onDisk(long budgetBytes) {
        return EmbeddedMember.on(directory).memoryBytes(budgetBytes).start();
    }

    private static PutRequest put(int number, int keyBytes, int valueBytes) {
        return PutRequest.of(Bytes.utf8(number + "/" + "k".repeat(keyBytes)), Bytes.wrap(new byte[valueBytes]));
    }

    private static DeleteRangeRequest delete(KeyRange range) {
        return new DeleteRangeRequest(range, false);
    }

    private static @Nullable Throwable failureOf(CompletableFuture<?> call) {
        return call.handle((result, failure) -> failure == null ? null : EtcdException.causeOf(failure))
                .join();
    }

    private static void assertFails(CompletableFuture<?> call, EtcdError error) {
        assertThat(failureOf(call)).hasMessage(error.exception().getMessage());
    }

    /** Repeats a call until it is refused for lack of space, and returns how often it has succeeded. */
    private static int fill(int callsMax, IntFunction<CompletableFuture<?>> call) {
        for (int i = 0; i < callsMax; i++) {
            CompletableFuture<?> response = call.apply(i);
            if (failureOf(response) != null) {
                assertFails(response, EtcdError.NO_SPACE);
                return i;
            }
        }
        throw new AssertionError("no call was refused");
    }

    private static void clear(EmbeddedMember member) {
        long revision = member.kv().deleteRange(delete(ALL)).join().header().revision();
        failureOf(member.kv().compact(new CompactionRequest(revision, true)));
        member.maintenance()
                .alarm(new AlarmRequest(
                        AlarmAction.DEACTIVATE,
                        member.maintenance().status().join().header().memberId(),
                        AlarmType.NOSPACE))
                .join();
    }

    private static Map<Use, Long> used(EmbeddedMember member) {
        Map<Use, Long> used = new EnumMap<>(Use.class);
        for (Use use : Use.values()) {
            used.put(use, member.services().memory().share(use).usedBytes());
        }
        return used;
    }

    private static CompletableFuture<?> randomCall(EmbeddedMember member, Random random) {
        int[] keyBytes = {1, 300, 5000, 200_000};
        int[] valueBytes = {0, 100, 70_000, 1_000_000, 1_600_000};
        PutRequest put = put(random.nextInt(60), keyBytes[random.nextInt(4)], valueBytes[random.nextInt(5)]);
        long lease = 1L + random.nextInt(LEASES);
        KeyRange some = KeyRange.prefix(Bytes.utf8(Integer.toString(random.nextInt(30))));
        return switch (random.nextInt(12)) {
            case 0 -> member.leases().grant(new LeaseGrantRequest(3600, lease));
            case 1 -> member.leases().revoke(lease);
            case 2 -> member.kv().deleteRange(delete(some));
            case 3 -> member.kv().compact(new CompactionRequest(random.nextInt(200), false));
            case 4 -> member.kv().range(RangeRequest.builder(some).build());
            case 5 -> member.kv().txn(new TxnRequest(List.of(), List.of(delete(some), put), List.of()));
            case 6, 7 -> member.kv().put(new PutRequest(put.key(), put.value(), lease, false, false, false));
            default -> member.kv().put(put);
        };
    }

    static LongStream seeds() {
        return TestSeed.range(3);
    }

    @Test
    void everyShareReturnsToItsBaseWithOneSeed() {
        everyShareReturnsToItsBase(TestSeed.VALUE);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("slow")
    void everyShareReturnsToItsBase(long seed) {
        Random random = new Random(seed);
        try (EmbeddedMember member = onDisk(MemoryBudget.BYTES_MIN)) {
            Map<Use, Long> base = used(member);
            base.put(Use.ENTRIES, 0L); // the entries of the start may still be counted
            List<CompletableFuture<?>> calls = new ArrayList<>();
            for (int i = 0; i < 400; i++) {
                CompletableFuture<?> call = randomCall(member, random);
                if (random.nextInt(10) == 0) {
                    call.cancel(false);
                } else {
                    calls.add(call);
                }
                if (random.nextInt(20) == 0) {
                    calls.forEach(MemoryBudgetModelTest::failureOf);
                }
            }
            assertThat(calls.stream().map(MemoryBudgetModelTest::failureOf))
                    .allMatch(failure -> failure == null || failure instanceof EtcdException);
            for (long lease = 1; lease <= LEASES; lease++) {
                failureOf(member.leases().revoke(lease));
            }
            member.kv().put(put(0, 1, 0)).join();
            clear(member);
            // Some bytes are released just after the response.
            Conditions.holdsWithin(
                    Duration.ofSeconds(10),
                    Duration.ofMillis(1),
                    () -> used(member).equals(base));
            assertThat(used(member)).isEqualTo(base);
        }
    }

    @Test
    void aMemberInMemoryReachesItsQuotaAndRecovers() {
        try (EmbeddedMember member =
                EmbeddedMember.inMemory().memoryBytes(MemoryBudget.BYTES_MIN).start()) {
            long quotaBytes = MemoryBudget.BYTES_MIN * 15 / 100;
            assertThat(10_000L * fill(3000, i -> member.kv().put(put(0, 1, 10_000))))
                    .isBetween(quotaBytes * 9 / 10, quotaBytes);
            clear(member);
            member.kv().put(put(0, 1, 10_000)).join();
        }
    }

    @Test
    void longKeysLeaveRoomForShortKeysAndLeases() {
        try (EmbeddedMember member = onDisk(MemoryBudget.BYTES_MIN)) {
            assertThat(fill(300, i -> member.kv().put(put(i, 100_000, 0)))).isGreaterThan(5);
            member.kv().put(put(0, 100_000, 1)).join();
            member.kv().put(put(0, 1, 0)).join();
            member.leases().grant(new LeaseGrantRequest(3600, 0)).join();
            clear(member);
            member.kv().put(put(1000, 100_000, 0)).join();
        }
    }

    @Test
    @Tag("slow")
    void leasesFillTheShare() {
        try (EmbeddedMember member =
                EmbeddedMember.inMemory().memoryBytes(MemoryBudget.BYTES_MIN).start()) {
            fill(40_000, i -> member.leases().grant(new LeaseGrantRequest(3600, i + 1L)));
            member.leases().revoke(1).join();
            member.leases().revoke(2).join();
            member.leases().grant(new LeaseGrantRequest(3600, 1)).join();
        }
    }

    @Test
    @Tag("slow")
    void aStoreAboveTheShareOpensAndServes() {
        try (EmbeddedMember member = onDisk(8 * MemoryBudget.BYTES_MIN)) {
            for (int i = 0; i < 40; i++) {
                member.kv().put(put(i, 100_000, 0)).join();
            }
        }
        try (EmbeddedMember member = onDisk(MemoryBudget.BYTES_MIN)) {
            member.kv().put(put(0, 100_000, 1)).join();
            assertFails(member.kv().put(put(0, 1, 0)), EtcdError.NO_SPACE);
            assertFails(member.kv().deleteRange(delete(ALL)), EtcdError.REQUEST_TOO_LARGE);
            List<RequestOp> halves =
                    List.of(delete(KeyRange.prefix(Bytes.utf8("1"))), delete(KeyRange.prefix(Bytes.utf8("2"))));
            member.kv().txn(new TxnRequest(List.of(), halves, List.of())).join();
            clear(member);
            member.kv().put(put(0, 1, 0)).join();
        }
    }

    @Test
    void refusesATinyBudget() {
        assertThatThrownBy(() -> onDisk(256)).isInstanceOf(BootException.class).hasMessageContaining("at least");
    }
}
