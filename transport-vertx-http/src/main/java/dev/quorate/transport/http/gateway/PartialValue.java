/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.async.ByteArrayFeeder;
import dev.quorate.api.bytes.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** JSON value that arrives in pieces. Collects its text, and finds its end. Not thread-safe. */
final class PartialValue {
    /** Memory of a parser and of each level of nesting, as the length of a text that takes as much. */
    private static final int PARSER_BYTES = 2 << 10;

    private static final int LEVEL_BYTES = 16;

    private final ByteArrayOutputStream text = new ByteArrayOutputStream();
    private final JsonParser parser;
    private int depthMax;
    private boolean complete;

    PartialValue() {
        try {
            parser = RequestDecoder.JSON.createNonBlockingByteArrayParser();
        } catch (IOException e) {
            throw JsonException.syntax(e);
        }
    }

    /**
     * Adds the next piece of the body, which is empty at its end.
     *
     * @return the bytes of the piece that follow the value
     * @throws JsonException if the value is invalid
     */
    Bytes append(Bytes piece) {
        ByteArrayFeeder feeder = (ByteArrayFeeder) parser.getNonBlockingInputFeeder();
        try {
            if (piece.isEmpty()) {
                feeder.endOfInput();
            } else {
                feeder.feedInput(piece.sharedArray(), piece.sharedOffset(), piece.sharedOffset() + piece.length());
            }
            complete = reachesEnd();
            if (!complete && piece.isEmpty()) {
                throw JsonException.syntax("the body ends inside a value");
            }
            int used = piece.length() - parser.releaseBuffered(OutputStream.nullOutputStream());
            text.write(piece.sharedArray(), piece.sharedOffset(), used);
            if (complete) {
                parser.close(); // recycles its buffers
            }
            return piece.slice(used, piece.length());
        } catch (IOException e) {
            throw JsonException.syntax(e);
        }
    }

    private boolean reachesEnd() throws IOException {
        JsonToken token = parser.nextToken();
        while (token != null && token != JsonToken.NOT_AVAILABLE) {
            if (parser.getParsingContext().inRoot()) {
                return true;
            }
            depthMax = Math.max(depthMax, parser.getParsingContext().getNestingDepth());
            token = parser.nextToken();
        }
        return false;
    }

    boolean isComplete() {
        return complete;
    }

    int length() {
        return text.size();
    }

    /** Returns the memory that the value needs. */
    long budgetBytes() {
        return RequestBudget.COPIES * ((long) LEVEL_BYTES * depthMax + PARSER_BYTES + text.size());
    }

    Bytes text() {
        return Bytes.wrap(text.toByteArray());
    }
}
