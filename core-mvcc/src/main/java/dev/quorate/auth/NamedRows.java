/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Rows of users and roles, whose key is the name.
 *
 * <p>A name that is too long for a key is refused before its proposal, but the log of an earlier release may contain
 * one. All members must still apply that entry alike, on every engine. Its row therefore gets a short key, with a hash
 * of the name; the value has the whole name. A row that the earlier release stored under the long key is removed.
 */
final class NamedRows {
    /** No valid UTF-8 begins with this byte, so no other name has such a key. */
    private static final Bytes HASHED = Bytes.wrap(new byte[] {(byte) 0xff});

    private NamedRows() {}

    static void put(WriteBatch batch, Bucket bucket, Bytes name, Bytes value) {
        if (name.length() > Buckets.KEY_BYTES_MAX) {
            batch.delete(bucket, name);
            batch.put(bucket, shortKey(name), value);
        } else {
            batch.put(bucket, name, value);
        }
    }

    static void delete(WriteBatch batch, Bucket bucket, Bytes name) {
        batch.delete(bucket, name);
        if (name.length() > Buckets.KEY_BYTES_MAX) {
            batch.delete(bucket, shortKey(name));
        }
    }

    private static Bytes shortKey(Bytes name) {
        try {
            return HASHED.concat(Bytes.wrap(MessageDigest.getInstance("SHA-256").digest(name.toArray())));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }
}
