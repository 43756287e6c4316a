/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import org.apiguardian.api.API;

/** Expected failure of a request. It has no stack trace, because it is part of the API. */
@API(status = API.Status.INTERNAL)
public final class KeyException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final KeyError error;
    private final String reason;
    private final long index;

    KeyException(KeyError error, String reason, long index) {
        super(error.message() + " (" + reason + ")", null, false, false);
        this.error = error;
        this.reason = reason;
        this.index = index;
    }

    /** Returns the kind of the error. */
    public KeyError error() {
        return error;
    }

    /**
     * Returns the path or the comparison that caused the error.
     *
     * @return the text; empty for the root
     */
    public String reason() {
        return reason;
    }

    /**
     * Returns the revision at which the request failed.
     *
     * @return the revision of the store
     */
    public long index() {
        return index;
    }
}
