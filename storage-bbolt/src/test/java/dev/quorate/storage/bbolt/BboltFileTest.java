/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads files whose pages have any structure, and no checksum that would reveal it. */
class BboltFileTest {
    private static final int PAGE = 4096;

    /** An input consists of this many bytes from the start of each page, where headers and elements are. */
    private static final int HEAD = 400;

    private static final int META_CHECKSUM_AT = 72;

    private static final BboltSettings SETTINGS =
            new BboltSettings(new CommitSettings(1_000_000_000, Integer.MAX_VALUE), 1 << 20, 1 << 20, 1 << 20);

    private byte[] valid = new byte[0];
    private String validHeads = "";

    @BeforeEach
    void makeFile() throws IOException {
        valid = Contents.empty()
                .with("meta", Bytes.utf8("consistent_index"), Bytes.wrap(new byte[Long.BYTES]))
                .with("key", Bytes.utf8("a"), Bytes.utf8("1"))
                .with("key", Bytes.utf8("b"), Bytes.wrap(new byte[3000]))
                .with("key", Bytes.utf8("c"), Bytes.wrap(new byte[5000]))
                .with("key", Bytes.utf8("d"), Bytes.wrap(new byte[3000]))
                .file();
        StringBuilder heads = new StringBuilder();
        for (int at = 0; at < valid.length; at += PAGE) {
            Layout.writeLong(valid, at + PAGE - PageChecksum.BYTES, 0); // as etcd writes a page
            heads.append(Mutations.input(Arrays.copyOfRange(valid, at, at + HEAD)));
        }
        validHeads = heads.toString();
    }

    @Test
    void readsOrRefusesMutatedPages(@TempDir Path folder) throws IOException {
        Path file = Files.write(folder.resolve("snapshot"), valid);
        Mutations mutations = new Mutations(SnapshotException.class, input -> {
            Files.write(file, withHeads(valid, Mutations.bytes(input)), StandardOpenOption.WRITE);
            Contents.read(file);
        });
        mutations.checkMutationsOf(validHeads);
    }

    @Test
    @Tag("slow")
    void opensOrRefusesMutatedStores() {
        new Mutations(StorageException.class, input -> openAndRead(withHeads(valid, Mutations.bytes(input))))
                .checkMutationsOf(validHeads);
    }

    /** Opens the file as the engine does, and reads each row in both directions and by its key. */
    private static void openAndRead(byte[] content) throws IOException {
        Path directory = Path.of("store");
        SimulatedDisk disk = new SimulatedDisk(new Random(0));
        try (Disk.BlockFile file = disk.open(directory.resolve(BboltEngine.FILE))) {
            file.write(0, content, content.length);
        }
        try (BboltEngine engine =
                BboltEngine.open(disk, directory, Contents.BUCKETS, SETTINGS, CommitPhases.unmeasured())) {
            for (Bucket bucket : Contents.BUCKETS) {
                for (boolean reverse : new boolean[] {false, true}) {
                    try (StorageReader.Cursor rows = engine.scan(bucket, Bytes.EMPTY, null, reverse)) {
                        while (rows.next()) {
                            rows.value();
                            engine.get(bucket, rows.key());
                        }
                    }
                }
            }
        }
    }

    private static byte[] withHeads(byte[] valid, byte[] heads) {
        byte[] file = valid.clone();
        for (int page = 0; page * PAGE < file.length && page * HEAD < heads.length; page++) {
            System.arraycopy(heads, page * HEAD, file, page * PAGE, Math.min(HEAD, heads.length - page * HEAD));
        }
        for (int meta = 0; meta < 2 * PAGE; meta += PAGE) {
            long fnv = 0xCBF29CE484222325L;
            for (int at = 16; at < META_CHECKSUM_AT; at++) {
                fnv = (fnv ^ (file[meta + at] & 0xFF)) * 0x100000001B3L;
            }
            Layout.writeLong(file, meta + META_CHECKSUM_AT, fnv);
        }
        return file;
    }
}
