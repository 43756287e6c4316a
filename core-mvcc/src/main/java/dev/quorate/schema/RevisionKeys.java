/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.apiguardian.api.API;

/**
 * Keys of bucket {@code key}: encoded revisions. Their byte order is the order of the revisions.
 *
 * <pre>
 * 0        8   9        17   18
 * +--------+---+--------+----+
 * | main   | _ | sub    | t  |   numbers are big-endian; only keys of tombstones have the t
 * +--------+---+--------+----+
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class RevisionKeys {
    /** Length of a key in bytes. */
    public static final int LENGTH = 17;

    /** Length of the key of a tombstone in bytes. */
    public static final int TOMBSTONE_LENGTH = 18;

    private static final byte SEPARATOR = '_';
    private static final byte TOMBSTONE = 't';
    private static final int SUB = 9;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private RevisionKeys() {}

    /**
     * Encodes a revision.
     *
     * @return the key
     */
    public static Bytes of(long main, long sub) {
        byte[] key = new byte[LENGTH];
        write(key, 0, main, sub);
        return Bytes.wrap(key);
    }

    /**
     * Encodes the revision of a tombstone.
     *
     * @return the key
     */
    public static Bytes ofTombstone(long main, long sub) {
        byte[] key = new byte[TOMBSTONE_LENGTH];
        write(key, 0, main, sub);
        key[LENGTH] = TOMBSTONE;
        return Bytes.wrap(key);
    }

    /**
     * Writes a key of {@value #LENGTH} bytes into an array.
     *
     * @param offset offset of the first byte
     * @param main main revision
     * @param sub sub revision
     */
    public static void write(byte[] into, int offset, long main, long sub) {
        LONG.set(into, offset, main);
        into[offset + Long.BYTES] = SEPARATOR;
        LONG.set(into, offset + SUB, sub);
    }

    /**
     * Returns the main revision of a key.
     *
     * @throws IllegalArgumentException if the length is neither {@value #LENGTH} nor {@value #TOMBSTONE_LENGTH}
     */
    public static long main(Bytes key) {
        check(key);
        return (long) LONG.get(key.sharedArray(), key.sharedOffset());
    }

    /**
     * Returns the sub revision of a key.
     *
     * @throws IllegalArgumentException if the length is neither {@value #LENGTH} nor {@value #TOMBSTONE_LENGTH}
     */
    public static long sub(Bytes key) {
        check(key);
        return (long) LONG.get(key.sharedArray(), key.sharedOffset() + SUB);
    }

    /** Returns whether a key belongs to a tombstone. */
    public static boolean isTombstone(Bytes key) {
        return key.length() == TOMBSTONE_LENGTH && key.at(LENGTH) == TOMBSTONE;
    }

    private static void check(Bytes key) {
        if (key.length() != LENGTH && key.length() != TOMBSTONE_LENGTH) {
            throw new IllegalArgumentException("invalid length " + key.length() + " of revision key " + key);
        }
    }
}
