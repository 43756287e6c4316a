/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.quorate.api.testing.FileTrace;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.h2.store.fs.FilePath;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The syncs of the real files, which {@link H2CrashTest} replaces with a simulated disk. */
final class SteadyFilePathTest {
    @TempDir
    Path folder;

    private static FileChannel open(Path file) throws IOException {
        return new SteadyFilePath().wrap(FilePath.get(file.toString())).open("rw");
    }

    @Test
    void syncsTheNameOfANewFile() throws IOException {
        assertThat(FileTrace.ofFlightRecorder(
                        folder, root -> open(root.resolve("file")).close()))
                .containsExactly("sync .");
    }

    /** The flight recorder misses the sync of an asynchronous channel. Linux shows it by refusing it for a device. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void passesASyncToTheKernel() throws IOException {
        try (FileChannel file = open(Files.createSymbolicLink(folder.resolve("file"), Path.of("/dev/null")))) {
            assertThatIOException().isThrownBy(() -> file.force(true));
        }
    }
}
