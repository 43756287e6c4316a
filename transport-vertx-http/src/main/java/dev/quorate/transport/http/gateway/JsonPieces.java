/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;

/**
 * Converts a protobuf message to JSON while it arrives in pieces that may end anywhere. The message must have only
 * numbers and fields with a length, as all responses of this server do. Not thread-safe.
 */
final class JsonPieces {
    /** Longer messages and bytes are converted in parts. A multiple of three, for base64. */
    private static final int STEP_BYTES = 3 << 10;

    /** A message that has begun, and the position at which it ends. */
    private record Open(JsonMessage json, long end) {}

    private final JsonText text;
    private final Deque<Open> open = new ArrayDeque<>();
    private Bytes input = Bytes.EMPTY;
    private long position; // of the input in the message
    private long base64Remaining;
    private int cursor; // in the input, while a field is examined

    JsonPieces(Descriptor type, long lengthBytes, JsonText text) {
        this.text = text;
        open.push(new Open(new JsonMessage(type, text), lengthBytes));
    }

    /** Adds the next piece. */
    void add(Bytes piece) {
        input = input.isEmpty() ? piece : input.concat(piece);
    }

    /** Returns whether the closing bracket is written. */
    boolean hasEnded() {
        return open.isEmpty();
    }

    /** Converts a few bytes. Returns false if the message has ended or another piece is needed. */
    boolean step() {
        if (base64Remaining > 0) {
            return continueBase64();
        }
        Open current = open.peek();
        if (current == null) {
            return false;
        }
        if (position == current.end()) {
            open.pop().json().end();
            return true;
        }
        return field(current.json());
    }

    private boolean field(JsonMessage message) {
        cursor = 0;
        long tag = varint();
        long number = varint();
        if (cursor > input.length()) {
            return false;
        }
        long length = (tag & 7) == 2 ? number : 0;
        if (length > STEP_BYTES && beginLong(message, (int) (tag >>> 3), length)) {
            return true;
        }
        if (cursor + length > input.length()) {
            return false;
        }
        ProtoReader field = new ProtoReader(take(cursor + (int) length));
        field.next();
        message.writeField(field);
        return true;
    }

    /** Opens a long message or long bytes. Returns false for a string, which is converted as a whole. */
    private boolean beginLong(JsonMessage message, int number, long length) {
        FieldDescriptor field = Objects.requireNonNull(message.type().findFieldByNumber(number));
        if (field.getType() == FieldDescriptor.Type.STRING) {
            return false;
        }
        take(cursor);
        message.begin(field);
        if (field.getType() == FieldDescriptor.Type.MESSAGE) {
            open.push(new Open(new JsonMessage(field.getMessageType(), text), position + length));
        } else {
            text.raw("\"");
            base64Remaining = length;
        }
        return true;
    }

    private boolean continueBase64() {
        int available = Math.min(STEP_BYTES, input.length());
        int count = base64Remaining <= available ? (int) base64Remaining : available / 3 * 3;
        text.base64Part(take(count));
        base64Remaining -= count;
        if (base64Remaining == 0) {
            text.raw("\"");
        }
        return count > 0;
    }

    /** Reads a number at the cursor. Moves the cursor beyond the input if the number is incomplete. */
    private long varint() {
        long value = 0;
        for (int shift = 0; cursor++ < input.length(); shift += 7) {
            byte part = input.at(cursor - 1);
            value |= (part & 0x7fL) << shift;
            if (part >= 0) {
                break;
            }
        }
        return value;
    }

    private Bytes take(int count) {
        Bytes taken = input.slice(0, count);
        input = input.slice(count, input.length());
        position += count;
        return taken;
    }
}
