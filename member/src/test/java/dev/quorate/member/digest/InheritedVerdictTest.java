/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Member 1 has installed a snapshot of member 2 at index 20. It learns that member 2 was outvoted before it learns that
 * this verdict has ended.
 */
class InheritedVerdictTest {
    private static ComparisonRecord afterSnapshot(long owner, long sender, long index) {
        ComparisonRecord record = new ComparisonRecord();
        record.owner = owner;
        record.pendingSnapshots.put(index, sender);
        record.install(index);
        record.begin(2, 0, 10, Set.of(3L, 4L));
        new VerdictRules(record, Map.of(), Set.of(1L, 2L, 3L)).apply(id -> false, 30);
        return record;
    }

    @ParameterizedTest
    @CsvSource({"15, false", "25, true", "5, true"})
    void endsOnlyIfTheSenderHadNewDataBeforeItsSnapshot(long senderReplacedAt, boolean stands) {
        ComparisonRecord own = afterSnapshot(1, 2, 20);
        assertThat(own.isOutvoted(1)).isTrue();

        ComparisonRecord sender = afterSnapshot(2, 3, senderReplacedAt);
        own.learn(sender);
        new VerdictRules(own, Map.of(2L, sender), Set.of(1L, 2L, 3L)).apply(id -> false, 30);
        assertThat(own.isOutvoted(1)).isEqualTo(stands);
    }
}
