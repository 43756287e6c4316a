/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tour;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.tests.harness.Extent;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No sequence of moves harms a store, even if moves are killed or the former server starts in their middle. */
@Tag("extended")
class TourIT {
    @Test
    void keepsAProtectedStoreThroughEachMove(@TempDir Path work) throws Exception {
        try (Tour tour = new Tour(TestSeed.VALUE, work)) {
            tour.travel(Extent.choose(1, 2));
        }
    }
}
