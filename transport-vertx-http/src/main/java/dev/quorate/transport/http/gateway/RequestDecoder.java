/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import java.math.BigInteger;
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
 * <p>Source: protobuf-go v1.36.11, {@code encoding/protojson/decode.go}.
 */
final class RequestDecoder {
    /** etcd accepts 10,000, but refuses transactions with more than a few operations afterwards. */
    private static final int DEPTH_MAX = 1000;

    private static final int LONG_BITS = 64;
    private static final int INT_BITS = 32;

    private static final Map<Descriptor, Map<String, FieldDescriptor>> FIELDS = new ConcurrentHashMap<>();

    private final JsonReader json;
    private final ProtoWriter message;

    private RequestDecoder(Bytes text) {
        json = new JsonReader(text);
        message = new ProtoWriter(text.length());
    }

    /**
     * Converts a value.
     *
     * @param type type of the message
     * @param text value with valid syntax
     * @return the encoded message
     * @throws JsonException if the value does not fit the type
     */
    static Bytes decode(Descriptor type, Bytes text) {
        RequestDecoder decoder = new RequestDecoder(text);
        decoder.message(type, 1);
        return decoder.message.toBytes();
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

    private void message(Descriptor type, int depth) {
        if (depth > DEPTH_MAX) {
            throw new JsonException("proto: exceeded max recursion depth");
        }
        expect('{');
        Set<FieldDescriptor> seen = new HashSet<>();
        Set<OneofDescriptor> chosen = new HashSet<>();
        while (!json.take('}')) {
            json.take(',');
            int start = json.next();
            FieldDescriptor field = fieldOf(type, json.string().toUtf8());
            json.take(':');
            if (field == null) {
                json.skip();
                continue;
            }
            if (!seen.add(field)) {
                throw json.error(start, "duplicate field " + json.tokenAt(start));
            }
            if (json.peek() == 'n') {
                json.word(); // JSON null selects the default value
                continue;
            }
            OneofDescriptor oneof = field.getContainingOneof();
            if (oneof != null && !chosen.add(oneof)) {
                throw json.error(
                        start,
                        "error parsing " + json.tokenAt(start) + ", oneof " + oneof.getFullName() + " is already set");
            }
            field(field, depth);
        }
    }

    private void expect(char bracket) {
        int start = json.next();
        if (!json.take(bracket)) {
            throw json.syntaxError(start, "unexpected token " + json.tokenAt(start));
        }
    }

    private void field(FieldDescriptor field, int depth) {
        if (!field.isRepeated()) {
            value(field, depth);
            return;
        }
        expect('[');
        while (!json.take(']')) {
            json.take(',');
            value(field, depth);
        }
    }

    private void value(FieldDescriptor field, int depth) {
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            int mark = message.begin(field.getNumber());
            message(field.getMessageType(), depth + 1);
            message.end(mark);
            return;
        }
        int start = json.next();
        if (!scalar(field)) {
            throw json.error(
                    start,
                    "invalid value for " + field.getType().name().toLowerCase(Locale.ROOT) + " field "
                            + field.getJsonName() + ": " + json.tokenAt(start));
        }
    }

    /** Writes a value; returns false if it does not fit the field. */
    private boolean scalar(FieldDescriptor field) {
        int number = field.getNumber();
        char first = json.peek();
        if (first == '"') {
            return string(field, json.string());
        } else if (first == '{' || first == '[') {
            return false;
        }
        String word = json.word();
        switch (field.getType()) {
            case BOOL -> {
                boolean known = word.equals("true") || word.equals("false");
                if (known) {
                    message.varintAlways(number, word.equals("true") ? 1 : 0);
                }
                return known;
            }
            case STRING, BYTES -> {
                return false;
            }
            default -> {
                return number(field, word);
            }
        }
    }

    private boolean string(FieldDescriptor field, Bytes text) {
        switch (field.getType()) {
            case STRING -> message.bytesAlways(field.getNumber(), text);
            case BYTES -> {
                byte[] content = base64(text);
                if (content == null) {
                    return false;
                }
                message.bytesAlways(field.getNumber(), content, 0, content.length);
            }
            case ENUM -> {
                EnumValueDescriptor value = field.getEnumType().findValueByName(text.toUtf8());
                if (value != null) {
                    message.varintAlways(field.getNumber(), value.getNumber());
                }
            }
            case BOOL -> {
                return false;
            }
            default -> {
                return number(field, text.toUtf8());
            }
        }
        return true;
    }

    private static byte @Nullable [] base64(Bytes text) {
        byte[] encoded = text.toArray();
        boolean ofUrls = false;
        boolean lines = false;
        for (byte part : encoded) {
            ofUrls |= part == '-' || part == '_';
            lines |= part == '\n' || part == '\r';
        }
        if (lines) { // ignored by Go
            encoded = text.toUtf8().replaceAll("[\r\n]", "").getBytes(StandardCharsets.UTF_8);
        }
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
