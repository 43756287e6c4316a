/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.seed.Tally;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CorruptMembersTest {
    @Test
    @Tag("slow")
    @Tag("simulation")
    void blamesNoGoodCopyAndRestoresTheDataThatWasKept() {
        Tally.requireEach(CorruptMembers.Rule.class, 5, 200, seed -> {
            try (CorruptMembers members = new CorruptMembers(seed)) {
                members.run();
                return members.tally;
            }
        });
    }
}
