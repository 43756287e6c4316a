/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import org.apiguardian.api.API;

/**
 * Thrown when a read fails because the contents of the store are being replaced by a snapshot. The read had no effect
 * and can be retried after {@link MvccStore#whenReadable}.
 */
@API(status = API.Status.INTERNAL)
public final class StoreReplacedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    StoreReplacedException() {
        super("the store is being replaced by a snapshot", null, false, false);
    }
}
