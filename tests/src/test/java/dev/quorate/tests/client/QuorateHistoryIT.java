/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.CompactedException;
import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The compaction that {@code mem:} and {@code file:} do by default. */
@Timeout(120)
class QuorateHistoryIT {
    /** The smallest budget, that of a heap of 64 MiB. The quota in memory is then 5 MB. */
    private static final String SMALL = "mem:?memory-budget-bytes=" + (32 << 20);

    @TempDir
    Path folder;

    private static void overwrite(Quorate store, int count, int valueBytes, int inFlight) {
        Random random = new Random(1);
        Queue<CompletableFuture<PutResponse>> pending = new ArrayDeque<>();
        for (int i = 0; i < count; i++) {
            byte[] value = new byte[valueBytes];
            random.nextBytes(value);
            pending.add(store.services().kv().put(Txn.put(Bytes.utf8("key"), Bytes.wrap(value))));
            if (pending.size() == inFlight) {
                get(pending.remove());
            }
        }
        pending.forEach(Results::get);
    }

    private static boolean retains(Quorate store, long revision) {
        RangeRequest request = Txn.get("key").toBuilder().revision(revision).build();
        return get(store.services().kv().range(request).handle((response, failure) -> failure == null));
    }

    @Test
    void neverFillsASmallQuota() {
        try (Quorate store = Quorate.open(SMALL)) {
            overwrite(store, 2000, 10_000, 1);
            overwrite(store, 3000, 10_000, 1000);
            overwrite(store, 20, 1_000_000, 4);
            assertThat(retains(store, 2)).isFalse();
        }
    }

    private static void fill(Quorate store, int count, String value) {
        for (int i = 0; i < count; i++) {
            store.put("users/" + i, value);
        }
    }

    @Test
    void keepsTheRevisionOfAListWhoseReaderWrites() {
        try (Quorate store = Quorate.open(SMALL)) {
            fill(store, 140, "x".repeat(8000));
            store.list("users/").forEach(entry -> {
                overwrite(store, entry.key().equals("users/0") ? 140 : 0, 8000, 1);
                assertThat(entry.text()).hasSize(8000);
            });
            overwrite(store, 1, 1, 1);
            Conditions.await("a compaction", () -> !retains(store, 2));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "h2", "rocksdb", "bbolt"})
    void anAbandonedListDoesNotFillTheQuota(String engine) {
        String file = "file:" + folder + "?storage=" + engine + "&quota-backend-bytes=" + (16 << 20);
        try (Quorate store = Quorate.open(engine.isEmpty() ? SMALL : file)) {
            fill(store, 40, "");
            Stream<Entry> abandoned = store.list("users/");
            overwrite(store, 2000, 10_000, 64);
            assertThatThrownBy(abandoned::toList)
                    .isInstanceOf(CompactedException.class)
                    .hasMessageContaining("toList()");
        }
    }

    @Test
    void leavesTheHistoryToAnExplicitSetting() {
        try (Quorate store = Quorate.open(SMALL + "&auto-compaction-retention=0")) {
            overwrite(store, 300, 10_000, 1);
            assertThat(retains(store, 2)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb", "bbolt"})
    void keepsTheFilesWithinTheQuota(String engine) throws IOException {
        long quota = 32 << 20;
        try (Quorate store = Quorate.open("file:" + folder + "?storage=" + engine + "&quota-backend-bytes=" + quota)) {
            overwrite(store, Integer.getInteger("history.writes", 8000), 10_000, 64);
        }
        try (Stream<Path> files = Files.walk(folder.resolve("member/snap"))) {
            assertThat(files.mapToLong(file -> file.toFile().length()).sum()).isBetween(10_000L, quota);
        }
    }

    @Test
    void compactsWhatShortRunsHaveLeft() {
        String url = "file:" + folder + "?quota-backend-bytes=" + (16 << 20);
        try (Quorate store = Quorate.open(url + "&auto-compaction-retention=0")) {
            overwrite(store, 1500, 2000, 64);
        }
        try (Quorate store = Quorate.open(url)) {
            Conditions.await("a compaction", () -> !retains(store, 2));
        }
    }
}
