/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.raft.log.Wal;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.Volume;
import org.junit.jupiter.api.Test;

class VolumeRoomTest {
    private static final long GIB = 1L << 30;

    private static long spareBytes(long freeForData, long freeForWal) {
        return new Volume(GIB, () -> freeForData)
                .roomBeside(new MapStorageEngine(Buckets.ALL), new Volume(0, () -> freeForWal))
                .spareBytes()
                .getAsLong();
    }

    @Test
    void aDefragmentationUnderWritesLeavesTheReserveAndTheNextWalFile() {
        MapStorageEngine engine = new MapStorageEngine(Buckets.ALL);
        assertThat(new Volume(GIB, () -> GIB).hasRoomToDefragment(engine)).isFalse();
        assertThat(new Volume(GIB, () -> 2 * GIB).hasRoomToDefragment(engine)).isTrue();
        assertThat(new Volume(0, () -> Wal.SEGMENT_BYTES).hasRoomToDefragment(engine))
                .isFalse();
        assertThat(new Volume(0, () -> GIB).hasRoomToDefragment(engine)).isTrue();
    }

    @Test
    void leavesTheReserveAndTheNextFilesOfASeparateWalDisk() {
        assertThat(spareBytes(3 * GIB, 3 * GIB)).isEqualTo(2 * GIB);
        assertThat(spareBytes(100 * GIB, GIB)).isEqualTo(GIB - 2 * Wal.SEGMENT_BYTES);
    }
}
