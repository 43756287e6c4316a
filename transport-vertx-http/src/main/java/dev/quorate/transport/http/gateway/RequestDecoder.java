/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts a JSON object to a protobuf message. Accepts fields by their names in the {@code .proto} file and in camel
 * case, enum values by name and number, 64-bit integers with and without quotes, and both alphabets of base64 with and
 * without padding. Ignores unknown fields and unknown names of enum values.
 *
 * <p>Rejects more than {@value #DEPTH_MAX} levels of nesting. The defaults of jackson-core also reject an unquoted
 * number of more than 1,000 digits, and a field name of more than 50,000 characters. For malformed JSON, the status and
 * the code are etcd's, but the text is jackson-core's.
 *
 * <p>Source: protobuf-go v1.36.11, {@code encoding/protojson/decode.go}.
 */
final class RequestDecoder {
    /** Allows 500 nested transactions. etcd accepts 10,000, but then refuses more than {@code --max-txn-ops}. */
    private static final int DEPTH_MAX = 1500;

    /** Parsers of requests. They share no table of field names, in which the names of clients would stay. */
    static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(DEPTH_MAX)
                    .maxStringLength(Integer.MAX_VALUE) // the length of the request is limited
                    .build())
            .build();

    private static final int SHOWN_CHARS_MAX = 200;
    private static final int LONG_BITS = 64;
    private static final int INT_BITS = 32;

    private static final Map<Descriptor, Map<String, FieldDescriptor>> FIELDS = new ConcurrentHashMap<>();

    private final JsonParser json;
    private final ProtoWriter message;

    private RequestDecoder(JsonParser json, int capacity) {
        this.json = json;
        this.message = new ProtoWriter(capacity);
    }

    /**
     * Converts the first value of a text.
     *
     * @return the encoded message
     * @throws JsonException if the value is invalid or does not fit the type
     */
    static Bytes decode(Descriptor type, Bytes text) {
        CharBuffer chars = utf8(text);
        try (JsonParser json = JSON.createParser(chars.array(), 0, chars.limit())) {
            RequestDecoder decoder = new RequestDecoder(json, text.length());
            json.nextToken();
            decoder.message(type);
            return decoder.message.toBytes();
        } catch (IOException e) {
            throw JsonException.syntax(e);
        }
    }

    /** Decodes strictly. The parsers of bytes accept overlong sequences and guess other encodings. */
    private static CharBuffer utf8(Bytes text) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(text.sharedArray(), text.sharedOffset(), text.length()));
        } catch (CharacterCodingException e) {
            throw JsonException.syntax("the text is not UTF-8");
        }
    }

    private static @Nullable FieldDescriptor fieldOf(Descriptor type, String name) {
        return FIELDS.computeIfAbsent(type, RequestDecoder::fieldsOf).get(name);
    }

    private static Map<String, FieldDescriptor> fieldsOf(Descriptor type) {
        Map<String, FieldDescriptor> fields = new HashMap<>();
        type.getFields().forEach(field -> fields.put(field.getName(), field));
        type.getFields().forEach(field -> fields.put(field.getJsonName(), field));
        return fields;
    }

    /** Reads the object that begins at the current token. */
    private void message(Descriptor type) throws IOException {
        expect(JsonToken.START_OBJECT);
        Set<FieldDescriptor> seen = new HashSet<>();
        Set<OneofDescriptor> chosen = new HashSet<>();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            JsonLocation start = json.currentTokenLocation();
            FieldDescriptor field = fieldOf(type, name);
            JsonToken first = json.nextToken();
            if (field == null) {
                json.skipChildren();
            } else if (!seen.add(field)) {
                throw error(start, "duplicate field \"" + name + "\"");
            } else if (first != JsonToken.VALUE_NULL) { // null selects the default value
                OneofDescriptor oneof = field.getContainingOneof();
                if (oneof != null && !chosen.add(oneof)) {
                    throw error(
                            start, "error parsing \"" + name + "\", oneof " + oneof.getFullName() + " is already set");
                }
                field(field);
            }
        }
    }

    private void expect(JsonToken bracket) throws IOException {
        if (!json.hasToken(bracket)) {
            throw new JsonException(
                    "proto: syntax error " + place(json.currentTokenLocation()) + ": unexpected token " + token());
        }
    }

    private void field(FieldDescriptor field) throws IOException {
        if (!field.isRepeated()) {
            value(field);
            return;
        }
        expect(JsonToken.START_ARRAY);
        while (json.nextToken() != JsonToken.END_ARRAY) {
            value(field);
        }
    }

    private void value(FieldDescriptor field) throws IOException {
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            int mark = message.begin(field.getNumber());
            message(field.getMessageType());
            message.end(mark);
        } else if (!scalar(field)) {
            throw error(
                    json.currentTokenLocation(),
                    "invalid value for " + field.getType().name().toLowerCase(Locale.ROOT) + " field "
                            + field.getJsonName() + ": " + token());
        }
    }

    /** Returns the error for a value that does not fit, with the text of protobuf-go. */
    private static JsonException error(JsonLocation start, String problem) {
        return new JsonException("proto: " + place(start) + ": " + problem);
    }

    private static String place(JsonLocation start) {
        return "(line " + start.getLineNr() + ":" + start.getColumnNr() + ")";
    }

    /** Returns the current token for an error message. */
    private String token() throws IOException {
        String text = String.valueOf(json.getText());
        String shown = text.length() > SHOWN_CHARS_MAX ? text.substring(0, SHOWN_CHARS_MAX) + "..." : text;
        return json.hasToken(JsonToken.VALUE_STRING) ? '"' + shown + '"' : shown;
    }

    /** Writes a value; returns false if it does not fit the field. */
    private boolean scalar(FieldDescriptor field) throws IOException {
        JsonToken token = json.currentToken();
        if (token == JsonToken.VALUE_STRING) {
            return string(field, json.getText());
        }
        return switch (field.getType()) {
            case BOOL -> {
                message.varintAlways(field.getNumber(), token == JsonToken.VALUE_TRUE ? 1 : 0);
                yield token.isBoolean();
            }
            case STRING, BYTES -> false;
            default -> token.isNumeric() && number(field, json.getText());
        };
    }

    private boolean string(FieldDescriptor field, String text) {
        switch (field.getType()) {
            case STRING -> {
                if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
                    throw JsonException.syntax("field " + field.getJsonName() + " has half of a surrogate pair");
                }
                message.stringAlways(field.getNumber(), text);
            }
            case BYTES -> {
                byte[] content = base64(text);
                if (content == null) {
                    return false;
                }
                message.bytesAlways(field.getNumber(), content, 0, content.length);
            }
            case ENUM -> {
                EnumValueDescriptor value = field.getEnumType().findValueByName(text);
                if (value != null) {
                    message.varintAlways(field.getNumber(), value.getNumber());
                }
            }
            case BOOL -> {
                return false;
            }
            default -> {
                return number(field, text);
            }
        }
        return true;
    }

    private static byte @Nullable [] base64(String text) {
        boolean ofUrls = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
        String encoded = text.replace("\r", "").replace("\n", ""); // ignored by Go
        try {
            return (ofUrls ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(encoded);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /** Writes an integer; returns false if the text is not an integer or is out of range. */
    private boolean number(FieldDescriptor field, String text) {
        BigInteger value = JsonIntegers.parse(text);
        if (value == null || !fits(field, value)) {
            return false;
        }
        message.varintAlways(field.getNumber(), value.longValue());
        return true;
    }

    private static int bitsOf(FieldDescriptor field) {
        return switch (field.getType()) {
            case INT64, UINT64 -> LONG_BITS;
            case INT32, UINT32, ENUM -> INT_BITS;
            default -> throw new IllegalStateException("no message of etcd has a field of type " + field.getType());
        };
    }

    private static boolean fits(FieldDescriptor field, BigInteger value) {
        boolean unsigned =
                field.getType() == FieldDescriptor.Type.UINT64 || field.getType() == FieldDescriptor.Type.UINT32;
        return unsigned ? value.signum() >= 0 && value.bitLength() <= bitsOf(field) : value.bitLength() < bitsOf(field);
    }
}
