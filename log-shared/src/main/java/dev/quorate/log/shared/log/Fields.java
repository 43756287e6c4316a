/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import org.apiguardian.api.API;

/** Reads a protobuf message that has all of its fields, in their order. Anything else is malformed. */
@API(status = API.Status.INTERNAL)
public final class Fields {
    private static final int BYTES_TAG = (2 << 3) | 2;

    private final Bytes message;
    private final ProtoReader reader;

    public Fields(Bytes message) {
        this.message = message;
        reader = new ProtoReader(message);
    }

    /** Begins such a message. Numbers have the field number 1, and bytes 2. */
    public static ProtoWriter of(long... numbers) {
        return add(new ProtoWriter(), numbers);
    }

    public static ProtoWriter add(ProtoWriter message, long... numbers) {
        for (long number : numbers) {
            message.varintAlways(1, number);
        }
        return message;
    }

    /** Puts a message and its length before a stream. */
    public static InputStream prefix(Bytes message, InputStream rest) {
        byte[] head = ByteBuffer.allocate(Integer.BYTES + message.length())
                .putInt(message.length())
                .put(message.toArray())
                .array();
        return new SequenceInputStream(new ByteArrayInputStream(head), rest);
    }

    public static Bytes readPrefix(InputStream content) throws IOException {
        return Bytes.wrap(content.readNBytes(new DataInputStream(content).readInt()));
    }

    public boolean hasMore() {
        return reader.remaining() > 0;
    }

    /** Reads the fields that format 2 nests before the next number of format 1. Returns none if a number is next. */
    public Fields extension() {
        boolean nested = hasMore() && message.at(message.length() - reader.remaining()) == BYTES_TAG;
        return new Fields(nested ? bytes() : Bytes.EMPTY);
    }

    public long number() {
        return next().varint();
    }

    public Bytes bytes() {
        return next().bytes();
    }

    private ProtoReader next() {
        if (!reader.next()) {
            throw new MalformedProtoException("a field is missing");
        }
        return reader;
    }
}
