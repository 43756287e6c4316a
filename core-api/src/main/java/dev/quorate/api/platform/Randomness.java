/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import org.apiguardian.api.API;

/**
 * Source of random numbers.
 *
 * @deprecated no type of the API accepts it; use {@link java.util.random.RandomGenerator}
 */
@Deprecated
@API(status = API.Status.DEPRECATED)
public interface Randomness {
    /** Returns 64 random bits. */
    long nextLong();
}
