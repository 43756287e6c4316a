/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ByteArrayTypeTest {
    @Test
    void countsLargeValuesThatFollowManySmallOnes(@TempDir Path folder) {
        MVStore store = new MVStore.Builder()
                .fileName(folder.resolve("store").toString())
                .autoCommitDisabled()
                .autoCommitBufferSize(0)
                .open();
        try {
            MVMap<Integer, byte[]> map =
                    store.openMap("values", new MVMap.Builder<Integer, byte[]>().valueType(ByteArrayType.INSTANCE));
            for (int key = 0; key < 10_000; key++) {
                map.put(key, new byte[20]);
            }
            store.commit();
            for (int count = 1; count <= 20; count++) {
                map.put(10_000 + count, new byte[1_000_000]);
                assertThat(store.getUnsavedMemory()).isGreaterThan(count * 1_000_000);
            }
        } finally {
            store.closeImmediately();
        }
    }
}
