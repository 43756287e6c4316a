/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.fasterxml.jackson.core.JsonProcessingException;
import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.util.regex.Pattern;

/** Thrown for a request that is not the expected JSON. The client gets the message. */
final class JsonException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Remarks of Jackson for programmers: the location in a redacted source, and the names of its settings. */
    private static final Pattern REMARKS = Pattern.compile(
            "(?s) \\((?:(?:for \\w+ starting|start marker) at \\[Source|not recognized as|consider enabling).*"
                    + "| \\(internal state: \\d+\\)|: enable `.*|, from `[^`]*`");

    JsonException(String message) {
        super(message, null, false, false);
    }

    /** Returns the error for a text that is not JSON. */
    static JsonException syntax(String problem) {
        return new JsonException("invalid JSON: " + problem);
    }

    /** Returns the error for a failure of the parser, which reads only from memory. */
    static JsonException syntax(IOException failure) {
        return syntax(failure instanceof JsonProcessingException known ? problemOf(known) : FailureText.of(failure));
    }

    private static String problemOf(JsonProcessingException failure) {
        return REMARKS.matcher(failure.getOriginalMessage()).replaceFirst("");
    }
}
