/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import org.apiguardian.api.API;

/**
 * A {@link Hold} was lost before it was closed or changed, so another holder may have worked at the same time. A
 * {@linkplain Quorate#fencedBy fenced write} throws this also if its hold is closed.
 */
@API(status = API.Status.STABLE)
public final class HoldLostException extends QuorateException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. */
    public HoldLostException(String message) {
        super(message, null);
    }
}
