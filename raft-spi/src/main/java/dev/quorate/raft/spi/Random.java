/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * Source of randomness. Randomizes election timeouts, so that members rarely campaign at the same time.
 *
 * <p>Implemented by the server, and with a fixed seed by tests. Called by the Raft mailbox, by one thread at a time.
 * Must not block.
 */
@API(status = API.Status.INTERNAL)
@FunctionalInterface
public interface Random {
    /**
     * Returns the next random number.
     *
     * @param bound upper bound, exclusive; greater than 0
     * @return 0 or more
     */
    int nextInt(int bound);
}
