/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.quota;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.QuotaReport.Usage;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.MvccWriter;
import dev.quorate.schema.Buckets;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the usage with the keys of the store. The bounds are tiny, so that prefixes span many pages and children
 * lose their accounts. Writes and compactions also happen while a page is being read.
 */
class PrefixUsageTest {
    private static final int PAGE_KEYS = 4;
    private static final List<String> FILES = List.of(
            "reject prefix /a/ bytes=1KiB\nwarn prefix /a/ keys=9\nreject each-child /a/ keys=5\nend",
            "reject prefix / keys=100\nwarn each-child /a/ bytes=100B\nreject prefix /a/1/ keys=3\nend",
            "end");

    private final Random random = new Random(TestSeed.VALUE);
    private final MapStorageEngine rows = new MapStorageEngine(Buckets.ALL);
    private final StorageEngine engine = (StorageEngine)
            Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {StorageEngine.class}, this::call);
    private final MvccStore store = MvccStore.open(engine, new Lessor(LeaseSettings.of(1), Metrics.NONE, 0));
    private final MvccWriter writer = store.writer();
    private final PrefixUsage usage = new PrefixUsage(store, new PrefixUsage.Bounds(8, PAGE_KEYS));
    private boolean interrupts;
    private int reads;

    private @Nullable Object call(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        if (method.getName().equals("get")) {
            reads++;
            if (interrupts && random.nextInt(4) == 0) {
                interrupts = false;
                change();
                change();
                interrupts = true;
            }
        }
        return method.invoke(rows, arguments);
    }

    private void write(Runnable changes) {
        WriteBatch batch = new WriteBatch();
        writer.begin(batch);
        changes.run();
        engine.write(batch, 0);
        writer.publish();
        usage.applied(writer.takeChanges());
    }

    private Bytes someKey() {
        String child = random.nextInt(10) == 0 ? "" : random.nextInt(1 + random.nextInt(30)) + "/";
        return Bytes.utf8((random.nextInt(8) == 0 ? "_v2" : "") + "/a/" + child + random.nextInt(8));
    }

    private void put(Bytes key, int bytes) {
        writer.put(PutRequest.of(key, Bytes.wrap(new byte[bytes])));
    }

    private void revision() {
        Bytes key = someKey();
        for (int i = random.nextInt(random.nextInt(8) == 0 ? 8 : 2); i >= 0; i--) {
            key = random.nextBoolean() ? key : someKey(); // also the same key again
            int dice = random.nextInt(40);
            if (dice < 34) {
                put(key, random.nextInt(50));
            } else {
                KeyRange range = dice == 39 ? KeyRange.prefix(key.slice(0, 4)) : KeyRange.single(key);
                writer.deleteRange(DeleteRangeRequest.of(range));
            }
        }
    }

    private void change() {
        int dice = random.nextInt(100);
        if (dice == 0) {
            usage.use(RulesParserTest.parse(FILES.get(random.nextInt(FILES.size()))));
            return;
        } else if (dice == 1) {
            writer.replace(() -> {});
            usage.restart();
            return;
        }
        write(() -> {
            for (int i = random.nextInt(3); i >= 0; i--) {
                writer.inOneRevision(() -> {
                    revision();
                    return true;
                });
            }
            if (dice < 20 && writer.view().revision() > store.compactRevision()) {
                writer.compact(new CompactionRequest(writer.view().revision(), false));
            }
        });
        while (writer.compactionPending()) {
            writer.compactionScan(1000, 0).run();
            WriteBatch batch = new WriteBatch();
            writer.compactionStep(batch, 1000);
            engine.write(batch, 0);
        }
    }

    private void check(Usage reported) {
        long keys = 0;
        long bytes = 0;
        for (KeyValue one : store.range(
                        RangeRequest.builder(KeyRange.prefix(reported.prefix())).build())
                .kvs()) {
            keys++;
            bytes += one.key().length() + one.value().length();
        }
        assertThat(reported.keys()).as("seed %d: %s", TestSeed.VALUE, reported).isEqualTo(keys);
        assertThat(reported.bytes())
                .as("seed %d: %s", TestSeed.VALUE, reported)
                .isBetween(reported.counting() ? 0 : bytes, bytes);
    }

    private void countAll() {
        int steps = 0;
        while (usage.count()) {
            assertThat(++steps).isLessThan(100_000);
        }
    }

    @Test
    @Tag("slow")
    void equalsTheStoreOrIsMarkedAsALowerBound() {
        usage.use(RulesParserTest.parse(FILES.get(0)));
        for (int step = 1; step <= 1000; step++) {
            change();
            interrupts = true;
            for (int i = random.nextInt(6); i > 0; i--) {
                usage.count();
            }
            interrupts = false;
            if (step % 50 == 0) {
                countAll();
                assertThat(usage.fullest()).noneMatch(Usage::counting);
            }
            usage.fullest().forEach(this::check);
            usage.of(List.of(someKey())).forEach(this::check);
        }
    }

    @Test
    void keepsFewAccountsButFindsTheFullestOfManyChildren() {
        write(() -> IntStream.range(0, 2000).forEach(i -> put(Bytes.utf8("/a/" + i + "/k"), i == 777 ? 900 : 1)));
        usage.use(RulesParserTest.parse("reject each-child /a/ bytes=100B\nend"));
        countAll();

        assertThat(usage.accountCount()).isLessThanOrEqualTo(9);
        assertThat(usage.fullest().get(0).text()).isEqualTo("/a/777/");
        QuotaCheck check = new QuotaCheck(store, usage);
        for (int i = 0; i < 2000; i += 100) {
            PutRequest put = PutRequest.of(Bytes.utf8("/a/" + i + "/l"), Bytes.wrap(new byte[90]));
            assertThat(check.surelyFits(put)).isFalse();
            assertThat(check.rejection(put)).isPresent();
        }
    }

    @Test
    void readsNothingOnTheApplyThreadForALargeDeletionOrARecentKey() {
        checkLargeDeletionAndRecentKey();
    }

    private void checkLargeDeletionAndRecentKey() {
        write(() -> IntStream.range(0, 100).forEach(i -> put(Bytes.utf8("/a/" + i), 10)));
        usage.use(RulesParserTest.parse("reject prefix /a/ bytes=1MiB\nend"));
        countAll();
        reads = 0;

        write(() -> writer.deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("/a/")))));
        write(() -> put(Bytes.utf8("/a/new"), 10));
        write(() -> put(Bytes.utf8("/a/new"), 20));

        assertThat(reads).isZero();
        countAll();
        assertThat(usage.fullest()).map(Usage::bytes).containsExactly(26L);
    }

    @Test
    void readsNothingOnTheApplyThreadForTheDeletionOfAFewLargeValues() {
        write(() -> IntStream.range(0, PAGE_KEYS).forEach(i -> put(Bytes.utf8("/a/" + i), 5 << 20)));
        usage.use(RulesParserTest.parse("reject prefix /a/ bytes=1GiB\nend"));
        countAll();
        reads = 0;

        write(() -> writer.deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("/a/")))));

        assertThat(reads).isZero();
        countAll();
        assertThat(usage.fullest()).map(Usage::bytes).containsExactly(0L);
    }

    @Test
    void remembersRecentKeysAtARevisionOfFourteenDigits() {
        write(() -> writer.raise(22_000_000_000_000L));
        checkLargeDeletionAndRecentKey();
    }

    @Test
    void keepsTheCountWhenALimitChanges() {
        write(() -> put(Bytes.utf8("/a/k"), 10));
        usage.use(RulesParserTest.parse("reject prefix /a/ bytes=1MiB\nend"));
        countAll();
        usage.use(RulesParserTest.parse("reject prefix /a/ bytes=14B\nend"));

        assertThat(usage.fullest()).map(Usage::ratio).containsExactly(1.0);
    }
}
