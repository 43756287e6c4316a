/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import dev.quorate.api.bytes.Bytes;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Passes encoded messages to gRPC and back. */
final class MessageBytes implements Marshaller<Bytes> {
    static final MessageBytes INSTANCE = new MessageBytes();

    private MessageBytes() {}

    @Override
    public InputStream stream(Bytes message) {
        return new Encoded(message);
    }

    @Override
    public Bytes parse(InputStream stream) {
        try {
            return Bytes.wrap(stream.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException("reading a received message failed", e);
        }
    }

    private static final class Encoded extends ByteArrayInputStream implements KnownLength {
        Encoded(Bytes message) {
            super(message.sharedArray(), message.sharedOffset(), message.length());
        }
    }
}
