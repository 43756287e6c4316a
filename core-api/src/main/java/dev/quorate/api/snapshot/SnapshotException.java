/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.snapshot;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Thrown if a snapshot file is malformed, or if a store cannot be written as a snapshot. */
@API(status = API.Status.STABLE)
public final class SnapshotException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the problem and its position
     * @param cause underlying exception, or null
     */
    public SnapshotException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
