/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Object in the body of a request. Names are compared without case, and null counts as missing, as in Go. Immutable.
 *
 * @param fields objects, lists of texts, and texts by name
 */
record JsonTree(Map<String, Object> fields) {
    /** By default, a factory would keep the field names of all requests: thousands, of up to 50,000 characters each. */
    static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    private static final int DEPTH_MAX = 10;

    /** @throws IOException if the text is not a JSON object, or contains other values than objects, lists and texts */
    static JsonTree parse(Bytes text) throws IOException {
        try (JsonParser parser = JSON.createParser(text.sharedArray(), text.sharedOffset(), text.length())) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("not an object");
            }
            return object(parser, 0);
        }
    }

    private static JsonTree object(JsonParser parser, int depth) throws IOException {
        if (depth > DEPTH_MAX) {
            throw new IOException("too many nested objects");
        }
        Map<String, Object> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            Object value = value(parser, depth);
            if (value != null) {
                fields.put(name, value);
            }
        }
        return new JsonTree(fields);
    }

    private static @Nullable Object value(JsonParser parser, int depth) throws IOException {
        return switch (parser.nextToken()) {
            case VALUE_STRING -> parser.getText();
            case START_OBJECT -> object(parser, depth + 1);
            case START_ARRAY -> {
                List<String> texts = new ArrayList<>();
                while (parser.nextToken() == JsonToken.VALUE_STRING) {
                    texts.add(parser.getText());
                }
                if (parser.currentToken() != JsonToken.END_ARRAY) {
                    throw new IOException("unexpected value");
                }
                yield texts;
            }
            case VALUE_NULL -> null;
            case null, default -> throw new IOException("unexpected value");
        };
    }

    /** @throws IOException if the field has another type */
    JsonTree object(String name) throws IOException {
        return get(name, JsonTree.class, new JsonTree(Map.of()));
    }

    /** @throws IOException if the field has another type */
    String text(String name) throws IOException {
        return get(name, String.class, "");
    }

    /** @throws IOException if the field has another type */
    @SuppressWarnings("unchecked") // lists contain only texts
    List<String> texts(String name) throws IOException {
        return (List<String>) get(name, List.class, List.of());
    }

    private <T> T get(String name, Class<T> type, T missing) throws IOException {
        Object value = fields.getOrDefault(name, missing);
        if (!type.isInstance(value)) {
            throw new IOException("unexpected type of " + name);
        }
        return type.cast(value);
    }
}
