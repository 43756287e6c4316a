/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.schema.RevisionKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SavedIndexTest {
    private static final Bytes MEGABYTE = Bytes.wrap(new byte[1 << 20]);

    private final JournalEngine engine = new JournalEngine();
    private final MemoryIndexFile file = new MemoryIndexFile();
    private final MapLeaseAttachments leases = new MapLeaseAttachments();
    private final SavedIndex index = new SavedIndex(engine, leases, file);

    private void apply(Consumer<MvccWriter> change) {
        WriteBatch batch = new WriteBatch();
        index.store().writer().begin(batch);
        change.accept(index.store().writer());
        engine.write(batch, 0);
        index.store().writer().publish();
    }

    private void put(int count, Bytes value) {
        for (int i = 0; i < count; i++) {
            Bytes key = Bytes.utf8("key" + i % 7);
            apply(writer -> writer.put(PutRequest.of(key, value)));
        }
    }

    private void save() throws IOException {
        Objects.requireNonNull(index.copy()).save();
    }

    @Test
    void isDueOnlyForALargeStoreAndAfterEnoughWrites() throws IOException {
        put(5, MEGABYTE);
        assertThat(index.isDue(true)).isFalse();
        engine.extraBytes = 1 << 30;
        assertThat(index.isDue(false)).isTrue();
        save();
        put(3, MEGABYTE);
        assertThat(index.isDue(true)).isFalse();
        put(1, MEGABYTE);
        assertThat(index.isDue(true)).isTrue();
        assertThat(index.isDue(false)).isFalse();
    }

    @Test
    void isDeletedAndDueOnceACompactionHasPassedIt() throws IOException {
        engine.extraBytes = 1 << 30;
        put(5, Bytes.EMPTY);
        save();
        put(1, Bytes.EMPTY);
        apply(writer -> writer.compact(new CompactionRequest(6, false)));
        index.deleteIfInvalid();
        assertThat(file.content).isNotEmpty();
        assertThat(index.isDue(true)).isFalse();

        apply(writer -> writer.compact(new CompactionRequest(7, false)));
        index.deleteIfInvalid();
        assertThat(file.content).isEmpty();
        assertThat(index.isDue(false)).isTrue();
    }

    @Test
    void writesOnlyInProportionToTheChanges() throws IOException {
        put(100, Bytes.EMPTY);
        int saves = 0;
        for (; index.isAffordable() && saves < 100; saves++) {
            save();
        }
        assertThat(saves).isBetween(1, 20);
        put(1, MEGABYTE);
        assertThat(index.isAffordable()).isTrue();
    }

    @Test
    void takesNoCopyOfABatchThatWasNotWritten() {
        index.store().writer().begin(new WriteBatch());
        index.store().writer().put(PutRequest.of(Bytes.utf8("key"), Bytes.EMPTY));
        assertThat(index.copy()).isNull();
    }

    @Test
    void takesNoCopyIfTheEngineKeepsNoStamp() {
        assertThat(new SavedIndex(new MapStorageEngine(), leases, file).copy()).isNull();
    }

    @Test
    void verifiesTheSkippedRecordsOnceAndInSteps() throws IOException {
        put(3, MEGABYTE);
        save();
        SavedIndex loaded = new SavedIndex(engine, leases, file);
        for (Bytes from : new Bytes[] {Bytes.EMPTY, RevisionKeys.of(3, 0), RevisionKeys.of(4, 0)}) {
            loaded.verify(1);
            assertThat(engine.scannedFrom).isEqualTo(from);
        }
        engine.scannedFrom = MEGABYTE;
        loaded.verify(1);
        assertThat(engine.scannedFrom).isSameAs(MEGABYTE);
    }

    /** Returns a file with each kind of content, without its checksum. */
    private byte[] sample() throws IOException {
        leases.grant(9);
        put(100, Bytes.EMPTY);
        apply(writer -> writer.put(
                PutRequest.of(Bytes.utf8("k".repeat(2000)), Bytes.EMPTY).withLease(9)));
        apply(writer ->
                writer.deleteRange(DeleteRangeRequest.of(new KeyRange(Bytes.utf8("key2"), Bytes.utf8("key5")))));
        save();
        return Arrays.copyOf(file.content, file.content.length - Integer.BYTES);
    }

    private static int checksum(byte[] content) {
        CRC32C checksum = new CRC32C();
        checksum.update(content);
        return (int) checksum.getValue();
    }

    @Test
    void changesItsFormatOnlyTogetherWithItsNumber() throws IOException {
        assumeTrue(ByteOrder.nativeOrder().equals(ByteOrder.LITTLE_ENDIAN));
        assertThat(checksum(sample()))
                .as(
                        "the layout of the index has changed: raise the number in SavedIndex.FORMAT, then update this value")
                .isEqualTo(1_943_380_114);
    }

    /** The checksum is made to match, so that the changes reach the parser. */
    @Test
    @Tag("slow")
    void survivesMutations() throws IOException {
        put(3, Bytes.EMPTY);
        apply(writer -> writer.compact(new CompactionRequest(4, false)));
        while (index.store().writer().compactionPending()) {
            WriteBatch batch = new WriteBatch();
            index.store().writer().compactionScan(100, Long.MAX_VALUE).run();
            index.store().writer().compactionStep(batch, 100);
            engine.write(batch, 0);
        }
        // The unused part of a chunk would receive most of the changes.
        String unused = "\0".repeat(30_000);
        String valid = Mutations.input(sample()).replace(unused, "<unused>");
        new Mutations(IOException.class, input -> {
                    byte[] content = Mutations.bytes(input.replace("<unused>", unused));
                    file.content = ByteBuffer.allocate(content.length + Integer.BYTES)
                            .put(content)
                            .putInt(checksum(content))
                            .array();
                    String rejection = new SavedIndex(engine, LeaseAttachments.NONE, file).rejection();
                    if (rejection != null) {
                        throw new IOException(rejection);
                    }
                })
                .checkMutationsOf(valid);
    }
}
