/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.member.app.TestMember;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import java.util.List;
import org.junit.jupiter.api.Test;

class ApplierTest {
    /** Raft releases its log up to the durable index. */
    @Test
    void reportsAnEntryAsDurableOnlyAfterAFlush() {
        try (TestMember member = new TestMember(TestMember.voter(1))) {
            Applier applier = member.member.applyParts().applier();
            long index = applier.appliedIndex() + 1;
            member.durableMarkMax = index - 1;
            applier.apply(List.of(new Entry(1, index, EntryType.NORMAL, Bytes.EMPTY)));
            assertThat(applier.durableIndex()).isLessThan(index);

            applier.flush();
            assertThat(applier.durableIndex()).isEqualTo(index);
        }
    }

    /** A step of a compaction may fail in the middle of a change to the key index. */
    @Test
    void changesNothingAfterAFailedChange() {
        try (TestMember member = new TestMember(TestMember.voter(1))) {
            Applier applier = member.member.applyParts().applier();
            long applied = applier.appliedIndex();
            Error error = new OutOfMemoryError();
            assertThatThrownBy(() -> applier.runExclusively(batch -> {
                        throw error;
                    }))
                    .isSameAs(error);
            List<Entry> next = List.of(new Entry(1, applied + 1, EntryType.NORMAL, Bytes.EMPTY));
            assertThatThrownBy(() -> applier.apply(next)).hasCause(error);
            assertThatThrownBy(() -> applier.runExclusively(batch -> {})).hasCause(error);
            assertThat(applier.appliedIndex()).isEqualTo(applied);
        }
    }
}
