/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.member;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.migrate.store.V2Store;
import java.io.IOException;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Reads a v2 store from its JSON.
 *
 * <pre>{@code
 * {"Root": {"Path": "/", "CreatedIndex": 0, "ModifiedIndex": 0, "ExpireTime": "0001-01-01T00:00:00Z", "Value": "",
 *           "Children": {"1": {…}}},
 *  "WatcherHub": {…}, "CurrentIndex": 357, "Stats": {…}, "CurrentVersion": 2}
 * }</pre>
 *
 * <p>The children of a node are the last of its fields, and those of a file are null. The parser keeps its own stack,
 * because directories may be nested deeply. Source: etcd v3.4.45, {@code etcdserver/api/v2store/store.go}.
 */
final class StoreJson {
    static final JsonFactory JSON = new JsonFactoryBuilder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .build())
            .build();

    private static final String NEVER = "0001-01-01T00:00:00Z";
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final V2Store store = new V2Store();
    private final JsonParser parser;

    private StoreJson(JsonParser parser) {
        this.parser = parser;
    }

    /** Fields of a node that were read so far. */
    private static final class Fields {
        final @Nullable V2Node parent; // null for the root
        final String name;
        long created;
        long modified;
        long expiryNanos;
        Bytes value = Bytes.EMPTY;

        @Nullable
        V2Node directory; // set while its children are read

        Fields(@Nullable V2Node parent, String name) {
            this.parent = parent;
            this.name = name;
        }

        V2Node.State state(boolean isDirectory) {
            return new V2Node.State(created, modified, expiryNanos, value, isDirectory);
        }
    }

    /**
     * Reads a store.
     *
     * @throws JsonParseException with the byte offset if the JSON is malformed
     */
    static V2Store read(Bytes json) throws IOException {
        try (JsonParser parser = JSON.createParser(json.sharedArray(), json.sharedOffset(), json.length())) {
            return new StoreJson(parser).read();
        }
    }

    private V2Store read() throws IOException {
        expect(JsonToken.START_OBJECT);
        boolean hasRoot = false;
        boolean hasIndex = false;
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String field = parser.currentName();
            JsonToken value = parser.nextToken();
            if (field.equals("Root") && value == JsonToken.START_OBJECT) {
                readRoot();
                hasRoot = true;
            } else if (field.equals("CurrentIndex")) {
                store.advance(unsigned());
                hasIndex = true;
            } else {
                parser.skipChildren();
            }
        }
        if (!hasRoot || !hasIndex) {
            throw problem("the store has no root or no index");
        }
        return store;
    }

    private void readRoot() throws IOException {
        Deque<Fields> open = new ArrayDeque<>();
        open.push(new Fields(null, ""));
        while (!open.isEmpty()) {
            Fields node = open.element();
            JsonToken token = parser.nextToken();
            if (token == JsonToken.END_OBJECT) {
                if (node.directory == null) { // the end of a file, or of a directory whose children were read before
                    open.pop();
                } else {
                    node.directory = null;
                }
                continue;
            }
            if (token != JsonToken.FIELD_NAME) {
                throw problem("a field is expected");
            }
            String name = parser.currentName();
            JsonToken value = parser.nextToken();
            V2Node directory = node.directory;
            if (directory != null) {
                if (value != JsonToken.START_OBJECT) {
                    throw problem("a node is expected");
                }
                open.push(new Fields(directory, ByteText.encode(name)));
            } else if (name.equals("Children")) {
                readChildren(node, value);
            } else {
                readField(node, name);
            }
        }
    }

    /** Adds a node to the store, since all its other fields are known. */
    private void readChildren(Fields node, JsonToken value) throws IOException {
        V2Node parent = node.parent;
        if (value == JsonToken.START_OBJECT) {
            node.directory = parent == null ? store.root() : store.restore(parent, node.name, node.state(true));
        } else if (value == JsonToken.VALUE_NULL && parent != null) {
            store.restore(parent, node.name, node.state(false));
        } else {
            throw problem("invalid children");
        }
    }

    private void readField(Fields node, String name) throws IOException {
        switch (name) {
            case "CreatedIndex" -> node.created = unsigned();
            case "ModifiedIndex" -> node.modified = unsigned();
            case "ExpireTime" -> node.expiryNanos = expiryNanos(parser.getText());
            case "Value" -> node.value = Bytes.utf8(parser.getText());
            default -> parser.skipChildren();
        }
    }

    private long expiryNanos(String text) throws IOException {
        if (text.equals(NEVER)) {
            return 0;
        }
        try {
            Instant time = OffsetDateTime.parse(text).toInstant();
            return Math.addExact(Math.multiplyExact(time.getEpochSecond(), NANOS_PER_SECOND), time.getNano());
        } catch (DateTimeException | ArithmeticException e) {
            throw problem("invalid time \"" + text + "\"");
        }
    }

    private long unsigned() throws IOException {
        if (parser.currentToken() != JsonToken.VALUE_NUMBER_INT) {
            throw problem("a number is expected");
        }
        BigInteger number = parser.getBigIntegerValue();
        if (number.signum() < 0 || number.bitLength() > Long.SIZE) {
            throw problem("invalid number " + number);
        }
        return number.longValue();
    }

    private void expect(JsonToken token) throws IOException {
        if (parser.nextToken() != token) {
            throw problem(token + " is expected");
        }
    }

    private JsonParseException problem(String text) {
        return new JsonParseException(parser, text);
    }
}
