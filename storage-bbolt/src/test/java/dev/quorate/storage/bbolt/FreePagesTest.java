/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class FreePagesTest {
    /** Counts the searches. */
    private static final class CountingBits extends BitSet {
        private static final long serialVersionUID = 1L;

        private long searches;

        @Override
        public int nextSetBit(int from) {
            searches++;
            return super.nextSetBit(from);
        }
    }

    @Test
    void findsALongRunWithoutVisitingTheShortOnes() {
        CountingBits unused = new CountingBits();
        for (int page = 2; page < 50_000; page += 5) {
            unused.set(page);
            unused.set(page + 2, page + 4);
        }
        unused.set(60_000, 60_300);
        FreePages free = new FreePages(unused);
        unused.searches = 0;

        for (int i = 0; i < 200; i++) {
            assertThat(free.take(3)).isEqualTo(i < 100 ? 60_000 + 3 * i : -1);
        }
        assertThat(unused.searches).isLessThanOrEqualTo(200);
    }

    /** The model is one bit per page. A request fails only if the model has no run for it. */
    @Test
    void joinsAndSplitsRunsLikeTheModel() {
        long seed = TestSeed.VALUE;
        String repeat = "-Dquorate.seed=" + seed;
        Random random = new Random(seed);
        BitSet model = new BitSet();
        random.ints(300, 2, 300).forEach(model::set);
        FreePages free = new FreePages((BitSet) model.clone());
        List<int[]> taken = new ArrayList<>();
        for (int transaction = 1; transaction < 5000; transaction++) {
            if (!taken.isEmpty() && random.nextInt(5) < 2) {
                int[] run = taken.remove(random.nextInt(taken.size()));
                free.hold(transaction, run[0], run[1] - 1L);
                free.release(transaction);
                model.set(run[0], run[0] + run[1]);
            } else {
                int pages = 1 + random.nextInt(5);
                int start = (int) free.take(pages);
                if (start < 0) {
                    assertThat(model.stream().noneMatch(page -> model.nextClearBit(page) >= page + pages))
                            .as(repeat)
                            .isTrue();
                } else {
                    assertThat(model.nextClearBit(start)).as(repeat).isGreaterThanOrEqualTo(start + pages);
                    model.clear(start, start + pages);
                    taken.add(new int[] {start, pages});
                }
            }
            assertThat(free.count()).as(repeat).isEqualTo(model.cardinality());
        }
    }
}
