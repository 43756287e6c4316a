/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/** Passes messages as encoded bytes. Requests are decoded by the call handlers, which also encode the responses. */
final class RawMarshaller implements Marshaller<Bytes> {
    /** Marshaller for responses, which a server only writes. */
    static final RawMarshaller INSTANCE = new RawMarshaller(0);

    /** No protobuf message starts with these bytes, because there is no wire type 7. */
    private static final Bytes GZIP_MAGIC = Bytes.wrap(new byte[] {0x1f, (byte) 0x8b});

    private static final byte[] TOO_LARGE = {0};
    private static final byte[] CORRUPT = {0};
    private static final byte[] POOL_FULL = {0};

    private final int messageBytesMax;

    /**
     * Creates a marshaller.
     *
     * @param messageBytesMax limit for the size of a decompressed message
     */
    RawMarshaller(int messageBytesMax) {
        this.messageBytesMax = messageBytesMax;
    }

    /**
     * Returns the status for a message that could not be decompressed, with the text of grpc-go; null for other
     * messages.
     */
    @Nullable
    @SuppressWarnings("ReferenceEquality") // these arrays are markers
    Status refusal(Bytes message) {
        byte[] array = message.sharedArray();
        if (array == TOO_LARGE) {
            return Status.RESOURCE_EXHAUSTED.withDescription(
                    "grpc: received message after decompression larger than max " + messageBytesMax);
        }
        if (array == POOL_FULL) {
            return Failures.statusOf(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception());
        }
        return array == CORRUPT ? Status.INTERNAL.withDescription("grpc: failed to decompress the message") : null;
    }

    static boolean isCompressed(Bytes message) {
        return message.startsWith(GZIP_MAGIC);
    }

    static Bytes tooLarge() {
        return Bytes.wrap(TOO_LARGE);
    }

    static Bytes poolFull() {
        return Bytes.wrap(POOL_FULL);
    }

    static Bytes corrupt() {
        return Bytes.wrap(CORRUPT);
    }

    @Override
    public InputStream stream(Bytes message) {
        return new Encoded(message);
    }

    /**
     * Reads a message; a compressed one is left to {@link Inflation}. Returns a marker if that fails, because after an
     * exception gRPC would reset the stream without a status.
     */
    @Override
    public Bytes parse(InputStream stream) {
        try {
            if (!(stream instanceof KnownLength)) {
                Bytes message = Bytes.wrap(stream.readAllBytes()); // is still compressed
                return isCompressed(message) ? message : corrupt();
            }
            // readAllBytes would allocate 8 KiB even for a short message.
            byte[] message = new byte[stream.available()];
            stream.readNBytes(message, 0, message.length);
            return Bytes.wrap(message);
        } catch (IOException e) {
            return Bytes.wrap(CORRUPT);
        }
    }

    /** Lets gRPC copy a message directly to the buffer of the connection. */
    private static final class Encoded extends ByteArrayInputStream implements Drainable, KnownLength {
        Encoded(Bytes message) {
            super(message.sharedArray(), message.sharedOffset(), message.length());
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int drained = count - pos;
            target.write(buf, pos, drained);
            pos = count;
            return drained;
        }
    }
}
