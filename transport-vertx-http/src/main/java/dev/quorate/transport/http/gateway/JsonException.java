/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;

/** Thrown for a request that is not the expected JSON. The client gets the message. */
final class JsonException extends RuntimeException {
    private static final long serialVersionUID = 1;

    JsonException(String message) {
        super(message, null, false, false);
    }

    /** Returns the error for a text that is not JSON. */
    static JsonException syntax(String problem) {
        return new JsonException("invalid JSON: " + problem);
    }

    /** Returns the error for a failure of the parser, which reads only from memory. */
    static JsonException syntax(IOException failure) {
        return syntax(
                failure instanceof JsonProcessingException known ? known.getOriginalMessage() : failure.toString());
    }
}
