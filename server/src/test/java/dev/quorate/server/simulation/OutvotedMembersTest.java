/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.seed.Tally;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OutvotedMembersTest {
    @Test
    @Tag("slow")
    void wrongDataDoesNotSpreadAndEachStateHasARemedy() {
        Tally.requireEach(OutvotedMembers.Rule.class, 5, 100, seed -> {
            try (OutvotedMembers members = new OutvotedMembers(seed)) {
                members.run(20_000);
                return members.tally;
            }
        });
    }
}
