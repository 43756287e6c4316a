/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damaged files must be refused with the location of the error, unless the damage is in unused bytes. */
class DamageTest {
    private static final int PAGE = 4096;

    @TempDir
    Path folder;

    private byte[] bytes = new byte[0];
    private byte[] withChecksums = new byte[0];

    /** Page 2 is the free list, pages 3 to 6 are leaves of bucket key, page 7 is their branch, page 8 is the root. */
    @BeforeEach
    void makeFile() throws IOException {
        Contents contents = Contents.empty();
        for (int i = 0; i < 4; i++) {
            contents.with("key", Bytes.utf8("row " + i), Bytes.wrap(new byte[3700]));
        }
        bytes = contents.file();
        assertThat(bytes).hasSize(9 * PAGE);
        assertThat(Layout.readShort(bytes, 7 * PAGE + 8)).isEqualTo(Layout.BRANCH);
        withChecksums = bytes.clone();
        for (int page = 3; page < 9; page++) {
            Layout.writeLong(bytes, (page + 1) * PAGE - PageChecksum.BYTES, 0); // as etcd writes a page
        }
    }

    @Test
    void refusesAChangedValueIfThePageHasAChecksum() throws IOException {
        bytes = withChecksums;
        bytes[4 * PAGE + 1000] ^= 1;

        refuses("page 4 at offset 16384: does not match its checksum");
    }

    @Test
    void refusesAChangedValueOnAnOverflowPage() throws IOException {
        bytes = Contents.empty()
                .with("key", Bytes.utf8("row"), Bytes.wrap(new byte[10_000]))
                .file();
        bytes[4 * PAGE + 1000] ^= 1;

        refuses("page 3 at offset 12288: does not match its checksum");
    }

    @Test
    void readsAFileInWhichEtcdHasRewrittenSomePages() throws IOException {
        System.arraycopy(bytes, 4 * PAGE, withChecksums, 4 * PAGE, PAGE);
        withChecksums[4 * PAGE + 1000] ^= 1;
        Path file = Files.write(folder.resolve("snapshot"), withChecksums);

        assertThat(Contents.read(file).rows.get("key")).hasSize(4);
    }

    /** The offsets are those of the page number, the flags, magic, version, page size, transaction and checksum. */
    @Test
    void reportsTwoGarbledMetaPagesOfAStoreAsAChecksumFailure() throws IOException {
        for (int offset : new int[] {0, 8, 16, 20, 24, 64, 72}) {
            byte[] changed = bytes.clone();
            changed[offset] ^= 0x40;
            changed[PAGE + offset] ^= 0x40;
            Files.write(folder.resolve("db"), changed);

            assertThatThrownBy(() -> new BboltEngineProvider().open(folder, List.of()))
                    .as("byte %d", offset)
                    .hasMessageContaining("is damaged: neither page 0 nor page 1")
                    .matches(ChecksumException::isIn);
        }
    }

    @Test
    void keepsTheNewestVersionWhileItsMetaPageIsDamaged() throws IOException {
        Bucket bucket = new Bucket("key", 1);
        try (StorageEngine engine = new BboltEngineProvider().open(folder, List.of(bucket))) {
            engine.write(new WriteBatch().put(bucket, Bytes.utf8("row"), Bytes.wrap(new byte[10 * PAGE])), 1);
        }
        byte[] damaged = Files.readAllBytes(folder.resolve("db"));
        damaged[Layout.PAGE_HEADER_BYTES + 56 + (int) (newestTransaction(damaged) % 2) * PAGE] ^= 1;
        Path file = Files.write(folder.resolve("db"), damaged);

        try (StorageEngine engine = new BboltEngineProvider().open(folder, List.of(bucket))) {
            assertThat(engine.durableMark()).isZero();
        }

        assertThat(file).hasBinaryContent(damaged);
    }

    @Test
    void takesNoOverflowPageOfADamagedLeafForFree() throws IOException {
        bytes = Contents.empty()
                .with("key", Bytes.utf8("row"), Bytes.wrap(new byte[5000]))
                .file();
        bytes[3 * PAGE + Layout.OVERFLOW_AT] ^= 1;
        Files.write(folder.resolve("db"), bytes);

        assertThatThrownBy(
                        () -> new BboltEngineProvider().open(folder, List.of()).close())
                .hasMessageContaining("page 3");
    }

    private static long newestTransaction(byte[] file) {
        int at = Layout.PAGE_HEADER_BYTES + 48;
        return Math.max(Layout.readLong(file, at), Layout.readLong(file, PAGE + at));
    }

    private void refuses(String message) throws IOException {
        Path file = folder.resolve("snapshot");
        Files.write(file, bytes);
        assertThatThrownBy(() -> Contents.read(file))
                .isInstanceOf(SnapshotException.class)
                .hasMessageContaining(message)
                .matches(e -> !ChecksumException.isIn(e));
    }

    @Test
    void reportsPageAndOffset() throws IOException {
        bytes[4 * PAGE + Layout.FLAGS_AT] = 0x40;

        refuses("snapshot is damaged: page 4 at offset 16384: is neither leaf nor branch: flags 0x40");
    }

    @Test
    void refusesPagesWithAWrongNumber() throws IOException {
        Layout.writeLong(bytes, 5 * PAGE, 4);

        refuses("page 5 at offset 20480: has the page number 4");
    }

    @Test
    void refusesPagesUsedTwice() throws IOException {
        Layout.writeLong(bytes, 7 * PAGE + 32 + 8, 3); // the second child refers to the first leaf

        refuses("page 3 at offset 12288: is used twice");
    }

    @Test
    void refusesCyclesOfBranches() throws IOException {
        Layout.writeLong(bytes, 7 * PAGE + 16 + 8, 7);

        refuses("page 7 at offset 28672: is used twice");
    }

    @Test
    void refusesReferencesToMissingPages() throws IOException {
        Layout.writeLong(bytes, 7 * PAGE + 16 + 8, 9);
        refuses("page 7 at offset 28672: refers to page 9 of 9");
        Layout.writeLong(bytes, 7 * PAGE + 16 + 8, -1);
        refuses("refers to page 18446744073709551615 of 9");
        Layout.writeLong(bytes, 7 * PAGE + 16 + 8, 1);
        refuses("refers to page 1 of 9");
    }

    @Test
    void refusesKeysOutOfOrder() throws IOException {
        bytes[4 * PAGE + 32 + 4] = '0'; // "row 1" becomes "row 0", which is less than the key in the branch

        refuses("page 4 at offset 16384: the key of element 0 is out of order");
    }

    @Test
    void refusesInvalidSizes() throws IOException {
        Layout.writeInt(bytes, 4 * PAGE + 16 + 12, 5000);
        refuses("page 4 at offset 16384: element 0 ends at 5037, beyond the end of the page at 4096");
        Layout.writeInt(bytes, 4 * PAGE + 16 + 12, -1);
        refuses("element 0 ends at");
    }

    @Test
    void refusesInvalidOverflow() throws IOException {
        Layout.writeInt(bytes, 4 * PAGE + Layout.OVERFLOW_AT, 2);
        refuses("page 4 at offset 16384: has 2 overflow pages for 3737 bytes");
        Layout.writeInt(bytes, 4 * PAGE + Layout.OVERFLOW_AT, -1);
        refuses("has 4294967295 overflow pages and ends beyond the last page, 8");
    }

    @Test
    void refusesUnreachablePages() throws IOException {
        Layout.writeShort(bytes, 7 * PAGE + Layout.COUNT_AT, 3);
        Layout.writeInt(bytes, 7 * PAGE + 16, 48); // the keys now start after three elements
        System.arraycopy(bytes, 7 * PAGE + 16 + 64, bytes, 7 * PAGE + 16 + 48, 15);
        Layout.writeInt(bytes, 7 * PAGE + 32, 48 - 16 + 5);
        Layout.writeInt(bytes, 7 * PAGE + 48, 48 - 32 + 10);

        refuses("page 6 at offset 24576: is neither used nor free");
    }

    @Test
    void refusesFreePagesInUse() throws IOException {
        Layout.writeShort(bytes, 2 * PAGE + Layout.COUNT_AT, 1);
        Layout.writeLong(bytes, 2 * PAGE + 16, 5);

        refuses("page 5 at offset 20480: is used twice");
    }

    /**
     * Flips random bits. With verification of the hash, only undamaged files are accepted. Without it, reading either
     * yields sorted rows or fails with a SnapshotException, and needs no more memory than the size of the file.
     */
    @Test
    @Tag("slow")
    void survivesFlippedBits() throws IOException {
        Path file = folder.resolve("snapshot");
        for (int i = 0; i < 40; i++) {
            long seed = TestSeed.VALUE + i;
            Random random = new Random(seed);
            Contents contents = i % 20 == 0 ? Contents.random(random) : small(random);
            Contents.save(contents.image(), file);
            byte[] whole = Files.readAllBytes(file);
            for (int round = 0; round < (whole.length < 200_000 ? 100 : 5); round++) {
                byte[] damaged = whole.clone();
                flip(damaged, random);
                Files.write(file, damaged);
                readDamaged(file, contents, seed);
            }
        }
    }

    private static void readDamaged(Path file, Contents contents, long seed) {
        try (SnapshotFile opened = new BboltFormat().open(file)) {
            Contents read = Contents.of(opened);
            if (opened.hasHash()) {
                opened.verifyHash();
                assertThat(read.rows).as("seed %d", seed).isEqualTo(contents.rows);
            }
        } catch (SnapshotException expected) {
            assertThat(expected.getMessage()).as("seed %d", seed).containsAnyOf("snapshot " + file, "expected sha256 ");
        } catch (RuntimeException | OutOfMemoryError e) {
            throw new AssertionError("seed " + seed, e);
        }
    }

    private static Contents small(Random random) {
        Contents contents = Contents.empty();
        int count = 1 << random.nextInt(7);
        for (int i = 0; i < count; i++) {
            contents.with("key", Contents.bytes(random, 17), Contents.bytes(random, random.nextInt(400)));
            contents.with("meta", Contents.bytes(random, 1 + i), Contents.bytes(random, 1 + i));
        }
        return contents.with("lease", Contents.bytes(random, 8), Contents.bytes(random, random.nextInt(10_000)));
    }

    /** Prefers the start of pages, where damage affects the reader more than damage in values does. */
    private static void flip(byte[] bytes, Random random) {
        for (int flips = 1 + random.nextInt(3); flips > 0; flips--) {
            int at = random.nextInt(bytes.length);
            if (random.nextInt(4) != 0) {
                at = at / PAGE * PAGE + random.nextInt(100);
            }
            bytes[Math.min(at, bytes.length - 1)] ^= (byte) (1 << random.nextInt(8));
        }
    }

    @Test
    void refusesABucketWhoseNameIsNotText() throws IOException {
        bytes[Mutations.input(bytes).lastIndexOf("alarm") + 2] = (byte) 0xFF;
        refuses("page 8 at offset 32768: the name of a bucket is not UTF-8");
    }
}
