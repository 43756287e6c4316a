/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.waiting.Conditions;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Receipts fill either the memory for keys or the quota. */
@Tag("slow")
class FullOfReceiptsTest {
    private static final Duration TTL = Duration.ofHours(1);

    @ParameterizedTest
    @CsvSource({"memory-budget-bytes=33554432, the heap size", "quota-backend-bytes=1048576, --quota-backend-bytes"})
    void namesTheReceiptsAndAnswersRepeatedCalls(String setting, String limit) {
        try (Quorate store = Quorate.builder("mem:?" + setting)
                .timeLimit(Duration.ofMinutes(1))
                .open()) {
            Txn expiring = store.txn().thenPut("cart", "tea", TTL);
            long revision = expiring.commitOnce("receipts/cart", TTL).revision();
            Entry first = store.update("number", "receipts/number", TTL, now -> "1");
            assertThatThrownBy(() ->
                            IntStream.range(0, 50_000).forEach(i -> store.txn().commitOnce("receipts/" + i, TTL)))
                    .hasMessageContaining("space exceeded")
                    .hasMessageContaining("receipt")
                    .hasMessageNotContaining("delete");
            Conditions.retry(
                    "the remedy",
                    () -> store.services().health().problems().toString(),
                    problems -> problems.contains("raise " + limit + ". Delete no receipt"));
            assertThat(expiring.commitOnce("receipts/cart", TTL).revision()).isEqualTo(revision);
            assertThat(store.update("number", "receipts/number", TTL, now -> "2"))
                    .isEqualTo(new Entry(first.keyBytes(), first.bytes(), first.revision(), 0, 0, 0));
        }
    }
}
