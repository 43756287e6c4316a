/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.memory.MemoryBudget.Use;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private static long sum(MemoryBudget budget, Use... uses) {
        return Stream.of(uses).mapToLong(use -> budget.share(use).limitBytes()).sum();
    }

    @Test
    void sharesFitIntoTheOldGenerationAndIntoDirectMemory() {
        assertThat(sum(new MemoryBudget(1000), Use.values())).isLessThan(800);
        MemoryBudget budget = new MemoryBudget(100_000, 2200);
        assertThat(sum(budget, Use.REQUESTS, Use.RESPONSES, Use.WATCHES)).isBetween(1000L, 1100L);
        assertThat(sum(budget, Use.KEYS)).isEqualTo(sum(new MemoryBudget(100_000), Use.KEYS));
    }

    @Test
    void readsTheLastLimitOfDirectMemory() {
        String option = "-XX:MaxDirectMemorySize=";
        assertThat(JvmMemory.directBytes(List.of("-Xmx1g"), 7)).isEqualTo(7);
        assertThat(JvmMemory.directBytes(List.of(option + "512m", option + "2G"), 7))
                .isEqualTo(2L << 30);
        assertThat(JvmMemory.directBytes(List.of(option + "01000"), 7)).isEqualTo(1000);
        assertThat(JvmMemory.directBytes(List.of(option + "0x10k"), 7)).isEqualTo(16 << 10);
    }
}
