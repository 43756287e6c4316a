/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.contract.NumberedBatches;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The query for free space stands for any allocation of a start or a flush. */
final class H2FullHeapTest {
    private final Error error = new OutOfMemoryError();
    private volatile boolean full;

    private StorageEngine open(Path directory) {
        H2Limits limits = new H2Limits(1, 1 << 20);
        return H2EngineProvider.open(
                H2EngineProvider.SCHEMES, directory, NumberedBatches.BUCKETS, false, limits, () -> {
                    if (full) {
                        throw error;
                    }
                    return Long.MAX_VALUE;
                });
    }

    @Test
    void aFailedStartReleasesTheFile(@TempDir Path directory) {
        full = true;
        assertThatThrownBy(() -> open(directory)).isSameAs(error);
        full = false;
        assertThatCode(() -> open(directory).close()).doesNotThrowAnyException();
    }

    @Test
    void takesNoWriteAfterAFailedFlush(@TempDir Path directory) {
        try (StorageEngine engine = open(directory)) {
            full = true;
            assertThatThrownBy(engine::flush).isSameAs(error);
            full = false;
            assertThatThrownBy(() -> engine.write(new WriteBatch(), 1))
                    .isInstanceOf(StorageException.class)
                    .hasCause(error);
        }
    }
}
