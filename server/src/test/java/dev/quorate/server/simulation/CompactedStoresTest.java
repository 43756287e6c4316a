/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.seed.Tally;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CompactedStoresTest {
    @Test
    @Tag("slow")
    @Tag("simulation")
    void blamesNoHealthyMemberAndFindsTheWrongValueOfAnIdleStore() {
        Tally.requireEach(CompactedStores.Rule.class, 5, 200, seed -> {
            try (CompactedStores stores = new CompactedStores(seed)) {
                stores.run();
                return stores.tally;
            }
        });
    }
}
