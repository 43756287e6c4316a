/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.util.function.Consumer;

/** Reads entries from JSON: objects and arrays of objects, in any layout. Keeps only one entry in memory. */
final class JsonReader {
    private final EntryText text;
    private final JsonParser parser;
    private boolean quoted;
    private boolean escaped;

    private JsonReader(EntryText text, JsonParser parser) {
        this.text = text;
        this.parser = parser;
        text.require(this::checkLineEnd);
    }

    /** The parser accepts control characters in strings, and would take a line end for one. */
    private String checkLineEnd(char next) {
        quoted ^= next == '"' && !escaped;
        escaped = quoted && !escaped && next == '\\';
        return quoted && next == '\n'
                ? "malformed JSON: a quote is not closed; in a string, write a line end as \\n"
                : "";
    }

    /**
     * Reads all entries.
     *
     * @throws InputException if the input is malformed or has another structure
     */
    static void read(EntryText text, Consumer<Entry> consumer) throws IOException {
        JsonFactory factory = JsonFactory.builder()
                .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS) // scripts that use printf do not escape tabs
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxStringLength(Integer.MAX_VALUE) // the text has the limit
                        .build())
                .build();
        try (JsonParser parser = factory.createParser(text)) {
            JsonReader reader = new JsonReader(text, parser);
            try {
                reader.entries(consumer);
            } catch (JsonProcessingException e) {
                throw new InputException(parser.currentLocation().getLineNr(), reader.describe(e));
            }
        }
    }

    private String describe(JsonProcessingException e) {
        String problem = e.getOriginalMessage();
        if (problem.startsWith("Unexpected end-of-input")) {
            return "the input ends inside a string, an object or an array: it is cut short, or a quote is missing";
        }
        String advice =
                parser.currentToken() == null || parser.getParsingContext().inRoot()
                        ? "; for YAML, use --format=yaml"
                        : "";
        // Drops the advice of Jackson to programmers.
        return "malformed JSON: " + problem.replaceFirst("(?s)(: enable | \\(not recognized| \\(for ).*", "") + advice;
    }

    private void entries(Consumer<Entry> consumer) throws IOException {
        for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
            if (token == JsonToken.START_ARRAY) {
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    consumer.accept(object());
                }
            } else {
                consumer.accept(object());
            }
        }
    }

    private Entry object() throws IOException {
        if (parser.currentToken() != JsonToken.START_OBJECT) {
            throw new InputException(line(), "expected an object such as {\"key\":\"a\",\"value\":\"1\"}");
        }
        Entry entry = text.startEntry(line());
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String name = parser.currentName();
            entry.checkName(line(), name);
            if (parser.nextToken() != JsonToken.VALUE_STRING) {
                throw new InputException(line(), "the field \"" + name + "\" must be a string in quotes");
            }
            entry.set(line(), name, parser.getText(), false);
        }
        return entry;
    }

    private long line() {
        return parser.currentTokenLocation().getLineNr();
    }
}
