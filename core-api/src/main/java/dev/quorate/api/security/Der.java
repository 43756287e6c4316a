/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import org.apiguardian.api.API;

/** Splits DER, the encoding of certificates and keys, into its elements. Each is a tag, a length and a content. */
@API(status = API.Status.INTERNAL)
public final class Der {
    private Der() {}

    /**
     * Consumes an element and returns its content, without a copy.
     *
     * @throws BufferUnderflowException if the element is incomplete
     */
    public static ByteBuffer next(ByteBuffer elements) {
        elements.get(); // the tag
        long length = elements.get();
        if (length < 0) {
            long octets = length & 0x7F;
            length = 0;
            for (long i = 0; i < octets && length <= Integer.MAX_VALUE; i++) {
                length = (length << 8) | (elements.get() & 0xFF);
            }
        }
        if (length > elements.remaining()) {
            throw new BufferUnderflowException();
        }
        ByteBuffer content = elements.slice(elements.position(), (int) length);
        elements.position(elements.position() + content.remaining());
        return content;
    }
}
