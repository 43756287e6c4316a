/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.ResponseMemory;
import org.junit.jupiter.api.Test;

class WriteFailuresTest {
    /**
     * A rollback would otherwise repeat the transaction in halves, and take its own writes for those of other clients.
     */
    @Test
    void aWriteWhoseResponseWasDroppedIsNeitherSplitNorTakenForRejected() {
        assertThat(ImportCommand.isLimit(EtcdError.REQUEST_TOO_LARGE.exception()))
                .isTrue();
        assertThat(ImportCommand.isLimit(ResponseMemory.droppedFailure())).isFalse();
        assertThat(ImportCommand.isRejection(ResponseMemory.droppedFailure())).isFalse();
    }
}
