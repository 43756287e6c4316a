/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts in a directory with an empty store and no log. */
class LostLogTest {
    /** Starts the member, and returns the revision of a write. */
    private static long put(Path data, Path wal) {
        MemberConfig config = MemberConfig.DEFAULTS
                .with(Flags.STORAGE, "h2")
                .with(Flags.DATA_DIR, data)
                .with(Flags.WAL_DIR, Optional.of(wal));
        try (RunningMember member = RunningMember.start(config)) {
            return member.services()
                    .kv()
                    .put(PutRequest.of(Bytes.utf8("key"), Bytes.utf8("value")))
                    .join()
                    .header()
                    .revision();
        }
    }

    @Test
    void refusesToStartUntilTheLogIsBack(@TempDir Path root) throws IOException {
        Path data = root.resolve("data");
        Path wal = Files.createDirectory(root.resolve("wal"));
        assertThat(put(data, wal)).isEqualTo(2);
        DurableFiles.deleteTree(data.resolve("member/store-h2")); // as empty as one that was never flushed

        assertThatThrownBy(() -> put(data, root.resolve("empty")))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("the log is lost")
                .matches(e -> !ChecksumException.isIn(e));
        assertThat(put(data, wal)).isEqualTo(3);
    }

    @Test
    void startsAfterAFirstStartThatCouldNotCreateTheLog(@TempDir Path root) throws IOException {
        Path data = root.resolve("data");
        Path wal = root.resolve("wal");
        Path obstacle = Files.createDirectories(wal.resolve("0.tmp/obstacle"));
        assertThatThrownBy(() -> put(data, wal))
                .hasMessageContaining("cannot create the log")
                .matches(e -> !ChecksumException.isIn(e));

        Files.delete(obstacle);
        assertThat(put(data, wal)).isEqualTo(2);
    }
}
