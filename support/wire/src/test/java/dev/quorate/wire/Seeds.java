/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire;

import dev.quorate.api.seed.TestSeed;
import java.util.Random;
import java.util.function.Consumer;

/** Repeats a test with random values. A failure names the seed to repeat it with. */
final class Seeds {
    private static final int COUNT = Integer.getInteger("wire.seeds", 300);

    private Seeds() {}

    static void each(Consumer<Values> test) {
        TestSeed.forEach(COUNT, seed -> test.accept(new Values(new Random(seed))));
    }
}
