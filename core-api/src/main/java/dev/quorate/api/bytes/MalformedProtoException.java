/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import org.apiguardian.api.API;

/** Thrown by decoders if bytes are not a valid protobuf message. */
@API(status = API.Status.STABLE)
public final class MalformedProtoException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the problem, with the values involved
     */
    public MalformedProtoException(String message) {
        super(message);
    }
}
