/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static dev.quorate.storage.h2.SummedBlocks.BLOCK;
import static dev.quorate.storage.h2.SummedBlocks.CONTENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Recovery from journals that have any numbers, and a correct checksum. */
@Timeout(120)
class AtomicFileTest {
    private static final long MAGIC = 0x51554F_4A524E_3102L;
    private static final int HEAD = 24;
    private static final int COUNT_AT = 16;
    private static final int CHECKSUM_AT = 20;
    private static final int FILE_BLOCKS = 3;
    private static final int JOURNAL_BLOCKS_MAX = 8;

    /** Returns the start of a journal, up to its blocks. */
    private static String head(long size, long... numbers) {
        ByteBuffer head = ByteBuffer.allocate(HEAD + numbers.length * Long.BYTES);
        head.putLong(MAGIC).putLong(size).putInt(numbers.length).putInt(0);
        Arrays.stream(numbers).forEach(head::putLong);
        return Mutations.input(head.array());
    }

    /** Adds the blocks and the checksum. */
    private static ByteBuffer journal(String head) {
        ByteBuffer given = ByteBuffer.wrap(Mutations.bytes(head));
        int count = given.limit() < HEAD ? -1 : given.getInt(COUNT_AT);
        if (count < 0 || count > JOURNAL_BLOCKS_MAX) {
            return given;
        }
        ByteBuffer journal = ByteBuffer.allocate(HEAD + count * (Long.BYTES + BLOCK));
        journal.put(Arrays.copyOf(given.array(), HEAD + count * Long.BYTES));
        for (int i = 0; i < count; i++) {
            journal.put(block(journal.getLong(HEAD + i * Long.BYTES), 1 + i));
        }
        CRC32C sum = new CRC32C();
        sum.update(journal.array(), 0, CHECKSUM_AT);
        sum.update(journal.array(), HEAD, journal.limit() - HEAD);
        return journal.putInt(CHECKSUM_AT, (int) sum.getValue()).flip();
    }

    private static byte[] block(long number, int filling) {
        byte[] block = new byte[BLOCK];
        Arrays.fill(block, (byte) filling);
        SummedBlocks.seal(number, block);
        return block;
    }

    /** Returns the content after the recovery. Checks that a refusal leaves the length of the file unchanged. */
    private static byte[] recover(String head, boolean readOnly) throws IOException {
        CrashDisk disk = new CrashDisk(new Random(0));
        try (FileChannel file = new CrashDiskPath(disk, "file").open("rw");
                FileChannel journal = new CrashDiskPath(disk, "journal").open("rw")) {
            for (int number = 0; number < FILE_BLOCKS; number++) {
                file.write(ByteBuffer.wrap(block(number, 0)), (long) number * BLOCK);
            }
            journal.write(journal(head), 0);
            try (AtomicFile atomic = new AtomicFile(file, readOnly, () -> journal)) {
                try {
                    assertThat(atomic.tryLock(0, Long.MAX_VALUE, readOnly)).isNotNull();
                } catch (IOException e) {
                    assertThat(file.size()).isEqualTo(FILE_BLOCKS * BLOCK);
                    throw e;
                }
                assertThat(atomic.size()).isBetween(0L, (long) (FILE_BLOCKS + JOURNAL_BLOCKS_MAX) * CONTENT);
                ByteBuffer content = ByteBuffer.allocate((int) atomic.size());
                assertThatCode(() -> atomic.read(content, 0)).doesNotThrowAnyException();
                return content.array();
            }
        }
    }

    private static void assertRefused(String head, String message) {
        for (boolean readOnly : new boolean[] {false, true}) {
            assertThatThrownBy(() -> recover(head, readOnly))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(message);
        }
    }

    @Test
    void refusesAnImpossibleSize() {
        assertRefused(head(-1), "the journal is damaged");
        assertRefused(head(Long.MAX_VALUE), "the journal is damaged");
    }

    @Test
    void refusesABlockOutsideTheContent() {
        assertRefused(head(CONTENT, 1), "the journal is damaged");
        assertRefused(head(CONTENT, -1), "the journal is damaged");
    }

    @Test
    void refusesAFileThatEndsBeforeTheBlocksOfTheJournal() {
        assertRefused(head(5 * CONTENT, 4), "the file has 12288 bytes instead of 20480");
    }

    @Test
    void recoversOrRefusesMutatedJournals() {
        new Mutations(
                        IOException.class,
                        head -> assertThat(recover(head, false)).isEqualTo(recover(head, true)))
                .checkMutationsOf(head(3 * CONTENT), head(5 * CONTENT - 1, 0, 3, 4), head(CONTENT + 1, 1));
    }
}
