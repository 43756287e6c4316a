/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * The part of the v2 API's stored form that a migration writes too. The package {@code dev.quorate.keys.v2} describes
 * the whole.
 *
 * <p>Each directory that expires has a marker. A node without a TTL of its own is attached to the lease of the closest
 * directory with one. The upper 16 bits of a lease's ID are its type.
 */
@API(status = API.Status.INTERNAL)
public final class V2Layout {
    public static final String METADATA = "_v2";
    public static final int TYPE_SHIFT = 48;
    public static final long DIRECTORY_LEASE = 0x7664;

    /** Type of the lease of a migrated file. Unlike that of other files, its ID does not contain its expiry. */
    public static final long MIGRATED_FILE_LEASE = 0x766d;

    /** No client asks for this TTL, so the first renewal grants a lease of the right length. */
    private static final long UNKNOWN_SECONDS = 999_999_999_999_999_999L;

    private V2Layout() {}

    /** Returns the key of a directory's marker. The path ends with a slash. */
    public static Bytes marker(Bytes directory) {
        return Bytes.utf8(METADATA).concat(directory);
    }

    /** Returns the value of the marker of a migrated directory that has a TTL of its own. */
    public static Bytes migratedTtl(long expiryMillis) {
        return Bytes.utf8(UNKNOWN_SECONDS + " " + expiryMillis);
    }

    /** Returns the ID of a lease for a migrated node. The number has at most 48 bits. */
    public static long migratedLease(boolean directory, long number) {
        return (directory ? DIRECTORY_LEASE : MIGRATED_FILE_LEASE) << TYPE_SHIFT | number;
    }
}
