/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.testing.FileTrace;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotSaveTest {
    @Test
    void syncsTheFileAndThenItsName(@TempDir Path folder) throws IOException {
        try (EmbeddedMember member =
                EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start()) {
            List<String> operations = FileTrace.ofFlightRecorder(folder, root -> {
                String line = "snapshot save " + root.resolve("db");
                RunningCommand save =
                        new RunningCommand(member.clientUrls().get(0), line, InputStream.nullInputStream());
                assertThat(save.result().out()).startsWith("Snapshot saved");
            });

            assertThat(operations).containsExactly("write db.part", "sync db.part", "sync .");
        }
    }
}
