/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import java.io.IOException;
import java.io.Serial;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Cause of a failure that proves a local file corrupt. A missing or truncated file, a permission error, a full disk and
 * an unknown format never have this cause.
 */
@API(status = API.Status.STABLE)
public final class ChecksumException extends IOException {
    @Serial
    private static final long serialVersionUID = 1;

    private static final int CAUSES_MAX = 32; // a chain of causes may be a cycle

    /** Creates the exception. The cause is that of a library, or null. */
    public ChecksumException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns whether a failure is such an exception, or has one among its causes. */
    public static boolean isIn(Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++, cause = cause.getCause()) {
            if (cause instanceof ChecksumException) {
                return true;
            }
        }
        return false;
    }
}
