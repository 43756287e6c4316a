/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import java.io.IOException;

/** Thrown when a discovery service cannot be reached or cannot answer now. */
final class UnavailableException extends IOException {
    private static final long serialVersionUID = 1L;

    UnavailableException(Throwable cause) {
        super(cause.toString(), cause);
    }

    UnavailableException(String message, Throwable cause) {
        super(message, cause);
    }

    UnavailableException(String message) {
        super(message);
    }
}
