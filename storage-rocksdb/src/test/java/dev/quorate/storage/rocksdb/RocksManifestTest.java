/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damaged manifests that RocksDB must not read, because some cause an infinite loop. */
final class RocksManifestTest {
    private static final Bucket BUCKET = new Bucket("rows", 3);

    @TempDir
    private Path directory;

    private Path manifest;
    private byte[] whole;
    private List<Integer> records;

    @BeforeEach
    void writeSomeTables() throws IOException {
        try (StorageEngine engine = open()) {
            for (int i = 1; i <= 3; i++) {
                engine.write(new WriteBatch().put(BUCKET, Bytes.utf8("key" + i), Bytes.utf8("value")), i);
                engine.flush();
            }
        }
        try (Stream<Path> files = Files.list(directory)) {
            manifest = files.filter(file -> file.getFileName().toString().startsWith("MANIFEST-"))
                    .findAny()
                    .orElseThrow();
        }
        whole = Files.readAllBytes(manifest);
        records = new ArrayList<>();
        for (int at = 0; at < whole.length; at += 7 + (whole[at + 4] & 0xff) + ((whole[at + 5] & 0xff) << 8)) {
            records.add(at);
        }
        assertThat(records).hasSizeGreaterThan(3);
    }

    private StorageEngine open() {
        return new RocksEngineProvider().open(directory, List.of(BUCKET));
    }

    private static long damagedAt(byte[] file) throws IOException {
        return Manifest.damagedAt(new ByteArrayInputStream(file), file.length);
    }

    @Test
    void findsDataAfterSeveralBlocksOfZeros() throws IOException {
        byte[] longer = Arrays.copyOf(whole, 100_000);
        assertThat(damagedAt(longer)).isEqualTo(-1);
        longer[99_000] = 1;
        assertThat(damagedAt(longer)).isEqualTo(whole.length);
    }

    @Test
    void refusesEachFlippedBitInARecordType() throws IOException {
        for (int record : records) {
            for (int bit = 0; bit < 8; bit++) {
                byte[] changed = whole.clone();
                changed[record + 6] ^= (byte) (1 << bit);
                assertThat(damagedAt(changed))
                        .as("bit %d of the record at %d", bit, record)
                        .isEqualTo(record);
                Files.write(manifest, changed);
                assertThatThrownBy(this::open)
                        .isInstanceOf(StorageException.class)
                        .hasMessageContaining(manifest.getFileName() + " is damaged at byte " + record)
                        .matches(ChecksumException::isIn);
            }
        }
    }

    @Test
    void refusesEachFlippedBit() throws IOException {
        for (int bit = 0; bit < 8 * whole.length; bit++) {
            byte[] changed = whole.clone();
            changed[bit / 8] ^= (byte) (1 << (bit % 8));
            assertThat(damagedAt(changed))
                    .as("bit %d of byte %d", bit % 8, bit / 8)
                    .isNotNegative();
        }
    }

    @Test
    void previewsAnEarlierStateWithoutDeletingTheLaterTables() throws IOException {
        Files.write(manifest, Arrays.copyOf(whole, whole.length * 2 / 3));
        try (StorageEngine preview =
                new RocksEngineProvider().preview(directory, List.of(BUCKET)).orElseThrow()) {
            assertThat(preview.durableMark()).isLessThan(3);
        }
        Files.write(manifest, whole);
        try (StorageEngine engine = open()) {
            assertThat(engine.get(BUCKET, Bytes.utf8("key3"))).isEqualTo(Bytes.utf8("value"));
        }
    }

    @Test
    void reportsAWrongChecksumOfTheLastRecord() throws IOException {
        whole[whole.length - 1] ^= 1;
        Files.write(manifest, whole);
        assertThatThrownBy(this::open).matches(ChecksumException::isIn);
    }

    @Test
    void acceptsAnIncompleteLastRecord() throws IOException {
        int last = records.getLast();
        for (int length = last; length < whole.length; length++) {
            assertThat(damagedAt(Arrays.copyOf(whole, length))).isEqualTo(-1);
        }
        assertThat(damagedAt(Arrays.copyOf(whole, whole.length + 4096))).isEqualTo(-1); // preallocated space
        Files.write(manifest, Arrays.copyOf(whole, whole.length - 3));
        assertThatCode(() -> open().close()).doesNotThrowAnyException();
    }

    /** No file name can contain the zero byte, and under the C locale none can contain the accented letter. */
    @ParameterizedTest
    @ValueSource(strings = {"MANIFEST-999999", "MANIFEST-\0x", "MANIFEST-é"})
    void refusesACurrentFileWithoutItsManifest(String name) throws IOException {
        Files.writeString(directory.resolve("CURRENT"), name + "\n");
        assertThatThrownBy(this::open)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("CURRENT")
                .matches(e -> !ChecksumException.isIn(e));
    }

    @Test
    void findsDamageWithinAMutatedFile() {
        Mutations mutations = new Mutations(
                IOException.class, // never thrown
                file -> assertThat(damagedAt(Mutations.bytes(file))).isBetween(-1L, file.length() - 1L));

        mutations.checkMutationsOf(Mutations.input(whole));
    }
}
