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
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.CRC32C;
import org.h2.store.fs.FileBaseDefault;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Recovery from journals that have any numbers, and a correct checksum; reads during a sync. */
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
    void servesReadsDuringASync() throws IOException {
        CrashDisk disk = new CrashDisk(new Random(0));
        ByteBuffer read = ByteBuffer.allocate(2 * CONTENT);
        AtomicReference<@Nullable AtomicFile> syncing = new AtomicReference<>();
        FileChannel journal = new FileChannelWithSlowSync(new CrashDiskPath(disk, "journal").open("rw"), () -> {
            AtomicFile file = syncing.getAndSet(null);
            return file == null ? 0 : file.read(read, 0);
        });
        try (AtomicFile atomic = new AtomicFile(new CrashDiskPath(disk, "file").open("rw"), false, () -> journal)) {
            assertThat(atomic.tryLock(0, Long.MAX_VALUE, false)).isNotNull();
            atomic.write(ByteBuffer.wrap(block(0, 1), 0, CONTENT), 0);
            atomic.force(true);
            atomic.write(ByteBuffer.wrap(block(1, 2), 0, CONTENT), CONTENT);
            syncing.set(atomic);
            atomic.force(true);
        }
        assertThat(new byte[] {read.get(0), read.get(CONTENT)}).containsExactly(1, 2);
    }

    /** File whose sync ends only after a task has run on another thread. */
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // has no state of its own
    private static final class FileChannelWithSlowSync extends FileBaseDefault {
        private final FileChannel file;
        private final Callable<Integer> task;

        FileChannelWithSlowSync(FileChannel file, Callable<Integer> task) {
            this.file = file;
            this.task = task;
        }

        @Override
        public void force(boolean metadata) {
            FutureTask<Integer> result = new FutureTask<>(task);
            new Thread(result, "reader").start();
            assertThat(result).succeedsWithin(Duration.ofSeconds(30));
        }

        @Override
        public int read(ByteBuffer target, long at) throws IOException {
            return file.read(target, at);
        }

        @Override
        public int write(ByteBuffer source, long at) throws IOException {
            return file.write(source, at);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        protected void implTruncate(long size) throws IOException {
            file.truncate(size);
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
