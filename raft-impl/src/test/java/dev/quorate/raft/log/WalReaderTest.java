/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import dev.quorate.raft.spi.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Reads files of a log with any content. {@link WalFuzzTest} checks the entries that remain after damage. */
class WalReaderTest {
    private static final String NAME = "0000000000000000-0000000000000000.wal";
    private static final String METADATA = "\1\4\10\1\20\2";
    private static final String RECORDS = METADATA
            + "\5\4\10\0\20\0" // the first snapshot
            + "\2\11\10\0\20\1\30\1\42\1a" // two entries
            + "\2\6\10\1\20\1\30\2"
            + "\3\6\10\1\20\1\30\2" // the hard state
            + "\5\10\10\1\20\1\32\2\10\1"; // a snapshot of the first entry

    /** Makes a file with correct CRCs. Each record of the input has a byte for its type and one for its length. */
    private static String file(String records) {
        RecordBuffer buffer = new RecordBuffer(0);
        buffer.crc();
        for (int at = 0; at + 2 <= records.length(); at += 2 + records.charAt(at + 1)) {
            int end = Math.min(records.length(), at + 2 + records.charAt(at + 1));
            buffer.record(records.charAt(at) % 8, Mutations.bytes(records.substring(at + 2, end)));
        }
        ByteBuffer file = ByteBuffer.allocate(buffer.size());
        buffer.drainTo(file);
        return Mutations.input(file.array());
    }

    private static WalContent read(String file) throws IOException {
        CrashingDisk disk = new CrashingDisk(new Random(1), true);
        disk.loseAtWrite(Integer.MAX_VALUE);
        disk.write(NAME, Mutations.bytes(file));

        WalContent content = WalScan.read(disk, 0, 0, mark -> true).orElseThrow();

        long index = content.snapshot().index();
        for (Entry entry : content.entries()) {
            assertThat(entry.index()).isEqualTo(++index);
        }
        return content;
    }

    /** Later versions of etcd keep and read such files. */
    @Test
    void readsTheUnpaddedFramesOfEtcd2() throws IOException {
        String padded = file(RECORDS);
        StringBuilder unpadded = new StringBuilder();
        for (int at = 0; at < padded.length(); at += 8 + padded.charAt(at) + (padded.charAt(at + 7) & 7)) {
            unpadded.append(padded, at, at + 7).append('\0').append(padded, at + 8, at + 8 + padded.charAt(at));
        }

        assertThat(read(unpadded.toString()).lastIndex()).isEqualTo(2);
    }

    @Test
    void readsOrRefusesMutatedFiles() {
        new Mutations(WalDamagedException.class, WalReaderTest::read)
                .checkMutationsOf(file(RECORDS), file(METADATA) + "\0".repeat(600));
    }

    @Test
    void readsOrRefusesMutatedRecords() {
        new Mutations(WalDamagedException.class, records -> read(file(records))).checkMutationsOf(RECORDS);
    }
}
