/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import org.apiguardian.api.API;

/**
 * Named, ordered set of rows in a {@link StorageEngine}.
 *
 * @param name name in snapshots and hashes
 * @param number unique number from 0 to 255, which must never be reused; engines may store it as a prefix of each key
 */
@API(status = API.Status.STABLE)
public record Bucket(String name, int number) {
    /**
     * Checks the number.
     *
     * @throws IllegalArgumentException if it is out of bounds
     */
    public Bucket {
        if (number < 0 || number > 255) {
            throw new IllegalArgumentException("bucket " + name + " has number " + number + ", not 0 to 255");
        }
    }
}
