/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The steps are those that RocksDB's libraries for Linux, macOS and Windows name in their errors. */
class RecoveryTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "While fsync",
                "While fdatasync",
                "While msync",
                "while fcntl(F_FULLFSYNC)",
                "While fcntl(F_FULLSYNC) random rw file",
                "FlushFileBuffers failed at Sync() for",
                "Failed to FlushViewOfFile"
            })
    void needsANewProcessAfterAFailedSyncOnAFullDisk(String step) {
        assertThat(afterFullDisk(step)).isEqualTo(Recovery.NEW_PROCESS);
    }

    @Test
    void restartsAfterAFailedWriteOnAFullDisk() {
        assertThat(afterFullDisk("While appending to file")).isEqualTo(Recovery.RESTART);
    }

    private static Recovery afterFullDisk(String step) {
        return Recovery.after(new Exception(step + ": 000004.log: No space left on device"), List.of(), false);
    }
}
