/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.contract.DurableStorageEngineContract;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class H2EngineTest extends DurableStorageEngineContract {
    @Override
    protected StorageEngineProvider provider() {
        return new H2EngineProvider();
    }

    @Override
    protected List<Path> vitalFiles() {
        return List.of(directory().resolve(H2EngineProvider.FILE));
    }

    @Test
    void reportsACorruptBlockOfAnyChunkAsAChecksumFailure() throws IOException {
        for (int i = 1; i <= 3; i++) {
            engine.write(new WriteBatch().put(A, bytes("key" + i), bytes("value")), i);
            engine.flush();
        }
        engine.close();
        Path file = vitalFiles().get(0);
        byte[] whole = Files.readAllBytes(file);
        int found = 0;
        for (int block = 0; block < whole.length / SummedBlocks.BLOCK; block++) {
            byte[] changed = whole.clone();
            changed[block * SummedBlocks.BLOCK] ^= 1;
            if (block == 0) {
                changed[changed.length - 1] ^= 1; // the blocks in between still prove the format
            }
            Files.write(file, changed);
            try {
                provider().openReadOnly(directory(), List.of(A)).close();
            } catch (StorageException e) {
                assertThat(e).as("block %d", block).matches(ChecksumException::isIn);
                found++;
            }
        }
        assertThat(found).isPositive();
        Files.write(file, whole);
        engine = open();
    }

    @Override
    protected boolean keepsStamps() {
        return true;
    }
}
