/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import dev.quorate.tests.datadir.Damage.Kind;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.LinkedHashSet;
import java.util.Random;
import java.util.Set;

/** Lists the damages to one file. It parses the formats by itself, to find their lengths and checksums. */
final class FileDamages {
    private static final int PAGE = 4096;
    private static final int SMALL_FILE_BYTES = 600;
    private static final int TABLE_METADATA_BYTES = 1400;
    private static final int TABLE_FOOTER_BYTES = 53;

    private final String name;
    private final ByteBuffer file;
    private final int size;
    private final Random random;
    private final Set<Damage> damages = new LinkedHashSet<>();

    private FileDamages(String name, byte[] content, Random random) {
        this.name = name;
        this.file = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
        this.size = content.length;
        this.random = random;
    }

    /** Returns the deletion, and truncations and flipped bits at random positions. */
    static Set<Damage> anywhere(String name, byte[] content, int flips, Random random) {
        FileDamages found = new FileDamages(name, content, random);
        found.damages.add(new Damage(name, Kind.DELETION, 0));
        found.truncate(0);
        found.truncate(content.length - 1);
        int used = content.length;
        while (used > 0 && content[used - 1] == 0) {
            used--;
        }
        for (int i = 0; i < flips && content.length > 0; i++) {
            int bound = i == 1 || used == 0 ? content.length : used;
            found.flipInEachByte(random.nextInt(bound), 1);
            if (i < 3) {
                found.truncate(random.nextInt(bound));
            }
        }
        return found.damages;
    }

    /** Returns flipped bits in each length and checksum, and truncations between the records or pages. */
    static Set<Damage> inMetadata(String name, byte[] content, Random random) {
        FileDamages found = new FileDamages(name, content, random);
        if (name.endsWith(".wal")) {
            found.wal();
        } else if (name.contains("MANIFEST-")) {
            found.manifest();
        } else if (name.endsWith(".sst")) {
            found.table();
        } else if (name.endsWith(".mv.db")) {
            found.blocks();
        } else if (name.endsWith("/db") || name.endsWith(".snap.db")) {
            found.pages();
        } else if (!name.matches(".*/(LOG|OPTIONS-|IDENTITY).*")) { // RocksDB's texts have no such fields
            found.flipInEachByte(0, content.length <= SMALL_FILE_BYTES ? content.length : 64);
            found.flipInEachByte(content.length - 16, 16);
        }
        return found.damages;
    }

    /** A frame has the length of its record. The record has a type, a CRC, and the length of its data. */
    private void wal() {
        int lastBatch = 0;
        for (int at = 0; isFrame(at); at = nextFrame(at)) {
            lastBatch = at % PAGE == 0 ? at : lastBatch;
        }
        for (int at = 0; isFrame(at); at = nextFrame(at)) {
            int crcEnd = varintEnd(at + 11);
            if (at >= lastBatch) { // only here can damage pass for a torn write
                flipEachBit(at, varintEnd(crcEnd + 1) - at);
                truncate(at + 8);
            } else {
                flipInField(at, 2);
                flipInField(at + 2, 6);
                flipInField(at + 9, 1);
                flipInField(at + 11, crcEnd - at - 11);
                flipInField(crcEnd + 1, 1);
            }
            if (at >= lastBatch || at % PAGE == 0) {
                truncate(at);
            }
        }
    }

    private boolean isFrame(int at) {
        return at + 8 <= size && file.getLong(at) != 0;
    }

    private int nextFrame(int at) {
        return at + 8 + (file.getInt(at) + 7) / 8 * 8;
    }

    private int varintEnd(int from) {
        int at = from;
        while (file.get(at) < 0) {
            at++;
        }
        return at + 1;
    }

    /** Each record begins with its CRC (4), its length (2) and its type (1). */
    private void manifest() {
        for (int at = 0; at < size; at += 7 + file.getChar(at + 4)) {
            flipInEachByte(at, 4);
            flipEachBit(at + 4, 3);
            flipInField(at + 7, file.getChar(at + 4));
            truncate(at);
            truncate(at + 1 + random.nextInt(6));
            truncate(at + 7 + random.nextInt(file.getChar(at + 4)));
        }
    }

    /**
     * A table ends with its filter, index and properties, and with a footer that locates them. Each of these blocks has
     * a checksum of four bytes, which covers its lengths.
     */
    private void table() {
        flipInEachByte(size - TABLE_FOOTER_BYTES, 12);
        flipInEachByte(size - 12, 12);
        for (int at = Math.max(0, size - TABLE_METADATA_BYTES); at < size; at += 4) {
            flipInField(at, 1);
        }
    }

    /** Each block of H2's file ends with a checksum, which covers the headers of MVStore. */
    private void blocks() {
        for (int at = 0; at < size; at += PAGE) {
            flipInField(at, 64);
            flipInField(at + PAGE - 4, 4);
            truncate(at);
        }
    }

    /** A page of bbolt has a header, the positions and lengths of its elements, and a checksum at its end. */
    private void pages() {
        for (int at = 0; at + PAGE <= size; at += PAGE) {
            truncate(at);
            if (at < 2 * PAGE) {
                flipInEachByte(at, 96);
                flipInEachByte(at + PAGE - 8, 8);
            } else if (file.getLong(at) == at / PAGE) {
                flipInField(at, 8);
                flipInEachByte(at + 8, 8);
                for (int field = 0; field < 4 * file.getChar(at + 10); field++) {
                    flipInField(at + 16 + 4 * field, random.nextBoolean() ? 1 : 4);
                }
                int end = at + PAGE * (1 + file.getInt(at + 12));
                flipInField(end - 8, 4);
                flipInField(end - 4, 4);
            }
        }
        flipInField(size - 32, 32); // the SHA-256 of a snapshot
    }

    private void flipEachBit(int at, int length) {
        for (long bit = 8L * at; bit < 8L * (at + length); bit++) {
            flip(bit);
        }
    }

    private void flipInEachByte(int at, int length) {
        for (int i = at; i < at + length; i++) {
            flipInField(i, 1);
        }
    }

    private void flipInField(int at, int length) {
        flip(8L * at + random.nextInt(8 * length));
    }

    private void flip(long bit) {
        if (bit >= 0 && bit < 8L * size) {
            damages.add(new Damage(name, Kind.FLIP, bit));
        }
    }

    private void truncate(int length) {
        if (length >= 0 && length < size) {
            damages.add(new Damage(name, Kind.TRUNCATION, length));
        }
    }
}
