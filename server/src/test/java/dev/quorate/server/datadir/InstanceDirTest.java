/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.testing.FileTrace;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InstanceDirTest {
    @Test
    void syncsTheLockFileBeforeItCreatesTheStore(@TempDir Path data) throws IOException {
        try (DirectoryLock lock = new DirectoryLock()) {
            assertThat(FileTrace.of(data, root -> new InstanceDir(root).acquire(lock)))
                    .containsSubsequence("sync instance", "mkdir instance/scratch");
        }
    }
}
