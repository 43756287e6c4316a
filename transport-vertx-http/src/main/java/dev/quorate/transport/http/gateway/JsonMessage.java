/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.quorate.api.bytes.ProtoReader;
import org.jspecify.annotations.Nullable;

/**
 * Converts a protobuf message to a JSON object, field by field, so that a long response never has to be in memory as
 * text. Uses the field names of the {@code .proto} file and omits zero values, as etcd does.
 *
 * <p>The elements of a repeated field must follow each other, which is the case in messages that this server encodes.
 *
 * <p>Source: protobuf-go v1.36.11, {@code encoding/protojson/encode.go}. Not thread-safe.
 */
final class JsonMessage {
    private final Descriptor type;
    private final JsonText text;
    private @Nullable FieldDescriptor openArray;
    private boolean empty = true;

    /**
     * Creates a converter and writes the opening bracket.
     *
     * @param text receives the JSON
     */
    JsonMessage(Descriptor type, JsonText text) {
        this.type = type;
        this.text = text;
        text.raw("{");
    }

    /** Converts the whole message. */
    static void write(Descriptor type, ProtoReader fields, JsonText text) {
        JsonMessage message = new JsonMessage(type, text);
        while (fields.next()) {
            message.writeField(fields);
        }
        message.end();
    }

    Descriptor type() {
        return type;
    }

    /** Writes the closing bracket. */
    void end() {
        closeArray();
        text.raw("}");
    }

    /** Writes the field at which a reader stands. */
    void writeField(ProtoReader fields) {
        FieldDescriptor field = type.findFieldByNumber(fields.field());
        if (field == null) {
            fields.skip();
        } else if (field.isRepeated()) {
            element(field, fields);
        } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            name(field);
            write(field.getMessageType(), fields.message(), text);
        } else {
            scalar(field, fields);
        }
    }

    private void closeArray() {
        if (openArray != null) {
            openArray = null;
            text.raw("]");
        }
    }

    private void name(FieldDescriptor field) {
        closeArray();
        text.raw(empty ? "\"" : ",\"").raw(field.getName()).raw("\":");
        empty = false;
    }

    /** Writes what precedes a value of a field. */
    void begin(FieldDescriptor field) {
        if (!field.isRepeated()) {
            name(field);
        } else if (field.equals(openArray)) {
            text.raw(",");
        } else {
            name(field);
            text.raw("[");
            openArray = field;
        }
    }

    private void element(FieldDescriptor field, ProtoReader fields) {
        begin(field);
        switch (field.getType()) {
            case MESSAGE -> write(field.getMessageType(), fields.message(), text);
            case STRING -> text.string(fields.bytes());
            case BYTES -> text.base64(fields.bytes());
            default -> throw new IllegalStateException("no response of etcd has repeated numbers: " + field);
        }
    }

    private void scalar(FieldDescriptor field, ProtoReader fields) {
        if (fields.isBytes()) {
            var content = fields.bytes();
            if (!content.isEmpty()) {
                name(field);
                if (field.getType() == FieldDescriptor.Type.STRING) {
                    text.string(content);
                } else {
                    text.base64(content);
                }
            }
            return;
        }
        long value = fields.varint();
        if (value != 0) {
            name(field);
            text.raw(textOf(field, value));
        }
    }

    private static String textOf(FieldDescriptor field, long value) {
        return switch (field.getType()) {
            case BOOL -> "true";
            case UINT64 -> '"' + Long.toUnsignedString(value) + '"';
            case INT64 -> "\"" + value + '"';
            case UINT32 -> Integer.toUnsignedString((int) value);
            case INT32 -> Integer.toString((int) value);
            case ENUM -> {
                EnumValueDescriptor known = field.getEnumType().findValueByNumber((int) value);
                yield known == null ? Integer.toString((int) value) : '"' + known.getName() + '"';
            }
            default -> throw new IllegalStateException("no message of etcd has a field of type " + field.getType());
        };
    }
}
